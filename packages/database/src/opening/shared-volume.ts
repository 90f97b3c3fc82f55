/* The one membership that all handles of this thread on one location share. */
import { EventEmitter } from "node:events";
import { isDeepStrictEqual } from "node:util";
import { hasCode, Mutex, Semaphore, SILENT_LOGGER } from "@holdfast/environment/internal";
import { queueMicrotask } from "@holdfast/environment/real-time";
import type { CallMeter } from "@holdfast/item-store/internal";
import { type CloseOptions, Receipts } from "@holdfast/member";
import { RUNNING_CALLS_MAX } from "@holdfast/memory-budget";
import { WatchedBodies } from "@holdfast/mistakes";
import { CallTelemetry, findTelemetry, type TelemetryApi } from "@holdfast/monitoring";
import { nodeClock, processWarnings } from "@holdfast/platform-node/internal";
import { type FormatState, PRESENT_FORMAT } from "@holdfast/values";
import {
  type Lasting,
  LastingVolume,
  openByPlan,
  type OpeningPlan,
  ServerThread,
  type VolumePort,
  type Work,
} from "@holdfast/volume-node";
import { DatabaseBackup } from "../backup/database-backup.ts";
import { Tenure } from "../backup/tenure.ts";
import type { Instruments } from "../calls/call-reporter.ts";
import { ExitWatch } from "./exit.ts";
import { flushForOthers, flushIfMember } from "../handle/flush.ts";
import { Growth } from "../growth/growth.ts";
import type { FoundVolume } from "./location.ts";
import type { MemberOptions } from "../calls/options.ts";
import { CallLine } from "../order/call-line.ts";
import { change, withRoom } from "../calls/remedies.ts";
import { type Need, restOrJoin, type RestOrJoin } from "./rest-or-join.ts";
import { VolumeFile } from "./volume-file.ts";

/** Events of a database's membership. */
export interface DatabaseEvents {
  /** This process was evicted. Its locks and ephemeral items have ended. */
  lost: [error: Error];
  /** This process is a member again, or its database has the address of the backup back. Write its ephemeral items again now. */
  rejoined: [];
  /** Another database takes over the address of the backup, so this one ends. */
  superseded: [];
}

/** The options that one handle requests. */
export interface HandleOptions {
  readonly member: MemberOptions | undefined;
  readonly maxSizeBytes: number | undefined;
  readonly readOnly: boolean;
}

/** While the device fails, a call waits this long for it to recover. */
const PATIENCE_MS = 10_000;

const inUse: Set<SharedVolume> = new Set();

/** A volume with the handles that use it. */
export class SharedVolume implements Instruments {
  readonly found: FoundVolume;
  /** The volume for handles that only read, and for the status. */
  readonly lasting: LastingVolume;
  readonly tenure: Tenure;
  readonly backup: DatabaseBackup;
  readonly events: EventEmitter<DatabaseEvents> = new EventEmitter<DatabaseEvents>().setMaxListeners(0);
  readonly member: MemberOptions;
  readonly receipts: Receipts = new Receipts();
  /** The order of all calls of this thread on the location, also under another membership. */
  readonly line: CallLine;
  /** The running functions of this thread's transactions. */
  readonly bodies: WatchedBodies = new WatchedBodies();
  /** Lets the handles of this thread record the encodings of their datasets one after another. */
  readonly recording: Mutex = new Mutex();
  /** True once `open` has given a program a handle. */
  isServing = false;
  /** The pending calls of all handles. */
  callsCount = 0;
  /** From these values of `callsCount` on, reads and commits take turns. Those that may wait for the program must not, or it could wait for them. */
  readonly readTurns: Semaphore = new Semaphore(RUNNING_CALLS_MAX.reads);
  readonly commitTurns: Semaphore = new Semaphore(RUNNING_CALLS_MAX.commits);
  meter: CallMeter | undefined;
  telemetry: CallTelemetry | undefined;
  readonly #exit: ExitWatch;
  readonly #file: VolumeFile;
  readonly #thread: ServerThread = new ServerThread();
  #growth: Growth | undefined;
  #isOfOpen = false;
  /** The highest level of access (reading, membership or writing) that any handle has needed. It is never lowered. */
  #need: Need = "reading";
  #handlesCount = 0;
  #hasJoined = false;
  #hasRelaxed = false;
  #format: FormatState = PRESENT_FORMAT;

  private constructor(found: FoundVolume, member: MemberOptions) {
    this.found = found;
    this.member = member;
    this.line = SharedVolume.#at(found)[0]?.line ?? new CallLine();
    this.#file = new VolumeFile(found.url);
    const { receipts } = this;
    const succession: OpeningPlan = {
      receipts,
      threadKeeper: {
        thread: this.#thread,
        withRoom: (volume, open) => this.withRoom(volume, 0, open),
        grown: async () => await this.#growth?.settled(),
      },
    };
    let api: TelemetryApi | undefined;
    this.lasting = new LastingVolume({
      open: async (opening, observed) => {
        // Looks for the OpenTelemetry API. The logger is silent, because opening the volume repeats this lookup and
        // logs any failure.
        if (member.usesTelemetry !== false) api ??= await findTelemetry(SILENT_LOGGER);
        this.#file.check();
        const options = {
          longValues: true,
          usesServerThread: true,
          pollMaxUs: 0,
          ...member,
          ...opening,
          keepsAlive: false,
        };
        if (found.free !== undefined)
          return await openByPlan(found.url, options, {
            ...observed,
            rest: { isPrivate: true },
            receipts,
            wallMs: this.wallMs,
          });
        const { url } = found;
        const join: RestOrJoin["join"] = (given) => {
          const plan = { ...succession, ...given, ...observed, rest: { isPrivate: false } };
          this.#file.check();
          // Each handle that may write has checked the mount. One that reads may join anyway.
          const own = { ...options, unsafeMount: true };
          return this.#growth?.open(url, own, plan) ?? openByPlan(url, own, plan);
        };
        try {
          const need = (): Need => this.#need;
          return await this.#followed(
            await restOrJoin({ url, options, need, hasJoined: this.#hasJoined, join }),
            opening.signal,
          );
        } catch (error) {
          const isOther = opening.fsid !== undefined && hasCode(error, "ERR_HOLDFAST_VOLUME_FSID");
          throw isOther ? this.#file.overwritten() : error;
        }
      },
      close: async (membership, options) => {
        await this.backup.sendRest("leaves", options?.signal);
        await membership.close(options);
      },
      receipts,
      rejoining: { role: "program", outlastsEvictions: true, log: member.log ?? SILENT_LOGGER },
      patienceMs: PATIENCE_MS,
      hasCalls: () => this.callsCount > 0,
      backlog: () => this.line.earlierCalls(),
      onLost: (error) => {
        if (hasCode(error, "ERR_HOLDFAST_DEVICE_REPLACED")) this.#file.lost();
        // The event is emitted in a microtask, so that a listener that throws cannot break the handling of the lost
        // membership.
        queueMicrotask(() => this.events.emit("lost", error));
      },
      onJoined: (membership) => {
        const { volume } = membership;
        membership.beforeWrite = this.backup.whenCertain;
        this.#format = volume.member;
        this.telemetry ??=
          api && new CallTelemetry(api, { label: volume.member.label, fsid: volume.member.fsid });
        if (volume.isReadOnly) return;
        this.meter = volume.joined().monitoring.meter;
        this.meter.delegate();
        if (this.#hasJoined) queueMicrotask(() => this.events.emit("rejoined"));
        this.#hasJoined = true;
        this.backup.joined(volume);
        if (this.#hasRelaxed) volume.joined().monitoring.noteRelaxed();
        else this.#exit.flushAtExit(this.#file, "strict");
        // A process that has joined once always rejoins, even if it only reads. Its open scans can resume under a new
        // membership, but not on a volume that is read without one.
        this.needMembership();
      },
    });
    const { lasting } = this;
    this.tenure = new Tenure(lasting, (event) => queueMicrotask(() => this.events.emit(event)));
    this.backup = new DatabaseBackup({
      found,
      lasting,
      tenure: this.tenure,
      log: member.log ?? processWarnings,
    });
    this.#exit = new ExitWatch(lasting);
  }

  /** A member that may write takes no call before it knows whether its database has ended. */
  async #followed(volume: VolumePort, signal: AbortSignal): Promise<VolumePort> {
    try {
      if (this.#need === "writing") await this.backup.subscribe(volume, signal);
      return volume;
    } catch (error) {
      // The first error is the cause.
      await Promise.allSettled([volume.close()]);
      throw error;
    }
  }

  /**
   * Counts one more handle of `open`. They all share one membership.
   * @throws TypeError if the handle's options differ from those of that membership.
   */
  static take(
    found: FoundVolume,
    { member, maxSizeBytes = Infinity, readOnly }: HandleOptions,
  ): SharedVolume {
    const first = SharedVolume.#at(found).find((shared) => shared.#isOfOpen);
    if (first !== undefined && member !== undefined && !isAlike(member, first.member))
      throw new TypeError(
        'this process has the location open with other "volume" options: give them to the first open, and share its handle',
      );
    const shared = SharedVolume.takeEqual(
      found,
      first === undefined ? (member ?? {}) : first.member,
      readOnly ? "reading" : "writing",
    );
    shared.#isOfOpen = true;
    if (shared.#growth !== undefined && !readOnly)
      shared.#growth.maxSizeBytes = Math.min(shared.#growth.maxSizeBytes, maxSizeBytes);
    return shared;
  }

  /** Adds a handle to the membership that has exactly these options, which is created if needed. */
  static takeEqual(
    found: FoundVolume,
    member: MemberOptions,
    purpose: "reading" | "writing" = "writing",
  ): SharedVolume {
    const shared =
      SharedVolume.#at(found).find((other) => isDeepStrictEqual(member, other.member)) ??
      new SharedVolume(found, member);
    inUse.add(shared);
    shared.#handlesCount += 1;
    if (purpose === "writing") shared.#raise("writing");
    if (found.grows) shared.#growth ??= new Growth();
    return shared;
  }

  /** The number of memberships of this thread. */
  static get count(): number {
    return inUse.size;
  }

  /** True if a further handle of that location would share a membership. */
  static has(found: FoundVolume): boolean {
    return SharedVolume.#at(found).length > 0;
  }

  /**
   * The memberships on this location. Those whose file was deleted or replaced are skipped, since the path now names
   * another volume.
   */
  static #at({ url }: FoundVolume): readonly SharedVolume[] {
    return [...inUse].filter((shared) => shared.found.url === url && shared.#file.isInPlace());
  }

  /** As the last membership knows it. See {@link FormatState}. */
  get olderProcesses(): string | undefined {
    return this.#format.olderProcesses;
  }

  /** The time by which items expire and jobs are due, in milliseconds since 1970. */
  readonly wallMs = (): number => (this.found.clock ?? nodeClock).wallMs();

  /**
   * Makes this process join the volume, even if its handles only read. Such handles still do not join a volume of an
   * earlier format.
   */
  needMembership(): void {
    if (this.#need === "reading") this.#raise("membership");
  }

  /** Notes that a handle has chosen relaxed durability. */
  noteRelaxed(): void {
    this.#hasRelaxed = true;
    this.#exit.flushAtExit(this.#file, "relaxed");
    const volume = this.lasting.now?.value;
    if (volume?.isReadOnly === false) volume.joined().monitoring.noteRelaxed();
  }

  /** The size that the volume has, or may grow to. */
  async capacityBytes(): Promise<number> {
    if (this.#growth !== undefined) return this.#growth.maxSizeBytes;
    const { totalBlocks, blockBytes } = await this.lasting.repeat(
      (volume) => volume.member.statfs(),
      undefined,
    );
    return Number(totalBlocks) * blockBytes;
  }

  /** Undefined unless the volume grows by itself. */
  get growth(): Growth | undefined {
    return this.#growth;
  }

  /** Runs an idempotent change. It is retried after a rejoin, or after growing the volume if space runs out. */
  change<T, R>(handle: Lasting<T>, work: Work<T, Promise<R>>, signal: AbortSignal | undefined): Promise<R> {
    return change(handle, work, { kind: "repeatable", growth: this.#growth, signal });
  }

  /** Runs work that needs about `sizeBytes` within one membership. If space runs out, grows the volume and retries. */
  withRoom<R>(volume: VolumePort, sizeBytes: number, work: () => Promise<R>): Promise<R> {
    return withRoom(volume, work, { growth: this.#growth, sizeBytes, signal: undefined });
  }

  /** Makes acknowledged writes durable, and counts one handle less. The last one ends the membership. */
  async release(options?: CloseOptions): Promise<void> {
    const { now } = this.lasting;
    try {
      // Acknowledged writes are flushed only if other handles keep the membership open. After the last handle or an
      // eviction, the commit that ends the membership flushes the file.
      if (this.#handlesCount > 1 && now !== undefined)
        await (this.#hasRelaxed ? flushIfMember : flushForOthers)(now, options?.signal).finally(
          this.lasting.hold(),
        );
      if (this.#handlesCount > 1) await this.backup.sendRest("stays", options?.signal);
    } finally {
      await this.#countDown(options);
    }
  }

  async #countDown(options: CloseOptions | undefined): Promise<void> {
    this.#handlesCount -= 1;
    if (this.#handlesCount > 0) return;
    inUse.delete(this);
    this.lasting.hold();
    try {
      await this.lasting.close(options);
    } finally {
      // The server's thread is closed explicitly, because it is still running if the last membership was lost and not
      // closed in order.
      await this.#thread.close(options?.signal);
      this.backup.close();
      this.#exit.close();
      this.found.free?.();
    }
  }

  #raise(need: Need): void {
    this.#need = need;
    this.lasting.now?.membership.outdateIfResting();
  }
}

/**
 * Compares options, and treats all loggers as equal. A framework may run the user's module once for each of its
 * bundles, and each run makes a logger of its own. The first one gets the events.
 */
function isAlike(one: MemberOptions, other: MemberOptions): boolean {
  return isDeepStrictEqual(
    { ...one, log: one.log === undefined },
    { ...other, log: other.log === undefined },
  );
}
