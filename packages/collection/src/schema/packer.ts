/* Checks a program's value by the schema, and encodes the result. */
import { sealedBytes, wrongType } from "@holdfast/environment/internal";
import { checkAwaited, isThenable } from "@holdfast/item-store/internal";
import { InvalidRecordError } from "../errors.ts";
import type { Subject, WriteAccess } from "../ports.ts";
import type { RecordSchema, SchemaIssue, SchemaResult } from "../types.ts";
import { isSettled, settle, warnOnce } from "../warnings.ts";
import { stepsOf } from "./complaints.ts";
import { hasFields } from "./parts.ts";

/** A record in both forms. The value was decoded from the bytes, so the indexes see exactly what readers will. */
export interface Packed {
  readonly bytes: Uint8Array;
  readonly value: unknown;
}

/** What a schema makes of a record. */
export type Verdict =
  | { readonly packed: Packed; readonly issues?: undefined }
  | { readonly packed?: undefined; readonly issues: readonly SchemaIssue[] };

/** The remedy for a schema that turns text into a date, and takes only text. */
export const ACCEPT_BOTH = "let it accept both forms, as z.coerce.date() does";

/** The schema of a handle, if it has one. Its methods return a promise only if the schema does. */
export class Packer {
  readonly subject: Subject & Pick<WriteAccess, "confine">;
  readonly #schema: RecordSchema | undefined;

  constructor(subject: Packer["subject"], schema: RecordSchema | undefined) {
    this.subject = subject;
    this.#schema = schema;
  }

  get hasSchema(): boolean {
    return this.#schema !== undefined;
  }

  /** Packs the input of a put. @throws {@link InvalidRecordError} */
  pack(key: string, value: unknown): Packed | Promise<Packed> {
    const packed = then(this.judge(value), (verdict) => {
      if (verdict.issues !== undefined) throw this.refusalOf(key, verdict.issues);
      return this.hasSchema ? then(this.#tryOwnResult(verdict.packed), () => verdict.packed) : verdict.packed;
    });
    // A batch does not await it if a later record fails first.
    if (packed instanceof Promise) void Promise.allSettled([packed]);
    return packed;
  }

  judge(value: unknown): Verdict | Promise<Verdict> {
    checkAwaited("the record", value);
    const schema = this.#schema;
    const result: SchemaResult | Promise<SchemaResult> =
      schema === undefined ? { value } : this.subject.confine(() => schema["~standard"].validate(value));
    return then(result, (known) =>
      known.issues === undefined ? { packed: this.encode(known.value) } : { issues: known.issues },
    );
  }

  /** Judges a value that the program has not given. A schema that throws at such a value has refused it. */
  probe(value: unknown): Verdict | Promise<Verdict> {
    try {
      const verdict = this.judge(value);
      return verdict instanceof Promise ? verdict.catch(verdictOfError) : verdict;
    } catch (error) {
      return verdictOfError(error);
    }
  }

  /** Packs a record without the schema. */
  encode(value: unknown): Packed {
    if (!hasFields(value)) throw wrongType("a record", "an object with fields", value);
    const bytes = sealedBytes("value", this.subject.codec.encode(value));
    return { bytes, value: this.subject.codec.decode(bytes) };
  }

  /** A copy that a schema or a function may change. */
  copyOf({ bytes }: Pick<Packed, "bytes">): unknown {
    return this.subject.codec.decode(bytes);
  }

  refusalOf(key: string, issues: readonly SchemaIssue[], advice?: string): InvalidRecordError {
    const facts = { collection: this.subject.name, key, field: stepsOf(issues[0]).join(".") };
    return new InvalidRecordError(facts, issues, advice);
  }

  /** The first put tells the programmer what would otherwise fail at the first update. */
  #tryOwnResult(packed: Packed): void | Promise<void> {
    const [{ subject }, topic] = [this, "own result"];
    if (isSettled(subject, "first put")) return undefined;
    settle(subject, "first put");
    return then(this.probe(this.copyOf(packed)), ({ issues }) => {
      if (issues === undefined) return;
      const place = stepsOf(issues[0]).join(".");
      const text = `the schema of "${subject.name}" does not accept its own result${place && ` at ${place}`}, so update() will fail: ${ACCEPT_BOTH}`;
      warnOnce(subject, { code: "mistake.schema", topic, text });
    });
  }
}

function verdictOfError(error: unknown): Verdict {
  return { issues: [{ message: String(error) }] };
}

function then<T, R>(value: T | Promise<T>, next: (known: T) => R | Promise<R>): R | Promise<R> {
  return isPending(value) ? Promise.resolve(value).then(next) : next(value);
}

function isPending<T>(value: T | Promise<T>): value is Promise<T> {
  return isThenable(value);
}
