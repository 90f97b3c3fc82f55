/* Finds values that would be stored in another encoding than the program expects. A handle that names its encoding is taken at its word. */
import { type Mistake, mistakeInCounting, refusalOf } from "@holdfast/item-store/internal";
import type { ValueEncoding } from "./options.ts";

const code = "mistake.encoding";
const NAME_IT = 'pass the option encoding, which may be "json"';

const OTHER_ENCODING: Mistake = {
  code,
  text: `uses JSON by default, but another handle writes this dataset in another encoding: where you open this one, ${NAME_IT}`,
};

const WRITES: ReadonlySet<string> = new Set(["put", "batch", "compareAndSet"]);
const READS: ReadonlySet<string> = new Set(["get", "getMany", "scan", "page"]);

/** Refuses to open a dataset without an encoding, as if it inherited that of `open`. JSON keeps strings as they are. */
export function checkDefaultEncoding(ofDatabase: ValueEncoding<unknown> = "json"): void {
  if (ofDatabase === "json" || ofDatabase === "text") return;
  throw refusalOf(
    { code, text: `stores plain JSON, and does not inherit the encoding of open(): ${NAME_IT}` },
    "dataset()",
  );
}

/**
 * Returns the function that finds the mistake of a call through a handle with this encoding.
 *
 * @param encoded - The ids of the datasets that this thread has written in an encoding which JSON would misread.
 */
export function encodingCheck(
  encoding: ValueEncoding<unknown> | undefined,
  { id, encoded }: { readonly id: bigint; readonly encoded: Set<bigint> },
): (call: string) => Mistake | undefined {
  if (encoding === undefined)
    return (call) =>
      encoded.size > 0 && encoded.has(id) && (WRITES.has(call) || READS.has(call))
        ? OTHER_ENCODING
        : undefined;
  let counting: { readonly mistake: Mistake | undefined } | undefined;
  return (call) => {
    if (call === "increment") return (counting ??= { mistake: mistakeInCounting(encoding) }).mistake;
    if (encoding !== "json" && encoding !== "bytes" && WRITES.has(call)) encoded.add(id);
    return undefined;
  };
}
