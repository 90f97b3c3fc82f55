/* Checks a program's value by the schema, and encodes the result. */
import { ownBytes, wrongType } from "@holdfast/environment/internal";
import { checkAwaited, isThenable } from "@holdfast/item-store/internal";
import { InvalidRecordError } from "./errors.ts";
import type { Subject, WriteAccess } from "./ports.ts";
import type { KeyedRecord, RecordSchema, SchemaResult } from "./types.ts";
import { hasFields, type Stages } from "./unknown-fields.ts";
import type { Packed } from "./upkeep.ts";

/** Returns a promise only if the schema does. @throws {@link InvalidRecordError} */
export type Packer = (
  key: string,
  value: unknown,
  amend?: (checked: unknown) => unknown,
) => Packed | Promise<Packed>;

export function packerOf(
  subject: Subject & Pick<WriteAccess, "confine">,
  schema: RecordSchema | undefined,
): Packer {
  return (key, value, amend = (checked) => checked) => {
    checkAwaited("the record", value);
    const result =
      schema === undefined ? { value } : subject.confine(() => schema["~standard"].validate(value));
    const finish = (known: SchemaResult): Packed => pack(subject, amend(checkedValue(subject, key, known)));
    if (!isPending(result)) return finish(result);
    const packed = Promise.resolve(result).then(finish);
    // A batch does not await it if a later record fails first.
    void Promise.allSettled([packed]);
    return packed;
  };
}

/** An update or a migration of one record. */
export interface Rewrite extends KeyedRecord {
  readonly change: (copy: never) => unknown;
  /** Deals with the fields that the schema has dropped. */
  readonly amend: (stages: Stages) => unknown;
}

/** Calls the program's function with a copy of the record, which it may change, and packs the result. */
export async function rewrite(
  subject: Subject,
  packer: Packer,
  { key, value: stored, change, amend }: Rewrite,
): Promise<Packed> {
  // The program declares the type of its records.
  const returned: unknown = await change(pack(subject, stored).value as never);
  if (returned === undefined)
    throw new TypeError("the function has returned undefined: it must return the new record");
  return await packer(key, returned, (checked) => amend({ stored, returned, checked }));
}

function isPending(result: SchemaResult | Promise<SchemaResult>): result is Promise<SchemaResult> {
  return isThenable(result);
}

function checkedValue({ name }: Subject, key: string, result: SchemaResult): unknown {
  if (result.issues === undefined) return result.value;
  const path = Array.from(result.issues[0]?.path ?? [], (step) =>
    String(typeof step === "object" ? step.key : step),
  );
  throw new InvalidRecordError({ collection: name, key, field: path.join(".") }, result.issues);
}

function pack({ codec }: Subject, value: unknown): Packed {
  if (!hasFields(value)) throw wrongType("a record", "an object with fields", value);
  const bytes = ownBytes("value", codec.encode(value));
  return { bytes, value: codec.decode(bytes) };
}
