/*
 * Named locks on a volume: their leases are recorded in the members tree (docs/internals/protocols/named-locks.md).
 *
 * Only a farewell or the exit of the process ends a lease early (K7). An eviction does not, nor does the word of a fence agent or an
 * operator. They keep a process from writing to the volume, but named locks protect things elsewhere.
 */
import { type Processes, unlessError } from "@holdfast/environment/internal";
import {
  LOCK_LEASE_MAX_MS,
  NAMED_LOCK_COMMANDS,
  RELAY_NAMES_COMMAND,
  type TokenRange,
} from "@holdfast/lock-protocol/internal";
import { NamedLockServer, type RecordedLease } from "@holdfast/lock-server";
import {
  nextTokenEpoch,
  NO_PROCESS,
  NoSpaceError,
  type ProcessRecord,
  tokensOfEpoch,
} from "@holdfast/volume/internal";
import { ProcessWatch } from "../membership/fencing/process-watch.ts";
import { lengthenLeases } from "./newcomer.ts";
import type { DirectHandler, Handler, Removal, Service, ServiceContext } from "../service.ts";

/** Late lock holders postpone a hand-over by at most this many milliseconds in total. */
const PUT_OFF_MS_MAX = 10_000;

/** The part of the room in the server's heap that named locks may take. In a heap of 256 MiB, it holds more than the 100,000 that one process may have. */
const HEAP_SHARE = 1 / 2;

/** The named locks of one reign. */
export class NamedLockService implements Service {
  readonly commands: ReadonlyMap<number, Handler> = new Map();
  readonly directCommands: ReadonlyMap<number, DirectHandler> = new Map(
    Object.values(NAMED_LOCK_COMMANDS).map((command): [number, DirectHandler] => [
      command,
      (rid, body, respond) => this.#server?.handle(rid, command, body, respond),
    ]),
  ).set(RELAY_NAMES_COMMAND, (_rid, body, respond) => this.#server?.handleRelayed(body, respond));
  readonly #context: ServiceContext;
  readonly #watch: ProcessWatch;
  /** The processes whose leases are recorded. */
  readonly #lessees: Map<bigint, ProcessRecord> = new Map();
  #server: NamedLockServer | undefined;
  #putOffUntilMs: number | undefined;

  constructor(context: ServiceContext) {
    this.#context = context;
    this.#watch = new ProcessWatch({
      clock: context.clock,
      processes: context.processes && withGuards(context.processes),
      own: context.process,
      memberOf: (rid) => {
        const process = this.#lessees.get(rid);
        return Promise.resolve(process && { rid, process });
      },
      isAwaited: (rid) => this.#lessees.has(rid) && !context.roster.isConnected(rid),
      onGone: (rid) => this.#server?.remove(rid),
    });
  }

  opened(members: readonly bigint[]): void {
    const { leadership, rollCall, roster, clock, log, onFatal, heapBytes = Infinity } = this.#context;
    const isNewcomer = members.length > 0 && (!members.includes(roster.own) || roster.isBarred(roster.own));
    this.#server = new NamedLockServer({
      term: leadership.term,
      clock,
      log,
      leaseMaxMs: LOCK_LEASE_MAX_MS,
      tableBytesMax: HEAP_SHARE * heapBytes,
      store: {
        list: () => this.#list(isNewcomer),
        put: (lease) => this.#put(lease),
        remove: (rid) => this.#remove(rid),
      },
      check: () => leadership.check(),
      confirmLease: (leaseMs) => rollCall.confirm(leaseMs),
      reserveTokens: () => this.#reserveTokens(),
      onFatal,
    });
  }

  memberGone(rid: bigint): void {
    this.#watch.watch(rid).catch(this.#context.onFatal);
  }

  memberRemoved(rid: bigint, how: Removal): void {
    if (how === "left") this.#server?.remove(rid);
    else this.memberGone(rid);
  }

  /** The hand-over waits until a holder whose renewals are late has had time to lengthen its lease (K14). */
  putsOffHandOver(): boolean {
    if (this.#server?.hasLateLessee !== true) return false;
    const nowMs = this.#context.clock.now();
    this.#putOffUntilMs ??= nowMs + PUT_OFF_MS_MAX;
    return nowMs < this.#putOffUntilMs;
  }

  /** Takes a new token epoch, because the replica's source may have taken a later one than this server has (K11). */
  datasetPromoted(): void {
    this.#server?.renewTokens();
  }

  close(): void {
    this.#watch.close();
    this.#server?.close();
  }

  async #reserveTokens(): Promise<TokenRange | undefined> {
    const { committer, clock } = this.#context;
    return await unlessError(
      committer.mutate((trees) => {
        const tokenEpoch = nextTokenEpoch(trees.state, clock.wallMs());
        trees.amend({ tokenEpoch });
        return Promise.resolve(tokensOfEpoch(tokenEpoch));
      }),
      NoSpaceError,
    );
  }

  async #list(isNewcomer: boolean): Promise<readonly RecordedLease[]> {
    const { committer, onLeases, onFatal } = this.#context;
    const leastMs = isNewcomer ? await lengthenLeases(this.#context) : 0;
    const leases = await committer.read((trees) => trees.members.leases());
    for (const [rid, { process }] of leases) {
      this.#lessees.set(rid, process);
      if (process.pid !== NO_PROCESS.pid) this.#watch.watch(rid).catch(onFatal);
    }
    onLeases?.(leases.size > 0);
    return Array.from(leases, ([rid, { name, leaseMs }]) => ({
      rid,
      member: name,
      leaseMs: Math.max(leaseMs, leastMs),
    }));
  }

  async #put({ rid, member: client, leaseMs, isRelayed = false }: RecordedLease): Promise<boolean> {
    try {
      return await this.#context.committer.mutate(async ({ members }) => {
        // The end of a member says nothing about the clients that it relayed (K9).
        const member = isRelayed ? { name: client, process: NO_PROCESS } : await members.get(rid);
        if (member === undefined) return false;
        const { name, process } = member;
        this.#lessees.set(rid, process);
        this.#context.onLeases?.(true);
        if ((await members.lease(rid))?.leaseMs !== leaseMs)
          await members.putLease(rid, { leaseMs, name, process });
        return true;
      });
    } catch (error) {
      if (error instanceof NoSpaceError) return false;
      throw error;
    }
  }

  async #remove(rid: bigint): Promise<void> {
    // A record that stays is harmless: the next server waits for this lease, and removes it then.
    await unlessError(
      this.#context.committer.mutate(({ members }) => {
        this.#lessees.delete(rid);
        this.#context.onLeases?.(this.#lessees.size > 0);
        return members.removeLease(rid);
      }),
      NoSpaceError,
    );
  }
}

/** For named locks, a process counts as alive while its guard process runs (K7). */
function withGuards(processes: Processes): Processes {
  return {
    own: processes.own,
    isGone: async (process, rid) =>
      (await processes.isGone(process, rid)) && (await processes.hasGuard?.(process)) !== true,
  };
}
