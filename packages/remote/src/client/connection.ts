/*
 * A client's connection to a volume: a sequence of sessions, each with any member that accepts it.
 */
import {
  type Aborter,
  type Cancel,
  CancelledError,
  checkLive,
  deviceTroubleOf,
  doublingPause,
  isError,
  makeAborter,
  sleep,
  endsWithin,
} from "@holdfast/environment/internal";
import { RelayedLocks } from "@holdfast/lock-client";
import { FormatWatch } from "@holdfast/member/internal";
import { ClosedError } from "@holdfast/volume";
import { FORMAT_VERSION } from "@holdfast/volume/internal";
import { introduce, readFormat, type Welcome } from "../calls/volume-calls.ts";
import { after, throwIfAborted } from "../deadlines.ts";
import { ClientError, SessionEndedError } from "../errors.ts";
import {
  FORMER_ITEMS_MS,
  LEAVING_MS,
  OPEN_OBJECTS_MAX,
  TRANSACTIONS_MAX,
  UPLOADS_MAX,
  WATCHES_MAX,
} from "../limits.ts";
import type { ClientPorts } from "../ports.ts";
import { Rights } from "../rights.ts";
import { AskedScans } from "./asked-scans.ts";
import { CallQueue } from "./call-queue.ts";
import type { ConnectSettings } from "./connect-options.ts";
import { keyedRoute } from "./keyed-route.ts";
import { Link } from "./link.ts";
import { relayThrough } from "./lock-relay.ts";
import { BoundedSemaphore } from "./bounded-semaphore.ts";
import { Quota } from "./quota.ts";
import { refused } from "./refusals.ts";
import { SessionOwners } from "./session-owners.ts";

/** Bounds of the pause after all addresses have failed. It is random, so that the clients of a member do not all come back at once. */
const PAUSE_MIN_MS = 50;
const PAUSE_MAX_MS = 2000;

/** How often waiting calls are checked for their timeout while there is no session. */
const EXPIRY_EVERY_MS = 100;

/** The connection of one client without the disk to a volume. It outlasts the sessions with single members. */
export class Connection {
  readonly calls: CallQueue;
  readonly locks: RelayedLocks;
  readonly transactions: BoundedSemaphore = new BoundedSemaphore(TRANSACTIONS_MAX);
  readonly scans: AskedScans;
  readonly uploads: BoundedSemaphore = new BoundedSemaphore(UPLOADS_MAX);
  readonly watches: Quota = new Quota(WATCHES_MAX, "watches of one client");
  readonly openObjects: Quota = new Quota(OPEN_OBJECTS_MAX, "open objects of one client");
  /** Reads of whole objects may use only a quarter of the handles. The rest is for the objects that the program keeps open. */
  readonly objectReads: BoundedSemaphore = new BoundedSemaphore(OPEN_OBJECTS_MAX / 4);
  /**
   * The rights of the client's key, as reported by the last member. They only improve error messages: the members
   * enforce the rights.
   */
  rights: Rights;
  readonly #format: FormatWatch;
  readonly #settings: ConnectSettings;
  readonly #owners: SessionOwners;
  readonly #ports: ClientPorts;
  readonly #id: bigint;
  readonly #ending: Aborter = makeAborter();
  readonly #first: PromiseWithResolvers<Welcome> = Promise.withResolvers();
  /** Why each address has failed since the last session. */
  readonly #failures: Map<string, Error> = new Map();
  #dialCount = 0;
  #fsid: bigint | undefined;
  #link: Link | undefined;
  #cancelExpiry: Cancel | undefined;
  #closing: Promise<void> | undefined;

  constructor(settings: ConnectSettings, ports: ClientPorts) {
    const { clock, random } = ports;
    const { key, name, lockLeaseMs, log } = settings;
    this.#settings = settings;
    this.#ports = ports;
    this.#id = random.u64();
    this.#format = new FormatWatch(clock, async () => {
      if (this.#link !== undefined) this.#format.learn(await this.#link.ask(readFormat, {}));
    });
    this.scans = new AskedScans(clock);
    this.#owners = new SessionOwners(log, clock);
    this.calls = new CallQueue(this.#owners, clock);
    this.rights = new Rights(key.name, { read: [], write: [], manage: [] });
    this.locks = new RelayedLocks({ clock, name, leaseMs: lockLeaseMs, log });
  }

  /** The member of the present session, if that has a connection. */
  get address(): string | undefined {
    return this.#link?.state === "ready" ? this.#link.address : undefined;
  }

  /** The processes for which the volume keeps an earlier format. Undefined once it has that of this release. */
  get olderProcesses(): string | undefined {
    return this.#format.olderProcesses;
  }

  /** Resolves when the first session is established. */
  async open(): Promise<Welcome> {
    const { connectTimeoutMs, signal } = this.#settings;
    checkLive(signal, "connecting");
    this.#keepSessions().catch((error: Error) => this.#fail(error));
    try {
      const { promise } = this.#first;
      if (await endsWithin(promise, { clock: this.#ports.clock, ms: connectTimeoutMs, signal }))
        return await promise;
      throw signal?.aborted === true
        ? new CancelledError("connecting", { cause: signal.reason })
        : this.#timedOut();
    } catch (error) {
      await this.close();
      throw error;
    }
  }

  /** Finishes the writes, frees the locks and ends the session, as far as a member answers in time. Idempotent. */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  /** Makes a {@link close} that is under way stop waiting. */
  abandon(): void {
    this.#fail(new ClosedError());
  }

  async #close(): Promise<void> {
    const error = new ClosedError();
    const written = this.calls.finish(error);
    const { clock } = this.#ports;
    if (this.#fsid !== undefined)
      await endsWithin(written, { clock, ms: this.#settings.connectTimeoutMs, signal: this.#ending.signal });
    // The client's named locks are released only after its pending writes have ended, since they may protect those
    // writes. If no member is connected, the locks end with their lease.
    if (this.address !== undefined) await endsWithin(this.locks.client.close(), { clock, ms: LEAVING_MS });
    this.#fail(error);
    await this.#link?.leave();
  }

  #fail(error: Error): void {
    this.#ending.abort(error);
    this.#cancelExpiry?.();
    this.#format.close();
    this.#first.reject(error);
    this.calls.fail(error);
    this.locks.client.fail(error);
  }

  async #keepSessions(): Promise<never> {
    const { signal } = this.#ending;
    for (let failedRounds = 0; ; failedRounds += 1) {
      for (const address of this.#settings.addresses) {
        if (await this.#useSession(address)) failedRounds = 0;
      }
      this.#checkRefusals();
      const boundMs = doublingPause(failedRounds + 1, PAUSE_MIN_MS, PAUSE_MAX_MS);
      await sleep(this.#ports.clock, (this.#ports.random.u32() / 2 ** 32) * boundMs, signal);
    }
  }

  /**
   * Connects to the member at this address, and resolves when that session has ended. Resolves with false if no session
   * began.
   */
  async #useSession(address: string): Promise<boolean> {
    const { key, log } = this.#settings;
    const endTurn = await this.#ports.takeDialTurn?.(this.#ending.signal);
    throwIfAborted(this.#ending.signal);
    const route = keyedRoute(address, key, this.#ports);
    const link = new Link({ address, route, log, onChange: () => this.calls.advance() }, this.#ports);
    this.#link = link;
    this.#dialCount += 1;
    const isFirst = this.#fsid === undefined;
    try {
      this.#begin(
        link,
        await link
          .ask(introduce, { id: this.#id, session: this.#dialCount, formatVersion: FORMAT_VERSION })
          .finally(endTurn),
      );
    } catch (error) {
      await link.leave();
      const isOwn = isError(error) && !(error instanceof SessionEndedError);
      this.#failures.set(address, isOwn ? error : await link.ended);
      return false;
    }
    if (isFirst) this.calls.resume();
    else await this.#takeOver(link);
    const reason = await link.ended;
    throwIfAborted(this.#ending.signal);
    log.warn({ event: "client.session-ended", address, err: reason }, "the session with a member has ended");
    this.#expireCalls();
    return true;
  }

  #begin(link: Link, welcome: Welcome): void {
    const { key } = this.#settings;
    this.#fsid ??= welcome.fsid;
    if (welcome.fsid !== this.#fsid)
      throw refused(link.address, "serves a different volume than the first member did");
    this.#cancelExpiry?.();
    this.#failures.clear();
    this.rights = new Rights(key.name, welcome);
    this.#format.learn(welcome);
    this.locks.turnTo(relayThrough(link));
    this.calls.use(link);
    this.#first.resolve(welcome);
  }

  /**
   * In a new session, waits until the ephemeral items of the former sessions have ended. Then resumes the calls and
   * notifies the program.
   */
  async #takeOver(link: Link): Promise<void> {
    const { log, onNewSession } = this.#settings;
    const { address } = link;
    const goOn = (): void => {
      if (link.state === "ended") return;
      this.calls.resume();
      if (this.#closing === undefined) void Promise.resolve().then(() => onNewSession(address));
    };
    // If the member takes too long to end the ephemeral items of the client's former sessions, the client resumes its
    // calls anyway. `onNewSession` is then called now, and again when those items have ended.
    const cancel = after(this.#ports.clock, FORMER_ITEMS_MS, () => {
      log.warn(
        { event: "client.former-items-stay", address },
        "the ephemeral items of a former session have not ended yet",
      );
      goOn();
    });
    await Promise.race([this.#owners.formerEnded(link), link.ended]);
    cancel();
    goOn();
  }

  /**
   * Throws, which ends the client, if all members have refused it. A member that is at its limit of clients counts as
   * refusing only if the client has never had a session.
   */
  #checkRefusals(): void {
    const final = new Set(["ERR_HOLDFAST_CLIENT_REFUSED"]);
    if (this.#fsid === undefined) final.add("ERR_HOLDFAST_CLIENT_LIMIT");
    const refusals = [...this.#failures.values()].filter(
      (error) => error instanceof ClientError && final.has(error.code),
    );
    if (refusals.length === this.#settings.addresses.length) throw refusals[0];
  }

  #expireCalls(): void {
    const { clock } = this.#ports;
    const lostMs = clock.now();
    const expireDue = (): void => {
      this.#cancelExpiry = after(clock, EXPIRY_EVERY_MS, expireDue);
      const dueMs = clock.now() - this.#settings.connectTimeoutMs;
      if (dueMs >= lostMs) this.calls.expire(dueMs, this.#timedOut());
    };
    this.#cancelExpiry = after(clock, EXPIRY_EVERY_MS, expireDue);
  }

  #timedOut(): ClientError {
    const { addresses, connectTimeoutMs } = this.#settings;
    const reasons = addresses.map((address) => {
      const failure = this.#failures.get(address);
      if (failure === undefined) return `${address} has not answered`;
      return isOfDisk(failure) ? `the disk of ${address} fails (${failure.message})` : failure.message;
    });
    const cause = [...this.#failures.values()].find(isOfDisk);
    const message = `no member gave a session within ${connectTimeoutMs / 1000} s: ${reasons.join("; ")}`;
    return new ClientError(
      "ERR_HOLDFAST_CLIENT_UNREACHABLE",
      message,
      { connectTimeoutMs },
      cause && { cause },
    );
  }
}

function isOfDisk(failure: Error): boolean {
  return deviceTroubleOf(failure) !== undefined;
}
