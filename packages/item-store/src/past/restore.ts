/*
 * Computes the items that a rollback or a clone writes (docs/internals/protocols/snapshots.md).
 *
 * A rollback is a write: each key that was written since the snapshot gets its old value, or a deletion. Its cost is proportional to what
 * has changed. A clone is a copy, because each key contains the number of its dataset.
 */
import { invariant } from "@holdfast/environment/internal";
import { isSameValue } from "../reading/one-moment.ts";
import { itemsOf, pastPages } from "./past-pages.ts";
import type { WantedBase } from "../ports/past-ports.ts";
import { type PastSources, Reading } from "./reading.ts";
import { datasetRange, USER_KEY_OFFSET, userKeyLength } from "../keys/user-key.ts";
import type { RollbackOptions, SortedRunItem } from "../types/restoring.ts";

/** The number of old values that are read concurrently. Each may have 1 MiB. */
const READS_AT_ONCE = 32;

/** The snapshot to read, with the ids of the source and the target dataset. */
interface Walk {
  readonly reading: Reading;
  readonly source: bigint;
  readonly target: bigint;
  readonly signal: AbortSignal | undefined;
}

/** Makes a clone, or a rollback if `cloneName` is undefined. Resolves with the id of the dataset that was filled. */
export async function restore(
  sources: PastSources,
  wanted: WantedBase,
  cloneName: string | undefined,
  options: RollbackOptions,
): Promise<bigint> {
  const { signal, onProgress, demote: isDemotion = false } = options;
  const { dataset, name: snapshot } = wanted;
  const first = new Reading(sources, { to: wanted });
  const guid = await first.attempt(() => Promise.resolve(first.guid), signal);
  invariant(guid !== undefined, "a snapshot that was opened has a GUID");
  return await sources.ports.restore({
    source: dataset,
    snapshot,
    guid,
    cloneName,
    isDemotion,
    signal,
    async fill(sink) {
      // A new reading, because the view of the first one may lack the last writes.
      const reading = new Reading(sources, { to: { ...wanted, guid } });
      const walk = { reading, source: dataset.id, target: sink.dataset, signal };
      const progress = { itemCount: 0, sizeBytes: 0 };
      for await (const items of cloneName === undefined ? undoing(walk) : copies(walk)) {
        await sink.write(items);
        progress.itemCount += items.length;
        for (const { key, value } of items) progress.sizeBytes += userKeyLength(key) + (value?.length ?? 0);
        onProgress?.({ ...progress });
      }
    },
  });
}

async function* copies({ reading, source, target, signal }: Walk): AsyncGenerator<readonly SortedRunItem[]> {
  const prefix = datasetRange(target).start.subarray(0, USER_KEY_OFFSET);
  for await (const items of itemsOf(pastPages(reading, datasetRange(source), { signal }))) {
    for (const { key } of items) key.set(prefix);
    yield items;
  }
}

async function* undoing({ reading, source, signal }: Walk): AsyncGenerator<readonly SortedRunItem[]> {
  const { items } = reading.sources;
  for await (const { page, deleted } of pastPages(sinceSnapshot(reading), datasetRange(source), { signal }))
    for (let from = 0; from < page.items.length; from += READS_AT_ONCE) {
      const changed = page.items.slice(from, from + READS_AT_ONCE);
      const old = await reading.attempt(
        ({ view, to }) => Promise.all(changed.map(({ key }) => items.get(view, key, to))),
        signal,
      );
      yield changed.flatMap(({ key, value }, index) =>
        isSameValue(old[index], deleted.has(from + index) ? undefined : value)
          ? []
          : { key, value: old[index] },
      );
    }
}

/** Adapts a snapshot's reader, so that it reads everything written after the snapshot. */
function sinceSnapshot(reading: Reading): Pick<Reading, "sources" | "attempt" | "pause"> {
  return {
    sources: reading.sources,
    pause: (signal) => reading.pause(signal),
    attempt: (read, signal) =>
      reading.attempt((checked) => read({ ...checked, from: checked.to, to: Infinity }), signal),
  };
}
