/*
 * Rounds of changes at the source, each with a snapshot, and the comparison of each snapshot at the target with the model.
 *
 * The first and the last snapshot are read whole. Of each other one, the target's list of changes must be exactly the round's, which by
 * induction covers every item. That relies on `changes`, so a stripe that moves with each round is scanned as well.
 */
import { setTimeout as wait } from "node:timers/promises";
import type { Dataset } from "holdfast";
import { type Item, ItemModel, type ModelOptions, numberedKey, VALUE_BYTES } from "./item-model.ts";
import type { Side } from "./side.ts";

/** The size and pace of a run. */
export interface RoundsOptions extends ModelOptions {
  readonly everyMs: number;
  /** Reads every snapshot whole. */
  readonly isFull: boolean;
  readonly signal: AbortSignal;
}

const BATCH_ITEMS = 128;
/** Batches are built, and ranges compared, while others wait for the device. */
const CALLS_AT_ONCE = 4;
const STRIPES = 50;
/** The writer waits when the comparison is so many rounds behind: their snapshots take space. */
const AHEAD_MAX = 4;
const POLL_MS = 200;

/** The writer and the comparison. */
export class ReplicaRounds {
  readonly #source: Side;
  readonly #target: Side;
  readonly #options: RoundsOptions;
  readonly #written: ItemModel;
  readonly #compared: ItemModel;
  /** The GUID of each round's snapshot. */
  readonly #guids: string[] = [];

  constructor({ source, target }: { readonly source: Side; readonly target: Side }, options: RoundsOptions) {
    this.#source = source;
    this.#target = target;
    this.#options = options;
    this.#written = new ItemModel(options);
    this.#compared = new ItemModel(options);
  }

  /** Writes round 0. */
  fill(): Promise<void> {
    return this.#write(this.#written.present(0, this.#options.itemCount));
  }

  /** Waits until the target has the snapshot that is compared next. */
  async arrival(): Promise<void> {
    const { signal, itemCount } = this.#options;
    const { round } = this.#compared;
    // Five minutes, and the whole dataset at 5 MB/s.
    const deadlineMs = performance.now() + 300_000 + (itemCount * VALUE_BYTES) / 5000;
    while (
      !(await this.#target.use((dataset) => dataset.snapshots({ signal }))).some(
        ({ guid }) => guid === this.#guids[round],
      )
    ) {
      if (performance.now() > deadlineMs) throw new Error(`round ${round} does not arrive`);
      await wait(POLL_MS, undefined, { signal });
    }
  }

  /** Compares every item of the target's present state, which is its newest snapshot. */
  async compareAll(): Promise<void> {
    await Promise.all(
      Array.from({ length: CALLS_AT_ONCE }, (_, index) =>
        this.#target.use((dataset) => this.#compareStripe(dataset, { index, count: CALLS_AT_ONCE })),
      ),
    );
  }

  /** Writes rounds for so long, and resolves with their number when all are compared. */
  async run(durationMs: number, onCompared: (round: number) => void): Promise<number> {
    const { signal, everyMs } = this.#options;
    const endMs = performance.now() + durationMs;
    const write = async (): Promise<void> => {
      while (performance.now() < endMs) {
        const isAhead = this.#written.round - this.#compared.round >= AHEAD_MAX;
        await Promise.all([
          wait(everyMs, undefined, { signal }),
          isAhead ? undefined : this.#write(this.#written.advance()),
        ]);
      }
    };
    const compare = async (): Promise<void> => {
      while (performance.now() < endMs || this.#compared.round < this.#written.round) {
        if (this.#compared.round === this.#written.round) await wait(POLL_MS, undefined, { signal });
        else onCompared(await this.#compareNext());
      }
    };
    await Promise.all([write(), compare()]);
    return this.#compared.round;
  }

  async #write(indexes: Iterable<number>): Promise<void> {
    const { signal } = this.#options;
    const batches = this.#batchesOf(indexes);
    await Promise.all(
      Array.from({ length: CALLS_AT_ONCE }, async () => {
        for (const batch of batches) await this.#source.use((dataset) => dataset.batch(batch, { signal }));
      }),
    );
    const name = `round-${this.#written.round}`;
    const { guid } = await this.#source.use(
      async (dataset) =>
        (await dataset.snapshots({ signal })).find((taken) => taken.name === name) ??
        (await dataset.snapshot(name, { signal })),
    );
    this.#guids.push(guid);
  }

  *#batchesOf(indexes: Iterable<number>): Generator<readonly Item[]> {
    const batch: Item[] = [];
    for (const index of indexes)
      if (batch.push(this.#written.item(index)) === BATCH_ITEMS) yield batch.splice(0);
    if (batch.length > 0) yield batch;
  }

  /** The outer stripes are open, so that they show keys that nobody wrote. */
  #compareStripe(
    items: Pick<Dataset, "pages">,
    { index, count }: { readonly index: number; readonly count: number },
  ): Promise<void> {
    const { signal, itemCount } = this.#options;
    const start = Math.floor((index * itemCount) / count);
    const end = Math.floor(((index + 1) * itemCount) / count);
    const range = {
      ...(start === 0 ? {} : { from: numberedKey(start) }),
      ...(end === itemCount ? {} : { to: numberedKey(end - 1) }),
    };
    return this.#compared.expect(items.pages({ ...range, signal }), this.#compared.present(start, end));
  }

  async #compareNext(): Promise<number> {
    const { signal, isFull } = this.#options;
    const model = this.#compared;
    const changed = model.advance();
    await this.arrival();
    const [from, to] = [`round-${model.round - 1}`, `round-${model.round}`];
    const count = isFull ? 1 : STRIPES;
    await this.#target.use(async (dataset) => {
      await model.expect(dataset.changePages({ from, to, signal }), changed.values());
      await this.#compareStripe(dataset.at(to), { index: model.round % count, count });
    });
    for (const side of [this.#source, this.#target])
      await side.use(async (dataset) => {
        for (const { name, guid, holds } of await dataset.snapshots({ signal }))
          if (holds.length === 0 && this.#guids.slice(0, model.round).includes(guid))
            await dataset.destroySnapshot(name, { signal });
      });
    return model.round;
  }
}
