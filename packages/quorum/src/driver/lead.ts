/*
 * Leader election alone, for programs that share a device and nothing else: no sessions, no addresses, no configuration.
 *
 * A candidate watches the leader's hints on the device. The last hint of a leader shows that it has resigned. The token is the term: a
 * resource that gets requests from several leaders refuses tokens below the greatest that it has seen.
 */
import {
  type BlockDevice,
  type Cancel,
  CancelledError,
  type Clock,
  isError,
  isRangeError,
  type Logger,
  Mutex,
  type Random,
  SILENT_LOGGER,
  type OptionChecks,
} from "@holdfast/environment";
import {
  checkBytes,
  checkOptions,
  checkSignal,
  checkText,
  checkUnknownFields,
  copyBytes,
  defer,
  deviceWith,
  hasCode,
  objectWith,
  onAbort,
} from "@holdfast/environment/stable";
import { checkRecordFits } from "../commit-record.ts";
import { DeposedError, DeviceRolledBackError, DeviceStalledError, ResignedError } from "../errors.ts";
import { checkQuorumTiming, DEFAULT_QUORUM_TIMING, type QuorumTiming } from "../quorum-timing.ts";
import type { QuorumRegion } from "../region.ts";
import type { IoPorts } from "./block-io.ts";
import { openElection } from "./election-device.ts";
import type { Leadership } from "./leadership.ts";
import { readNewestRecord } from "./newest-record.ts";
import { unlessStalled } from "./stall.ts";
import { readTermStatus } from "./term-status.ts";
import { type Voter, startVoter } from "./voter.ts";

/** Options of {@link lead}. */
export interface LeadOptions {
  /** A device that `formatElection` has made, opened by this process. */
  readonly device: BlockDevice;
  readonly clock: Clock;
  readonly random: Random;
  /** Default: nothing is logged. */
  readonly log?: Logger;
  /** The leader's name as other processes see it, 1 to 254 bytes. Default "leader". */
  readonly name?: string;
  /** Each time has a default. `electionTimeoutMs` is the longest pause that a leader survives, 5,000 by default. */
  readonly timing?: Partial<QuorumTiming>;
  /** Cancels the wait for the leadership. It has no effect once this process leads. */
  readonly signal?: AbortSignal;
}

/** A leader, until {@link Leader.lost} resolves. */
export interface Leader {
  /** The fencing token. It is greater than the token of every earlier leader. */
  readonly token: bigint;
  /** The state that this leader or a predecessor saved last. */
  readonly state: Uint8Array;
  /** Resolves when the leadership is over: with the error that ended it, with undefined after {@link resign}. */
  readonly lost: Promise<Error | undefined>;
  /**
   * Resolves if no other process had taken over at the time of the call. Call it after the work, before you report the result.
   *
   * @throws `DeposedError` `ERR_HOLDFAST_DEPOSED`, `DeviceStalledError`, `RecordWriteError`, `DeviceRolledBackError`, and a
   *   `DeviceError` if the device was closed, or its file deleted or replaced: the leadership is over.
   * @throws `ResignedError` `ERR_HOLDFAST_RESIGNED`: after {@link resign}.
   */
  check(): Promise<void>;
  /**
   * Saves up to `RECORD_PAYLOAD_BYTES_MAX` bytes for the next leader. When it resolves, the state is durable and was saved while this
   * process led.
   *
   * @throws The errors of {@link check}; the state may or may not be saved then. RangeError when it is too long.
   */
  save(state: Uint8Array): Promise<void>;
  /**
   * Ends the leadership and tells the candidates, so that one of them takes over at once. It always resolves: the leadership ends even if
   * the hand-over fails. Idempotent.
   */
  resign(): Promise<void>;
}

const LEAD_OPTIONS: OptionChecks<LeadOptions> = {
  device: objectWith("read", "write", "flush"),
  clock: objectWith("now", "at"),
  random: objectWith("u32", "u64"),
  log: objectWith("debug", "info", "warn", "error"),
  name: checkText,
  timing: objectWith(),
  signal: checkSignal,
};

/** Nothing tells a dead leader from one that computes or collects garbage, so the time-out must outlast such pauses. */
const ELECTION_TIMEOUT_MS = 5000;

/** The interval, in heartbeats, at which a leader checks that it still leads. */
const WATCH_HEARTBEATS = 2;

/**
 * Waits until this process leads.
 *
 * @throws CancelledError `ERR_HOLDFAST_CANCELLED`: `signal` was aborted first.
 * @throws ElectionDeviceError The device holds no election, or its renewal was interrupted.
 * @throws TypeError, RangeError when the name or the timing is invalid.
 * @throws CorruptionError, TermsExhaustedError, RecordWriteError: see the package's README.
 */
export async function lead(options: LeadOptions): Promise<Leader> {
  checkOptions<LeadOptions>("options", options, LEAD_OPTIONS);
  checkUnknownFields("options", options, LEAD_OPTIONS);
  for (const port of ["device", "clock", "random"] as const) LEAD_OPTIONS[port](port, options[port]);
  const { device, clock, random, log = SILENT_LOGGER, name = "leader", signal } = options;
  const timing = timingOf(options.timing);
  if (name === "")
    throw new TypeError("a leader's name must not be empty: an empty name marks a resigned leader");
  if ("isReadOnly" in device && device.isReadOnly === true)
    throw new TypeError(`${device.url} was opened read-only, but a candidate must write to it`);
  checkRecordFits({ address: name, payload: new Uint8Array(0) });
  const region = await openElection(device);
  const outcome = Promise.withResolvers<Leader>();
  let closure: unknown;
  // The election treats a block that it cannot read as written by a rival. On a closed device it would report a rival or
  // wait forever, so that error is caught here.
  const read: BlockDevice["read"] = (offsetBytes, into) =>
    device.read(offsetBytes, into).catch((error: unknown) => {
      if (hasCode(error, "ERR_HOLDFAST_DEVICE_CLOSED")) outcome.reject((closure ??= error));
      throw error;
    });
  const causeOf = (error: unknown): unknown => closure ?? error;
  const [ports, rid] = [{ device: deviceWith(device, { read }), clock, random, log }, newRid(random)];
  let opening: Promise<Leader> | undefined;
  const cancel = (): void => outcome.reject(new CancelledError("the candidacy", { cause: signal?.reason }));
  if (signal?.aborted === true) cancel();
  const voter = startVoter(
    {
      region,
      rid,
      address: () => name,
      votes: () => 1,
      timing,
      hearsByHints: true,
      onElected: (leadership) => {
        const leader = new ElectedLeader({ leadership, voter, ports, region, rid, name, timing, causeOf });
        opening = leader.open();
        opening.then(
          (opened) => outcome.resolve(opened),
          (error: unknown) => {
            // The term's first commit failed because a rival was faster, or the device was slow. This process stays a
            // candidate, and may win a later term.
            if (error instanceof DeposedError || error instanceof DeviceStalledError) voter.serving(false);
            else outcome.reject(error);
          },
        );
      },
      onError: (error) => outcome.reject(error),
    },
    ports,
  );
  // If the newest record shows that the leader has resigned, the candidate need not wait for a time-out.
  readNewestRecord(region, ports).then(
    (newest) => newest?.address === "" && opening === undefined && voter.vacant(newest.term, newest.writer),
    (error: unknown) => outcome.reject(error),
  );
  using _ = defer(onAbort(signal, cancel));
  try {
    return await outcome.promise;
  } catch (error) {
    await abandon(voter, opening);
    throw error;
  }
}

function timingOf(given: Partial<QuorumTiming> = {}): QuorumTiming {
  // The names of the timing options are checked before the defaults are merged in. Afterwards a misspelt name would be
  // ignored silently.
  checkUnknownFields("timing", given, DEFAULT_QUORUM_TIMING);
  const own: Partial<QuorumTiming> = Object.fromEntries(
    Object.entries(given).filter(([, ms]) => ms !== undefined),
  );
  const { electionTimeoutMs = Math.max(ELECTION_TIMEOUT_MS, 4 * (Number(own.heartbeatMs) || 0)) } = own;
  // The other defaults are derived from the time-out only if it is valid, so that an error names the value that was
  // given.
  const baseMs =
    Number.isFinite(electionTimeoutMs) && electionTimeoutMs > 0 ? electionTimeoutMs : ELECTION_TIMEOUT_MS;
  const timing = {
    ...DEFAULT_QUORUM_TIMING,
    electionTimeoutMs,
    heartbeatMs: Math.min(DEFAULT_QUORUM_TIMING.heartbeatMs, baseMs / 4),
    deviceStallMs: Math.max(DEFAULT_QUORUM_TIMING.deviceStallMs, baseMs),
    ...own,
  };
  checkQuorumTiming(timing);
  return timing;
}

/** Ends a candidacy. If a term was won meanwhile, the caller never learns of it, so it is resigned. */
async function abandon(voter: Voter, opening: Promise<Leader> | undefined): Promise<void> {
  await voter.stop();
  const results = await Promise.allSettled([opening]);
  for (const result of results) if (result.status === "fulfilled") await result.value?.resign();
}

interface ElectedLeaderOptions {
  readonly leadership: Leadership;
  readonly voter: Voter;
  readonly ports: IoPorts;
  readonly region: QuorumRegion;
  readonly rid: bigint;
  readonly name: string;
  readonly timing: QuorumTiming;
  /** Maps an error of the election to the error that the leader's caller is to see. */
  readonly causeOf: (error: unknown) => unknown;
}

class ElectedLeader implements Leader {
  readonly token: bigint;
  readonly lost: Promise<Error | undefined>;
  readonly #options: ElectedLeaderOptions;
  readonly #commits: Mutex = new Mutex();
  readonly #lost = Promise.withResolvers<Error | undefined>();
  #state: Uint8Array;
  /** The number of the last commit that has ended. */
  #seq = 0n;
  #failure: Error | undefined;
  #resigned: Promise<void> | undefined;
  #cancelWatch: Cancel = () => {};

  constructor(options: ElectedLeaderOptions) {
    this.#options = options;
    this.token = options.leadership.term;
    this.lost = this.#lost.promise;
    this.#state = options.leadership.adopted.payload;
  }

  get state(): Uint8Array {
    return copyBytes(this.#state);
  }

  /**
   * Starts the leadership by committing the term's first record. The commit fails if a later term has been announced
   * meanwhile.
   */
  async open(): Promise<Leader> {
    await this.#commit(this.#state, this.#options.name);
    this.#watch();
    return this;
  }

  async check(): Promise<void> {
    this.#throwIfResigned();
    await this.#orLose(this.#options.leadership.check().then(() => this.#checkDevice()));
  }

  async save(state: Uint8Array): Promise<void> {
    checkBytes("state", state);
    this.#throwIfResigned();
    const copy = copyBytes(state);
    await this.#commits.run(async () => {
      await this.#orLose(this.#commit(copy, this.#options.name));
      this.#state = copy;
    });
  }

  resign(): Promise<void> {
    this.#resigned ??= this.#commits.run(() => this.#resign());
    return this.#resigned;
  }

  async #commit(state: Uint8Array, name: string): Promise<void> {
    // The device is checked before the write too. If it was rolled back to an older copy, another leader may have won
    // the same term, and this write would overwrite its records.
    if (this.#seq > 0n) await this.#checkDevice();
    this.#seq = await this.#options.leadership.commit(state, name);
    await this.#checkDevice();
  }

  /**
   * Verifies that the file was neither replaced nor rolled back. A rival on a new file of the same name, or on an older
   * copy of this one, announces no later term in the blocks that the election's check reads.
   */
  async #checkDevice(): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    const [{ ports, region, rid, voter }, seq] = [this.#options, this.#seq];
    const looks = Promise.all([readTermStatus(region, ports, this.token), ports.device.checkName?.()]);
    const limitMs = voter.stallMs;
    const onStall = (): Error => new DeviceStalledError(this.token, limitMs);
    const [{ record, isDamaged }] = await unlessStalled(looks, { limitMs, clock: ports.clock, onStall });
    const foundSeq = record?.writer === rid ? record.seq : 0n;
    if (foundSeq < seq && !isDamaged) throw new DeviceRolledBackError(this.token, seq, foundSeq);
  }

  #throwIfResigned(): void {
    if (this.#resigned !== undefined) throw new ResignedError(this.token);
  }

  async #resign(): Promise<void> {
    const { voter } = this.#options;
    this.#cancelWatch();
    try {
      await this.#commit(this.#state, "");
      this.#lost.resolve(undefined);
    } catch (error) {
      this.#lost.resolve(asError(this.#options.causeOf(error)));
    }
    voter.serving(false);
    await voter.stop();
  }

  #watch(): void {
    const {
      ports: { clock },
      timing,
    } = this.#options;
    this.#cancelWatch = clock.at(clock.now() + WATCH_HEARTBEATS * timing.heartbeatMs, () => {
      if (this.#resigned !== undefined) return;
      this.check().then(
        () => this.#watch(),
        () => {
          // A failed periodic check needs no handling here: callers get its error from the promise `lost`.
        },
      );
    });
  }

  /** An operating error ends the leadership permanently. A RangeError is misuse and does not. */
  async #orLose<T>(task: Promise<T>): Promise<T> {
    try {
      return await task;
    } catch (error) {
      if (isRangeError(error)) throw error;
      const cause = this.#options.causeOf(error);
      this.#lose(cause);
      throw cause;
    }
  }

  #lose(error: unknown): void {
    this.#cancelWatch();
    this.#failure ??= asError(error);
    this.#lost.resolve(this.#failure);
    this.#options.voter.stop().catch((cause: unknown) => this.#lost.reject(cause));
  }
}

function asError(error: unknown): Error {
  return isError(error) ? error : new Error("the leadership ended", { cause: error });
}

function newRid(random: Random): bigint {
  const rid = random.u64();
  return rid === 0n ? 1n : rid;
}
