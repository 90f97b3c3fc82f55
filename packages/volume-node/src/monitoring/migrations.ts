/* Finds the migrations that have begun in a collection, and that no process goes on with. */
import { hasCode } from "@holdfast/environment/internal";
import {
  COLLECTION_MIGRATING,
  COLLECTION_MIGRATIONS,
  type DatasetInfo,
  isCollection,
  type TextReads,
} from "@holdfast/item-store/internal";
import { isOfRecords, type QueueSource, type QueuesStatus, readQueues } from "./queues.ts";
import { quoting, type Warning, withCause } from "./warning.ts";

/** The names of migrations are ASCII. */
const POSITIONS = {
  from: COLLECTION_MIGRATIONS,
  to: `${COLLECTION_MIGRATIONS}~`,
  limit: Number.MAX_SAFE_INTEGER,
};

/** The queues, and the problems of the queues and the collections. */
export async function readContents(source: QueueSource, nowMs?: number): Promise<QueuesStatus> {
  const infos = await source.datasets();
  const { queues, problems } = await readQueues({ ...source, datasets: async () => infos }, nowMs);
  return { queues, problems: [...(await migrationProblems(source, infos)), ...problems] };
}

async function migrationProblems(source: QueueSource, infos: readonly DatasetInfo[]): Promise<Warning[]> {
  const problems: Warning[] = [];
  // No program can run a migration on a replica, or on another dataset that refuses writes.
  for (const { name } of infos.filter((info) => isCollection(info) && !info.isReceiving && !info.isReadOnly))
    try {
      const migration = await abandonedIn(await source.readsOf(name));
      if (migration !== undefined)
        problems.push(
          quoting(
            { given: `The migration ${migration}`, standIn: "A migration" },
            (subject) =>
              `${subject} of the collection ${name} is unfinished, and no process runs it, so the records have two shapes: start a release that has its function.`,
          ),
        );
    } catch (error) {
      if (hasCode(error, "ERR_HOLDFAST_DATASET_UNKNOWN", "ERR_HOLDFAST_DATASET_DESTROYED")) continue;
      if (!isOfRecords(error)) throw error;
      problems.push(
        withCause(
          error.message,
          (cause) => `The migrations of the collection ${name} cannot be read: ${cause}`,
        ),
      );
    }
  return problems;
}

async function abandonedIn(items: TextReads): Promise<string | undefined> {
  const unfinished = async (): Promise<string | undefined> => {
    const positions = await items.scan(POSITIONS);
    return positions.find(({ value }) => JSON.parse(value).isDone !== true)?.key;
  };
  const key = await unfinished();
  if (key === undefined || (await items.getMany([COLLECTION_MIGRATING]))[0] !== undefined) return undefined;
  // The migration may have ended between the two reads.
  return (await unfinished()) === key ? key.slice(COLLECTION_MIGRATIONS.length) : undefined;
}
