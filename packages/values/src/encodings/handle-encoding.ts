/* The codec of one handle: the encoding that it names, or the one that its dataset has recorded. */
import { copyBytes, pathOperand, suggestedCommand, withoutSecrets } from "@holdfast/environment/internal";
import type { Bytes } from "@holdfast/item-store/internal";
import { type Codec, type Mistake, mistakeInCounting, refusalOf } from "@holdfast/datasets/internal";
import type { FormatState } from "../format.ts";
import type { EncodingRecord, Family, RecordedDataset } from "./encoding-record.ts";
import { encodingOf, type ValueEncoding } from "./encodings.ts";
import { VALUES_PROPERTY } from "./recorded-encoding.ts";

const READS: ReadonlySet<string> = new Set(["get", "getMany", "scan", "page", "watch"]);

const NAMES: Readonly<Record<Family, string>> = {
  json: '"structured" or "json"',
  text: '"text"',
  bytes: '"bytes"',
  codec: "a codec of a program",
};

/** The volume of a handle. */
export interface HandleVolume {
  /** For the command in a refusal. */
  readonly location: string;
  readonly format: FormatState;
}

/** Encodes and decodes the values of a handle, and refuses to do so in another encoding than that of its dataset. */
export class HandleEncoding<T> implements Codec<T> {
  readonly isBorrowing = true;
  readonly record: EncodingRecord;
  readonly #named: ValueEncoding<T> | undefined;
  readonly #volume: HandleVolume;
  /** The family for which the next three fields hold. */
  #recorded: Family | undefined;
  #family: Family = "json";
  #codec: Codec<T> = encodingOf<T>("structured");
  #mismatch: Mistake | undefined;
  /** The family of the values that were encoded while the dataset had no record. Undefined once they may be written. */
  #unconfirmed: Family | undefined;
  /** True if an increment waits for the record. Its digits suit each encoding that the handle may take. */
  #hasCounted = false;
  #hasConfirmed = false;
  #counting: { readonly mistake: Mistake | undefined } | undefined;

  constructor(named: ValueEncoding<T> | undefined, record: EncodingRecord, volume: HandleVolume) {
    this.#named = named;
    this.record = record;
    this.#volume = volume;
    this.#choose();
  }

  /** The codec that the handle has named, without a look at the record. */
  get named(): Codec<T> {
    return encodingOf(this.#named ?? "structured", this.#volume.format);
  }

  /** True if {@link confirm} must come before the commit of a write that began while the handle was guessing. */
  get isUnconfirmed(): boolean {
    return this.#unconfirmed !== undefined || this.#hasCounted;
  }

  /** True while the handle encodes without knowing the record. Only a write that begins in that time can be in the wrong encoding. */
  get isGuessing(): boolean {
    return !this.#hasConfirmed && !this.record.isRecorded;
  }

  encode(value: T): Bytes {
    if (this.#recorded !== this.record.family) this.#choose();
    if (this.#mismatch !== undefined) throw refusalOf(this.#mismatch, "the handle");
    const encoded = this.#codec.encode(value);
    if (!this.#hasConfirmed && !this.record.isRecorded) this.#unconfirmed = this.#family;
    return encoded;
  }

  /** Notes an increment, which writes a value without encoding one. */
  noteIncrement(): void {
    if (this.isGuessing) this.#hasCounted = true;
  }

  decode(bytes: Uint8Array): T {
    if (this.#recorded !== this.record.family) this.#choose();
    if (this.#mismatch !== undefined && this.#named !== "bytes")
      throw refusalOf(this.#mismatch, "the handle");
    return this.#codec.decode(this.#codec.isBorrowing === true ? bytes : copyBytes(bytes));
  }

  /** The mistake of making a call that does not encode a value. A read is refused also if it would find none. */
  mistakeIn(call: string): Mistake | undefined {
    if (this.#recorded !== this.record.family) this.#choose();
    if (call === "increment")
      return (
        (this.#counting ??= { mistake: mistakeInCounting(this.#named ?? "structured") }).mistake ??
        this.#mismatch
      );
    return this.#mismatch !== undefined && this.#named !== "bytes" && READS.has(call)
      ? this.#mismatch
      : undefined;
  }

  /** Records the encoding of the values that wait for their commit. @throws TypeError if another handle has recorded another one. */
  async confirm(dataset: RecordedDataset, signal?: AbortSignal): Promise<void> {
    if (!this.isUnconfirmed) return;
    const { record } = this;
    if (!record.isRecorded)
      await record.record(dataset, { signal, family: this.#family, isNamed: this.#named !== undefined });
    this.#choose();
    const family = this.#unconfirmed ?? this.#family;
    const recorded = record.family ?? family;
    if (recorded !== family) throw refusalOf(this.#mismatchOf(recorded, family), "the handle");
    [this.#unconfirmed, this.#hasCounted, this.#hasConfirmed] = [undefined, false, true];
  }

  #choose(): void {
    const [named, recorded] = [this.#named, this.record.family];
    const encoding = named ?? (recorded === "text" || recorded === "bytes" ? recorded : "structured");
    this.#recorded = recorded;
    this.#codec = encodingOf(encoding, this.#volume.format);
    this.#family = typeof encoding !== "string" ? "codec" : encoding === "structured" ? "json" : encoding;
    this.#mismatch =
      recorded === undefined || recorded === this.#family
        ? undefined
        : this.#mismatchOf(recorded, this.#family);
  }

  #mismatchOf(recorded: Family, own: Family): Mistake {
    const [{ dataset }, location] = [this.record, pathOperand(withoutSecrets(this.#volume.location))];
    const change = suggestedCommand([
      "holdfast",
      "dataset",
      "set",
      location,
      dataset,
      "--property",
      `${VALUES_PROPERTY}=${own}`,
    ]);
    return {
      code: "mistake.encoding",
      text: `uses ${NAMES[own]}, but the dataset "${dataset}" has values in ${NAMES[recorded]}: open it with that encoding. If its values fit both, change its record: ${change}`,
    };
  }
}
