/*
 * Executes the requests for the procedure at the server (D27).
 *
 * The requests of a dataset run one after the other, each on the state after all admitted writes. So they do not conflict, and many share
 * a round. The round validates each run like a transaction, and a run that conflicts with another writer is retried.
 */
import { utf8 } from "@holdfast/environment/internal";
import type { Key, KeyRange } from "@holdfast/wire-format";
import {
  DatasetKeys,
  datasetOf,
  DECLINED,
  keyName,
  type NamedItem,
  NameQueues,
  OperateOutcome,
  type Operation,
  type OperationCaller,
  type OutcomeSlot,
  type Procedure,
  type ProcedureCall,
  rest,
  type Scan,
  type ShipmentResult,
  SHIPPED_BYTES_MAX,
  slotItem,
} from "@holdfast/item-store/internal";
import { firstPage } from "../scans/paged-scan.ts";
import { type EnclosedItems, runEnclosed } from "../transactions/enclosed-run.ts";
import type { ExecutorSources } from "./executor-sources.ts";
import type { KeyPlace, KeyQueues } from "./key-queues.ts";
import type { Verdict } from "./rounds.ts";
import { ProcedureRun, type RunSources } from "../transactions/procedure-run.ts";
import type { Sleepers } from "./sleepers.ts";

/** The maximum number of attempts at one request, before its caller must take the locks itself. */
const RUNS_MAX = 16;

/** The writes of a run, and the reads that they depend on. */
export interface RunWrites {
  readonly caller: OperationCaller;
  readonly reads: readonly NamedItem[];
  readonly writes: readonly NamedItem[];
  readonly usesReserve: boolean;
}

/** The services of the main executor that procedures use. */
export interface Admission extends Pick<RunSources, "expected" | "admitted"> {
  /** The key queues, in which transactions hold their reservations. */
  readonly keyQueues: KeyQueues;
  readonly sleepers: Sleepers;
  isLive(caller: OperationCaller): boolean;
  admit(run: RunWrites): Promise<Verdict>;
  /** Checks that the reads are valid at one moment, after the admitted writes to their keys. */
  confirm(reads: readonly NamedItem[], caller: OperationCaller): Promise<Verdict>;
}

/** A call of the procedure, with the state that lasts across its attempts. */
interface Request {
  readonly call: ProcedureCall;
  readonly caller: OperationCaller;
  readonly slot: OutcomeSlot | undefined;
  /** The request's entry in the queues of the keys that it writes, if it has had to wait for a reservation. */
  place: KeyPlace | undefined;
}

/** A transaction with enclosed requests. */
export interface EnclosingCommit {
  readonly caller: OperationCaller;
  readonly enclosed: readonly Operation[];
  /** The entry that holds the transaction's own keys. */
  readonly place: KeyPlace;
  /** Queues for those keys again, and for these. */
  enter(names: readonly string[]): KeyPlace;
  /** False if an admitted write has changed what the transaction itself has read. */
  isPromising(): boolean;
  admit(items: EnclosedItems, onChanged: (name: string) => void, onPlaced: () => void): Promise<Verdict>;
}

/** A run that has been admitted, or has ended. */
interface Attempt {
  readonly verdict: Verdict | Promise<Verdict>;
  readonly reply?: Uint8Array;
  readonly reads?: readonly NamedItem[];
}

/** The requests of one store. */
export class ProcedureExecutor {
  readonly #sources: ExecutorSources;
  readonly #admission: Admission;
  readonly #datasets: NameQueues<undefined> = new NameQueues();

  constructor(sources: ExecutorSources, admission: Admission) {
    this.#sources = sources;
    this.#admission = admission;
  }

  async execute(
    call: ProcedureCall,
    caller: OperationCaller,
    slot: OutcomeSlot | undefined,
  ): Promise<ShipmentResult> {
    const { procedure } = this.#sources.ports;
    if (procedure === undefined) return DECLINED;
    const request: Request = { call, caller, slot, place: undefined };
    for (let runsCount = 0; runsCount < RUNS_MAX; runsCount += 1) {
      const { verdict, reply, reads } = await this.#runSerialized(procedure, request);
      const outcome = await verdict;
      if (outcome === "done")
        return { outcome: OperateOutcome.done, items: [{ key: call.key, value: reply }] };
      if (outcome === "declined") break;
      // Before a retry, waits for the admitted writes that the attempt has read. They may still be waiting for their
      // locks.
      if (reads !== undefined) await this.#admission.confirm(reads, caller);
    }
    await request.place?.ready?.promise;
    if (request.place !== undefined) this.#admission.keyQueues.leave(request.place);
    return DECLINED;
  }

  /**
   * Commits a transaction with its enclosed requests (D51). If only their reads have changed, they run again, and the caller sees no
   * conflict.
   */
  async executeEnclosed(commit: EnclosingCommit): Promise<Verdict> {
    const { keyQueues } = this.#admission;
    const { caller, enclosed } = commit;
    const lockIds = [...new Set(enclosed.map(({ key }) => this.#sources.ranges.of(key).range.id))];
    let awaited: readonly string[] = [];
    for (let runsCount = 0; runsCount < RUNS_MAX; runsCount += 1) {
      const place = runsCount === 0 ? commit.place : commit.enter(awaited);
      if (place.ready !== undefined) await place.ready.promise;
      const own = this.#datasets.enter(lockIds, undefined);
      let items: EnclosedItems | undefined;
      let verdict: Promise<Verdict> | undefined;
      let changed: string | undefined;
      try {
        if (own.ready !== undefined) await own.ready.promise;
        items = await this.#runEnclosed(commit);
        if (!commit.isPromising()) return "conflict";
        if (items === undefined) return "declined";
        // It waits for a reservation without its own keys, or two transactions could wait for each other.
        if (
          awaited.length === 0 &&
          items.writes.some(({ name }) => (keyQueues.holderOf(name) ?? place) !== place)
        ) {
          awaited = items.writes.map(({ name }) => name);
          continue;
        }
        verdict = commit.admit(
          items,
          (name) => (changed = name),
          () => keyQueues.leave(place),
        );
      } finally {
        this.#datasets.leave(own);
        if (verdict === undefined) keyQueues.leave(place);
      }
      const outcome = await verdict;
      if (outcome !== "conflict" || !items.reads.some(({ name }) => name === changed)) return outcome;
      await this.#admission.confirm(items.reads, caller);
    }
    return "declined";
  }

  /** Undefined if the caller must run the requests itself. It then gets the error of its own attempt. */
  async #runEnclosed({ caller, enclosed }: EnclosingCommit): Promise<EnclosedItems | undefined> {
    const { ports, unleased } = this.#sources;
    if (ports.enclosedProcedure === undefined || !this.#admission.isLive(caller)) return undefined;
    unleased.cache.expectReads();
    try {
      return await runEnclosed(ports.enclosedProcedure, enclosed, this.#runSources(caller));
    } catch (error) {
      caller.onError(error);
      return undefined;
    }
  }

  /**
   * Runs one attempt, serialized with the dataset's other requests. Those continue while this one waits for a
   * transaction's reservation.
   */
  async #runSerialized(procedure: Procedure, request: Request): Promise<Attempt> {
    const kept = request.place;
    if (kept !== undefined) await kept.ready?.promise;
    const own = this.#datasets.enter([this.#sources.ranges.of(request.call.key).range.id], undefined);
    try {
      if (own.ready !== undefined) await own.ready.promise;
      return this.#admission.isLive(request.caller)
        ? await this.#run(procedure, request)
        : { verdict: "declined" };
    } finally {
      this.#datasets.leave(own);
      if (kept !== undefined) {
        this.#admission.keyQueues.leave(kept);
        request.place = undefined;
      }
    }
  }

  async #run(procedure: Procedure, request: Request): Promise<Attempt> {
    this.#sources.unleased.cache.expectReads();
    const { call, caller, slot } = request;
    const admission = this.#admission;
    const keys = new DatasetKeys(datasetOf(call.key));
    const run = new ProcedureRun(this.#runSources(caller), keys);
    let result: Awaited<ReturnType<Procedure>>;
    try {
      result = await procedure(run, utf8.decode(call.request));
    } catch (error) {
      // The error may come from inconsistent reads, in which case the attempt is retried. Otherwise the caller does the
      // work itself, and gets the error of its own attempt.
      if ((await admission.confirm([...run.reads.values()], caller)) === "conflict")
        return { verdict: "conflict" };
      caller.onError(error);
      return { verdict: "declined" };
    }
    const reads = [...run.reads.values()];
    const writes: NamedItem[] = [];
    for (const { name, key, value } of run.writes.values())
      writes.push({ name, key, value, isRelaxed: call.isRelaxed });
    const reply = utf8.encode(result.reply);
    if (reply.length > SHIPPED_BYTES_MAX || !admission.isLive(caller)) return { verdict: "declined" };
    // Wake-ups are registered before the validation, which detects any earlier write (D28). So no write is missed.
    for (const key of result.wakeKeys ?? []) admission.sleepers.add(caller.rid, keys.key(key));
    if (writes.length === 0) return { verdict: await admission.confirm(reads, caller), reply };
    if (
      request.place === undefined &&
      writes.some(({ name }) => admission.keyQueues.holderOf(name) !== undefined)
    ) {
      request.place = admission.keyQueues.enter(
        writes.map(({ name }) => name),
        "passing",
      );
      return { verdict: "conflict" };
    }
    if (slot !== undefined && result.isRepeatable !== true) {
      const proof = slotItem(caller.rid, slot, reply);
      writes.push({ ...proof, name: keyName(proof.key) });
    }
    return {
      verdict: admission.admit({ caller, reads, writes, usesReserve: run.usesReserve }),
      reply,
      reads,
    };
  }

  #runSources({ signal }: OperationCaller): RunSources {
    const { lifetimes, ports, ranges, reads, unleased } = this.#sources;
    const committed = async (key: Key): Promise<Uint8Array | undefined> => {
      const range = ranges.of(key);
      const hold =
        ports.locks.tryAcquire(range.range, "read") ??
        (await ports.locks.acquire(range.range, "read", signal));
      try {
        return await reads.get(key, range);
      } finally {
        hold.release();
      }
    };
    const committedIn = async (range: KeyRange, limit: number): Promise<readonly Operation[]> => {
      const rows: Operation[] = [];
      for (let left: KeyRange | undefined = range; left !== undefined && rows.length < limit;) {
        const scan: Scan = {
          range: left,
          limit: limit - rows.length,
          isReverse: false,
          isLiving: false,
          signal,
        };
        const { items, walk } = await firstPage(unleased, scan, "single");
        rows.push(...items);
        left = walk && rest(left, items.at(-1)?.key, false);
      }
      return rows;
    };
    const { expected, admitted } = this.#admission;
    return { lifetimes, expected, admitted, committed, committedIn };
  }
}
