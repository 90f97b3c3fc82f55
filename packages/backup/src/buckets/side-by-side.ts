/*
 * Runs transfers side by side, because small ones spend their time in round trips. Their number grows only while they end quickly: on a slow
 * link, each of many would make so little progress that it passed for stalled.
 */
import { deferAsync, MIB } from "@holdfast/environment/internal";
import { monotonicMs } from "@holdfast/environment/real-time";

/** The work on each item. */
export interface Transfers<Item, Result> {
  /** The bytes that travel, or 0 for an item that needs no request. */
  readonly sizeOf: (item: Item) => number;
  readonly run: (item: Item) => Promise<Result>;
  readonly now?: () => number;
}

/** A transfer counts until its result is taken. */
const TRANSFERS_MAX = 16;

/** Transfers have at most this size together, which bounds their memory. A larger one runs alone. */
const BYTES_MAX = 32 * MIB;

/** Items without a request wait for their turn in memory too. */
const ITEMS_MAX = 64;

/** A fifth of the time after which a request counts as stalled. */
const QUICK_MS = 2000;

/** Yields the results in the order of the items. It ends only after all transfers that it has begun. */
export async function* sideBySide<Item, Result>(
  items: Iterable<Item> | AsyncIterable<Item>,
  { sizeOf, run, now = monotonicMs }: Transfers<Item, Result>,
): AsyncGenerator<Result, void, void> {
  const begun: { readonly sizeBytes: number; readonly result: Promise<Result> }[] = [];
  let width = 2;
  const timed = async (item: Item): Promise<Result> => {
    const startMs = now();
    const result = await run(item);
    width = now() - startMs < QUICK_MS ? Math.min(width + 1, TRANSFERS_MAX) : Math.ceil(width / 2);
    return result;
  };
  const hasRoomFor = (sizeBytes: number): boolean =>
    begun.length < ITEMS_MAX &&
    begun.filter((each) => each.sizeBytes > 0).length < width &&
    begun.reduce((sum, each) => sum + each.sizeBytes, sizeBytes) <= BYTES_MAX;
  async function* takeUntil(isDone: () => boolean): AsyncGenerator<Result, void, void> {
    while (!isDone()) {
      const first = begun.shift();
      if (first === undefined) return;
      yield await first.result;
    }
  }
  await using _ = deferAsync(() => Promise.allSettled(begun.map(({ result }) => result)));
  for await (const item of items) {
    const sizeBytes = sizeOf(item);
    yield* takeUntil(() => hasRoomFor(sizeBytes));
    const result = sizeBytes > 0 ? timed(item) : run(item);
    // A failure is thrown in its turn.
    void Promise.allSettled([result]);
    begun.push({ sizeBytes, result });
  }
  yield* takeUntil(() => begun.length === 0);
}
