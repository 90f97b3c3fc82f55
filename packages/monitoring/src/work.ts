/* Finds the migrations and the builds of indexes that have begun and are not finished (docs/internals/formats/collections.md). */
import { hasCode, signalWithin } from "@holdfast/environment/internal";
import { monotonicMs } from "@holdfast/environment/real-time";
import {
  buildKeysOf,
  COLLECTION_DEFINITIONS,
  COLLECTION_MIGRATING,
  COLLECTION_MIGRATIONS,
  COLLECTION_NOTES_MARK,
  COLLECTION_RECORDS,
  type DatasetInfo,
  isCollection,
  type TextReads,
} from "@holdfast/item-store/internal";
import { INVENTORY_ROWS_MAX } from "@holdfast/volume/internal";
import { isOfRecords, type QueueSource, type QueuesStatus, readQueues } from "./queues.ts";
import { type Warning, withCause } from "./warning.ts";
import { isProblem, type WorkStatus, workText } from "./work-words.ts";

/** What a status says about the queues and the collections. */
export interface Contents extends QueuesStatus {
  readonly work: readonly WorkStatus[];
}

interface Position {
  readonly after?: string;
  readonly doneCount: number;
  readonly isDone?: boolean;
  readonly isMarked?: boolean;
  readonly order?: number;
}

interface Begun extends Pick<WorkStatus, "task" | "names" | "state"> {
  readonly position: Position;
}

/** The names of migrations are ASCII. */
const POSITIONS = {
  from: COLLECTION_MIGRATIONS,
  to: `${COLLECTION_MIGRATIONS}~`,
  limit: Number.MAX_SAFE_INTEGER,
};

/** A count reads each record. So one of more than `few` records gets only `waitMs`, and its result is used again for `keptMs`. */
const COUNTING = { few: 10_000, waitMs: 3000, keptMs: 60_000 } as const;

/** The recent totals of large collections. */
const totals: Map<string, { readonly count: number | undefined; readonly untilMs: number }> = new Map();

export async function readContents(source: QueueSource, nowMs?: number): Promise<Contents> {
  const infos = await source.datasets();
  const { queues, problems } = await readQueues({ ...source, datasets: async () => infos }, nowMs);
  const found = await readWork(source, infos);
  return { queues, work: found.work, problems: [...found.problems, ...problems] };
}

/** The unfinished work in the collections among these datasets. */
export async function readWork(
  source: QueueSource,
  infos: readonly DatasetInfo[],
): Promise<Omit<Contents, "queues">> {
  const [work, problems]: [WorkStatus[], Warning[]] = [[], []];
  // No program can run a migration on a replica, or on another dataset that refuses writes.
  for (const info of infos.filter((each) => isCollection(each) && !each.isReceiving && !each.isReadOnly))
    try {
      const items = await source.readsOf(info.name);
      const first = await begunIn(items);
      // Work that has ended between two reads looks as if it had lost its mark.
      const begun = first.every(({ state }) => state === "running") ? first : await begunIn(items);
      for (const { position, ...rest } of begun) {
        const totalCount =
          work.length < INVENTORY_ROWS_MAX ? await totalOf(source, info, position) : undefined;
        const { doneCount } = position;
        work.push({
          collection: info.name,
          ...rest,
          doneCount,
          ...(totalCount !== undefined && { totalCount }),
        });
      }
    } catch (error) {
      if (hasCode(error, "ERR_HOLDFAST_DATASET_UNKNOWN", "ERR_HOLDFAST_DATASET_DESTROYED")) continue;
      if (!isOfRecords(error)) throw error;
      problems.push(
        withCause(
          error.message,
          (cause) => `The migrations and builds of the collection ${info.name} cannot be read: ${cause}`,
        ),
      );
    }
  const stopped = work
    .filter(isProblem)
    .map((each) => ({ text: workText(each), openText: workText({ ...each, names: [] }) }));
  return { work: work.slice(0, INVENTORY_ROWS_MAX), problems: [...stopped, ...problems] };
}

async function begunIn(items: TextReads): Promise<Begun[]> {
  const pending = (await items.scan(POSITIONS))
    .map(({ key, value }) => ({ ...positionIn(value), name: key.slice(COLLECTION_MIGRATIONS.length) }))
    .filter(({ isDone }) => isDone !== true)
    .sort((one, other) => (one.order ?? 0) - (other.order ?? 0));
  const [mark, definitions] = await items.getMany([COLLECTION_MIGRATING, COLLECTION_DEFINITIONS]);
  const [position] = pending.toSorted((one, other) => one.doneCount - other.doneCount);
  const builds = definitions === undefined ? [] : await buildsIn(items, JSON.parse(definitions).indexes);
  if (position === undefined) return builds;
  const names = pending.map(({ name }) => name);
  return [
    { task: "migration", names, state: mark === undefined ? "stopped" : "running", position },
    ...builds,
  ];
}

async function buildsIn(
  items: TextReads,
  indexes: readonly { readonly name: string; readonly build?: string }[],
): Promise<Begun[]> {
  const builds: Begun[] = [];
  const byBuild = Map.groupBy(indexes, ({ build }) => build);
  const ready = new Set(byBuild.get(undefined)?.map(({ name }) => name));
  for (const [build, own] of byBuild) {
    if (build === undefined) continue;
    const [checked, blind, mark] = await items.getMany(buildKeysOf(build));
    const position = positionIn(checked ?? blind);
    const all = own.map(({ name }) => name);
    const seen = all.filter((name) => !name.endsWith(COLLECTION_NOTES_MARK));
    const added = seen.filter((name) => !ready.has(name));
    const [task, names]: [Begun["task"], string[]] =
      added.length > 0
        ? ["build", added]
        : seen.length > 0
          ? ["rebuild", seen]
          : ["preparation", all.map((name) => name.slice(0, -COLLECTION_NOTES_MARK.length))];
    const state = mark !== undefined ? "running" : position.isMarked === true ? "stopped" : "unknown";
    builds.push({ task, names, state, position });
  }
  return builds;
}

function positionIn(text: string | undefined): Position {
  return text === undefined ? { doneCount: 0 } : JSON.parse(text);
}

/** The records that are done, and those behind the position. Undefined if they are too many to count. */
async function totalOf(
  source: QueueSource,
  { name, id, createdMs }: DatasetInfo,
  { after, doneCount, isDone }: Position,
): Promise<number | undefined> {
  if (isDone === true) return doneCount;
  const range = { prefix: COLLECTION_RECORDS, ...(after !== undefined && { from: after }) };
  // The range begins with the last record that is done.
  const totalWith = (count: number): number => doneCount + Math.max(0, count - Number(after !== undefined));
  for (const [key, { untilMs }] of totals) if (untilMs < monotonicMs()) totals.delete(key);
  const key = `${name} ${id} ${createdMs}`;
  const known = totals.get(key);
  if (known !== undefined) return known.count && Math.max(known.count, doneCount);
  const few = await source.count(name, { ...range, limit: COUNTING.few });
  if (few < COUNTING.few) return totalWith(few);
  const signal = signalWithin(COUNTING.waitMs);
  const count = await source.count(name, { ...range, signal }).then(totalWith, (error: unknown) => {
    if (!signal.aborted) throw error;
    return undefined;
  });
  totals.set(key, { count, untilMs: monotonicMs() + COUNTING.keptMs });
  return count;
}
