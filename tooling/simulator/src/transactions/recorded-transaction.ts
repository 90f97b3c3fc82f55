/*
 * One run of the body of a transaction over both datasets, with each step written down.
 */
import type { ItemOwner, LifetimeOptions } from "@holdfast/item-store";
import type { TransactionPart } from "@holdfast/datasets";
import type { KeySpan, Life, Step } from "../judge/item-model.ts";
import { padValue } from "../scenario/values.ts";
import { boundsOf, partFor, RecordedReads } from "./recorded-reads.ts";
import { splitKey } from "./rooms.ts";

/** A lifetime, as the judge names it and as a member is asked for it. */
export interface Lease extends Life {
  /** Absent with an `owner`: the member itself. */
  readonly scope?: ItemOwner | undefined;
}

/** What a run works with. */
export interface RunOptions {
  readonly parts: readonly TransactionPart[];
  readonly newValue: () => string;
  /** Lets time pass in the member's process. */
  readonly pause: (ms: number) => Promise<void>;
}

/** One run. Each of its puts has a value of its own, so a write of a run that was repeated is found out. */
export class RecordedTransaction {
  readonly steps: Step[] = [];
  readonly reads: RecordedReads;
  readonly pause: RunOptions["pause"];
  readonly #options: RunOptions;

  constructor(options: RunOptions) {
    this.#options = options;
    this.pause = options.pause;
    this.reads = new RecordedReads(options.parts, { steps: this.steps, onFound: () => {} });
  }

  put(key: string, lease: Lease | "kept" = {}): void {
    const value = this.#options.newValue();
    const options = lease === "kept" ? { keepLifetime: true } : lifetimeOptionsOf(lease);
    this.#part(key).put(splitKey(key).name, padValue(value, 0), options);
    this.steps.push({ type: "put", key, value, life: lease === "kept" ? lease : lifeOf(lease) });
  }

  delete(key: string): void {
    this.#part(key).delete(splitKey(key).name);
    this.steps.push({ type: "delete", key });
  }

  async deleteRange(span: KeySpan): Promise<void> {
    const count = await this.#part(span.first).deleteRange(boundsOf(span));
    this.steps.push({ type: "count", span, count });
    if (count > 0) this.steps.push({ type: "delete-range", span });
  }

  async increment(key: string, by: number): Promise<void> {
    const sum = await this.#part(key).increment(splitKey(key).name, by);
    this.steps.push({ type: "increment", key, by, sum, life: {} });
  }

  #part(key: string): TransactionPart {
    return partFor(this.#options.parts, key);
  }
}

export function lifetimeOptionsOf({ endMs, owner, scope }: Lease): LifetimeOptions {
  return { expiresAtMs: endMs, ephemeral: scope ?? owner !== undefined };
}

export function lifeOf({ endMs, owner }: Lease): Life {
  return { endMs, owner };
}
