/* Checks a program's value by the schema, and encodes the result. */
import { ownBytes, wrongType } from "@holdfast/environment/internal";
import { checkAwaited, isThenable, kindOf } from "@holdfast/item-store/internal";
import { InvalidRecordError } from "./errors.ts";
import type { Subject, WriteAccess } from "./ports.ts";
import type { RecordSchema, SchemaResult } from "./types.ts";
import type { Packed } from "./upkeep.ts";

/** Returns a promise only if the schema does. @throws {@link InvalidRecordError} */
export type Packer = (key: string, value: unknown) => Packed | Promise<Packed>;

export function packerOf(
  subject: Subject & Pick<WriteAccess, "confine">,
  schema: RecordSchema | undefined,
): Packer {
  return (key, value) => {
    checkAwaited("the record", value);
    const result =
      schema === undefined ? { value } : subject.confine(() => schema["~standard"].validate(value));
    const finish = (known: SchemaResult): Packed => pack(subject, key, known);
    if (!isPending(result)) return finish(result);
    const packed = Promise.resolve(result).then(finish);
    // A batch does not await it if a later record fails first.
    void Promise.allSettled([packed]);
    return packed;
  };
}

/** Packs what the function of an update or a migration has returned. */
export async function packResult(packer: Packer, key: string, result: unknown): Promise<Packed> {
  const value: unknown = await result;
  if (value === undefined)
    throw new TypeError("the function has returned undefined: it must return the new record");
  return await packer(key, value);
}

function isPending(result: SchemaResult | Promise<SchemaResult>): result is Promise<SchemaResult> {
  return isThenable(result);
}

function pack({ name, codec }: Subject, key: string, result: SchemaResult): Packed {
  if (result.issues !== undefined) {
    const path = Array.from(result.issues[0]?.path ?? [], (step) =>
      String(typeof step === "object" ? step.key : step),
    );
    throw new InvalidRecordError({ collection: name, key, field: path.join(".") }, result.issues);
  }
  const { value } = result;
  if (typeof value !== "object" || value === null || kindOf(value) !== "Object")
    throw wrongType("a record", "an object with fields", value);
  const bytes = ownBytes("value", codec.encode(value));
  return { bytes, value: codec.decode(bytes) };
}
