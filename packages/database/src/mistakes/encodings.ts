/* Finds values that would be stored in another encoding than the program expects. A handle that names its encoding is taken at its word. */
import { utf8 } from "@holdfast/environment/internal";
import type { ValueEncoding } from "../options.ts";
import type { Mistake } from "./mistake.ts";

const code = "mistake.encoding";
const NAME_IT = 'pass the option encoding, which may be "json"';
const SAMPLE_COUNT = "12345678";

/** The mistake of a handle without an encoding, whose dataset another handle has written. */
export const OTHER_ENCODING: Mistake = {
  code,
  text: `uses JSON by default, but another handle writes this dataset in another encoding: where you open this one, ${NAME_IT}`,
};

/** The mistake of opening a dataset without an encoding, in a database with this one. JSON keeps strings as they are. */
export function mistakeInDefault(ofDatabase: ValueEncoding<unknown> = "json"): Mistake | undefined {
  if (ofDatabase === "json" || ofDatabase === "text") return undefined;
  return { code, text: `stores plain JSON, and does not inherit the encoding of open(): ${NAME_IT}` };
}

/** The mistake of counting through a handle with this encoding. */
export function mistakeInCounting(encoding: ValueEncoding<unknown> = "json"): Mistake | undefined {
  if (typeof encoding === "string") return undefined;
  const text =
    'stores decimal text, which the codec of this handle does not read: count in a dataset with the encoding "json", or get and put in a transaction';
  try {
    return String(encoding.decode(utf8.encode(SAMPLE_COUNT))) === SAMPLE_COUNT ? undefined : { code, text };
  } catch {
    return { code, text };
  }
}
