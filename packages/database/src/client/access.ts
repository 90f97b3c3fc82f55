/*
 * How a client accesses the items of a collection: through its handle, within a program's transaction, and in a
 * snapshot.
 *
 * A write is a transaction of several round trips, so a later call could overtake it. The calls therefore enter a call
 * order, as those of `open` do, and the writes that wait together share a transaction.
 */
import type {
  BodyRunner,
  CollectionStore,
  ReadAccess,
  Reads,
  Subject,
  WriteAccess,
  WritePlan,
  Writes,
} from "@holdfast/collection";
import { type Gathering, hasCode, KIB } from "@holdfast/environment/internal";
import type { AnyDataset, TransactionPart } from "@holdfast/datasets";
import { fixedAccess, joinedAccess } from "../collection/access.ts";
import { readsOver, storeOver, writesOver } from "../collection/called-store.ts";
import { type Boundary, plainCalls } from "../collection/calls.ts";
import type { LaterWork } from "../transactions/later-work.ts";
import { type CallLine, WriteQueues } from "../order/call-line.ts";
import { withRepairs } from "../calls/remedies.ts";
import { maySplit } from "../items/writes.ts";
import { readAhead } from "./read-ahead.ts";

/** An open collection of a client. */
export interface ClientParts extends Boundary {
  readonly subject: Subject;
  readonly dataset: AnyDataset;
  readonly line: CallLine;
}

interface RecordWrite extends WritePlan {
  readonly body: (items: Writes) => Promise<unknown>;
}

/** Writes share a transaction up to this size. A larger one would conflict more often with other writers. */
const SHARED_BYTES_MAX = 128 * KIB;

export function handleAccess(parts: ClientParts): CollectionStore & WriteAccess {
  const { dataset, line, checks } = parts;
  const store = unorderedStore(parts);
  const gathering = gatheringOf(store);
  const [quick, slow] = [new WriteQueues(gathering, "one"), new WriteQueues(gathering, "by-key")];
  const reads = readsOver(dataset);
  const ordered = inOrder(reads, line);
  const read: BodyRunner<Reads> = (body, { signal } = {}) =>
    line.afterWrites(() => store.read(body, { signal }), signal);
  return {
    ...store,
    call: plainCalls(parts),
    confine: (work) => checks.bodies.confine(work),
    direct: (body) => body(ordered),
    loosely: (body, { signal } = {}) => line.afterWrites(() => body(reads), signal),
    read,
    transact: (body, { signal } = {}) => line.afterWrites(() => store.transact(body, { signal }), signal),
    inSteps: (work, { prefix, signal }) => line.alone({ prefix }, () => work(store.transact), { signal }),
    write<R>(body: (items: Writes) => Promise<R>, plan: WritePlan) {
      const { keys, kind, sizeBytes, signal } = plan;
      const step = { ...plan, body };
      // The cast is safe: a queued write resolves with what its `body` has returned.
      return line.write(keys, kind === "slow" ? slow : quick, { step, sizeBytes, signal }) as Promise<R>;
    },
  };
}

/** Access that bypasses the call order. */
export function unorderedStore({ subject, dataset }: ClientParts): CollectionStore {
  return storeOver(subject, (body, { signal } = {}) =>
    withRepairs(() => dataset.transaction(body, { signal }), signal),
  );
}

export function transactionAccess(parts: ClientParts, part: TransactionPart, later: LaterWork): WriteAccess {
  return joinedAccess(parts, writesOver(part), later);
}

export function snapshotAccess(parts: ClientParts, snapshot: string): ReadAccess {
  const reads = readsOver(parts.dataset.at(snapshot));
  return fixedAccess(parts, async (body) => await body(reads));
}

function gatheringOf(store: CollectionStore): Gathering<RecordWrite> {
  return {
    bytesMax: SHARED_BYTES_MAX,
    maySplit: (error) => hasCode(error, "ERR_HOLDFAST_CLIENT_LIMIT") || maySplit(error, []),
    commit(waiting, signal) {
      const steps = beforeRepetition(waiting);
      const quickBodies = steps.filter(({ kind }) => kind !== "slow").map(({ body }) => body);
      const run = async (given: Writes): Promise<unknown[]> => {
        const items = await readAhead(given, quickBodies);
        const results: unknown[] = [];
        for (const { body } of steps) results.push(await body(items));
        return results;
      };
      return store.transact(run, { signal });
    },
  };
}

/**
 * The longest prefix of these queued writes in which no key is written twice, so that they can share a commit. A commit
 * keeps only the last write of each key, but a watch must see every write.
 */
function beforeRepetition(steps: readonly RecordWrite[]): readonly RecordWrite[] {
  const written = new Set<string>();
  for (const [at, { keys }] of steps.entries()) {
    if (keys.some((key) => written.has(key))) return steps.slice(0, at);
    for (const key of keys) written.add(key);
  }
  return steps;
}

/** Each read comes after the earlier writes of its keys, and before the later ones. */
function inOrder(reads: Reads, line: CallLine): Reads {
  return {
    get: (key, options) => line.read([key], () => reads.get(key, options), options),
    lifetime: (key, options) => line.read([key], () => reads.lifetime(key, options), options),
    getMany: (keys, options) => line.read(keys, () => reads.getMany(keys, options), options),
    page: (range) => line.read({ prefix: range.prefix }, async () => await reads.page(range), range),
    count: (range) => line.read({ prefix: range.prefix }, () => reads.count(range), range),
    async *scan(range) {
      await using scan = reads.scan(range);
      // The member takes the scan's snapshot when it reads the first page, so only that read must be ordered.
      const first = await line.read({ prefix: range.prefix }, () => scan.next(), range);
      if (first.done === true) return;
      yield first.value;
      yield* scan;
    },
  };
}
