/*
 * Reads through datasets, or through the parts of a transaction, and writes down what each read has found.
 */
import { invariant, utf8 } from "@holdfast/environment";
import type { Entry } from "@holdfast/item-store";
import type { TransactionPart } from "@holdfast/datasets";
import type { KeySpan, Step } from "../judge/item-model.ts";
import { unpadValue } from "../scenario/values.ts";
import { splitKey } from "./rooms.ts";

/** What datasets and the parts of transactions have in common. */
export type Readable = Pick<TransactionPart, "get" | "lifetime" | "scan" | "count">;

/** How a scan is consumed. */
export interface ScanManner {
  readonly isReverse?: boolean;
  readonly limit?: number;
  /** The consumer leaves after so many items. */
  readonly takenMax?: number;
  /** What the consumer does after the first item. */
  readonly afterFirst?: () => Promise<void>;
}

/** Where steps are written down. */
export interface StepLog {
  readonly steps: Step[];
  /** Called when a read has its first result. */
  onFound(): void;
}

/** The reads of one call, or of one run of a transaction. */
export class RecordedReads {
  readonly #parts: readonly Readable[];
  readonly #log: StepLog;

  constructor(parts: readonly Readable[], log: StepLog) {
    this.#parts = parts;
    this.#log = log;
  }

  async get(key: string): Promise<string | undefined> {
    const stored = await partFor(this.#parts, key).get(splitKey(key).name);
    const value = stored && nameIn(stored);
    this.#found({ type: "get", key, value });
    return value;
  }

  /** True if the item is alive. */
  async lifetime(key: string): Promise<boolean> {
    const lifetime = await partFor(this.#parts, key).lifetime(splitKey(key).name);
    const found = lifetime && { endMs: lifetime.expiresAtMs, isOwned: lifetime.ephemeral };
    this.#found({ type: "lifetime", key, found });
    return found !== undefined;
  }

  async count(span: KeySpan): Promise<number> {
    const count = await partFor(this.#parts, span.first).count(boundsOf(span));
    this.#found({ type: "count", span, count });
    return count;
  }

  /** Resolves with the keys. A scan that ends early, for whatever reason, is judged as far as it has come. */
  async scan(span: KeySpan, manner: ScanManner = {}): Promise<readonly string[]> {
    const { isReverse = false, limit = Infinity, takenMax = Infinity, afterFirst } = manner;
    const index = this.#log.steps.length;
    const entries: (readonly [string, string])[] = [];
    const record = (read: KeySpan): void =>
      this.#found(
        { type: "scan", span: read, entries: isReverse ? entries.toReversed() : [...entries] },
        index,
      );
    const options = { ...boundsOf(span), reverse: isReverse, limit };
    for await (const entry of partFor(this.#parts, span.first).scan(options)) {
      const key = qualifiedKey(entry, span);
      entries.push([key, nameIn(entry.value)]);
      record(isReverse ? { ...span, first: key } : { ...span, final: key });
      if (entries.length === takenMax) break;
      if (entries.length === 1) await afterFirst?.();
    }
    if (entries.length < Math.min(limit, takenMax)) record(span);
    return entries.map(([key]) => key);
  }

  #found(step: Step, index: number = this.#log.steps.length): void {
    this.#log.steps[index] = step;
    this.#log.onFound();
  }
}

/** The one of `parts` that has the dataset of a key. */
export function partFor<Part>(parts: readonly Part[], key: string): Part {
  const part = parts[splitKey(key).dataset];
  invariant(part !== undefined, "a key names one of the load's datasets");
  return part;
}

/** The options that select the keys of a span. */
export function boundsOf({
  first,
  final,
}: KeySpan): { readonly prefix: string } | { readonly from: string; readonly to: string } {
  const [from, to] = [splitKey(first).name, splitKey(final).name];
  return to.slice(0, -1) === from ? { prefix: from } : { from, to };
}

function qualifiedKey({ key }: Entry, { first }: KeySpan): string {
  return `${splitKey(first).dataset}/${utf8.decode(key)}`;
}

/** Counters have no padding. A damaged value keeps its beginning, which nobody has written. */
function nameIn(stored: Uint8Array): string {
  const text = utf8.decode(stored);
  return unpadValue(text) ?? text.slice(0, 40);
}
