/*
 * Sums the call statistics of all members. Collection starts with the first request for the sum. A statistic does not justify an eviction
 * or a long wait, so a silent member is skipped, and has at most one query pending.
 */
import { addTallies, callsIn, EMPTY_TALLY, type Tally } from "@holdfast/item-store/internal";
import {
  ActivityReport,
  ClusterActivity,
  Command,
  decodeIfValid,
  EMPTY_BODY,
  type MemberActivity,
} from "@holdfast/volume/internal";
import type { Handler, Service, ServiceContext } from "../service.ts";

/** How long a round waits for reports. A later one counts toward the next round. */
const PATIENCE_MS = 500;

/** The activity of one reign. */
export class ActivityService implements Service {
  readonly commands: ReadonlyMap<number, Handler> = new Map<number, Handler>([
    [Command.activity, () => (this.#round ??= this.#askAll().finally(() => (this.#round = undefined)))],
    [Command.lastActivity, (rid, body) => this.#takeLast(rid, body)],
  ]);
  readonly #context: ServiceContext;
  readonly #sinceMs: number;
  readonly #members: Map<bigint, Omit<MemberActivity, "isCurrent">> = new Map();
  readonly #unanswered: Set<bigint> = new Set();
  readonly #writtenBytes: Map<string, number> = new Map();
  #tally: Tally = EMPTY_TALLY;
  #round: Promise<Uint8Array> | undefined;
  #isWanted = false;

  constructor(context: ServiceContext) {
    this.#context = context;
    this.#sinceMs = context.clock.now();
  }

  /** Queries a new member at once. That starts its meter, so its calls count even if it leaves before the next round. */
  memberEntered(rid: bigint): void {
    if (this.#isWanted) void this.#ask(rid);
  }

  memberRemoved(rid: bigint): void {
    this.#members.delete(rid);
  }

  async #askAll(): Promise<Uint8Array> {
    const { clock, roster, leadership } = this.#context;
    this.#isWanted = true;
    const servedMs = Math.round(clock.now() - this.#sinceMs);
    const late = Promise.withResolvers<void>();
    const cancel = clock.at(clock.now() + PATIENCE_MS, () => late.resolve());
    await Promise.race([Promise.all(roster.workers().map((rid) => this.#ask(rid))), late.promise]);
    cancel();
    const members = Array.from(this.#members, ([rid, member]) => ({
      ...member,
      isCurrent: roster.isConnected(rid) && !this.#unanswered.has(rid),
    }));
    const written = Array.from(this.#writtenBytes, ([cause, sizeBytes]) => ({ cause, sizeBytes }));
    return ClusterActivity.encode({ term: leadership.term, servedMs, tally: this.#tally, written, members });
  }

  async #ask(rid: bigint): Promise<void> {
    if (this.#unanswered.has(rid)) return;
    const { sessions, roster } = this.#context;
    this.#unanswered.add(rid);
    const answered = Promise.withResolvers<void>();
    sessions.call(rid, Command.reportActivity, EMPTY_BODY, (error, body) => {
      this.#unanswered.delete(rid);
      answered.resolve();
      // The member's session has ended.
      if (error !== 0) return;
      const report = decodeIfValid(ActivityReport, body);
      if (report === undefined) roster.expel(rid, "its report of activity is malformed");
      else this.#add(rid, report);
    });
    await answered.promise;
  }

  #takeLast(rid: bigint, body: Uint8Array): Promise<Uint8Array> {
    this.#add(rid, ActivityReport.decode(body));
    return Promise.resolve(EMPTY_BODY);
  }

  #add(rid: bigint, { tally, cachedBytes, written = [] }: ActivityReport): void {
    for (const { cause, sizeBytes } of written)
      this.#writtenBytes.set(cause, (this.#writtenBytes.get(cause) ?? 0) + sizeBytes);
    this.#tally = addTallies(this.#tally, tally);
    if (!this.#context.roster.isPresent(rid)) return;
    const { readsCount = 0, writesCount = 0, writesMs = 0 } = this.#members.get(rid) ?? {};
    this.#members.set(rid, {
      rid,
      readsCount: readsCount + tally.cachedReadsCount + callsIn(tally.read) + callsIn(tally.scan),
      writesCount: writesCount + callsIn(tally.write) + callsIn(tally.transaction),
      writesMs: writesMs + tally.write.totalMs + tally.transaction.totalMs,
      cachedBytes,
    });
  }
}
