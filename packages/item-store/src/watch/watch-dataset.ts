/* One watch of a dataset: picks its changes from the pages that all watchers of the member share. */
import { copyBytes, makeAborter } from "@holdfast/environment/internal";
import { DatasetDestroyedError, DatasetStateError } from "../errors/dataset-errors.ts";
import { userValueOf } from "../lifetimes/stored-value.ts";
import { WatchExpiredError } from "../errors/watch-errors.ts";
import type { LogPage } from "./log-page.ts";
import type { LogReader } from "./log-reader.ts";
import { PagedWatcher, type WantedPages, type WatchPage } from "./paged-watcher.ts";
import { type LogProblem, WATCHED_DATASETS_MAX } from "../ports/watch-ports.ts";
import { parsePosition, positionText } from "./position.ts";
import type { LogPosition, WatchEvent, WatchOptions } from "../types/watch.ts";

/** What a watch needs of a dataset's port. */
interface WatchedDataset {
  readonly id: bigint;
  readonly name: string;
  readonly store: { readonly logReader?: LogReader | undefined };
  checkReadable(): void;
}

/** Begins a watch. */
export function watchDataset(dataset: WatchedDataset, options: WatchOptions | undefined): PagedWatcher {
  const [{ id, name }, reader] = [dataset, dataset.store.logReader];
  return new PagedWatcher(options, async ({ prefix, from }) => {
    dataset.checkReadable();
    if (reader === undefined) throw new TypeError("a watch needs a volume that is open for writing");
    reader.check();
    const start = await reader.open(id, from === undefined ? undefined : parsePosition("from", from));
    if (typeof start === "string") throw errorOf(start, name);
    let after = start;
    const ending = makeAborter();
    let passed: (() => string | undefined) | undefined;
    const onWait = (tell: typeof passed): void => void (passed = tell);
    const next = async (wanted?: WantedPages): Promise<WatchPage> => {
      reader.check();
      const listener = wanted === "own" ? { prefix, onWait } : undefined;
      const page = await reader.next(id, after, ending.signal, listener);
      if (typeof page === "string") throw errorOf(page, name);
      if (page.isBeforeGap && page.last === after.place)
        throw new WatchExpiredError({ dataset: name, reason: "too-large" });
      const events = eventsOf(page, after, prefix);
      after = { log: after.log, place: page.last };
      return { events, position: page.end, passedBytes: page.sizeBytes };
    };
    return { start: positionText(start), next, passed: () => passed?.(), stop: () => ending.abort() };
  });
}

function eventsOf({ changes }: LogPage, after: LogPosition, prefix: Uint8Array): readonly WatchEvent[] {
  const events: WatchEvent[] = [];
  for (const { key, value, place } of changes) {
    if (!beginsWith(key, prefix) || place <= after.place) continue;
    const position = positionText({ log: after.log, place });
    events.push({ key: copyBytes(key), value: value && copyBytes(userValueOf(value)), position });
  }
  return events;
}

/** Compares from the end of the prefix, because that is where the prefixes of different watchers usually differ. */
function beginsWith(key: Uint8Array, prefix: Uint8Array): boolean {
  if (key.length < prefix.length) return false;
  for (let index = prefix.length - 1; index >= 0; index -= 1) if (key[index] !== prefix[index]) return false;
  return true;
}

function errorOf(problem: LogProblem, name: string): Error {
  if (problem === "destroyed") return new DatasetDestroyedError(name);
  if (problem !== "too-many") return new WatchExpiredError({ dataset: name, reason: problem });
  const predicate = `cannot be watched: ${WATCHED_DATASETS_MAX} other datasets are being watched, or were in the last minutes`;
  return new DatasetStateError("ERR_HOLDFAST_DATASET_LIMIT", name, predicate);
}
