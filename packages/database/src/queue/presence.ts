/*
 * Detects whether the process of a worker has ended, by the evidence that members use: /proc, and a socket beside the volume for
 * other containers. The workers of a thread share a socket of their own, since their member's socket closes on an eviction.
 */
import { statSync } from "node:fs";
import { randomBytes } from "node:crypto";
import { devicePath } from "@holdfast/block-device/internal";
import { type Cancel, hexId, type MemberSocket, SILENT_LOGGER } from "@holdfast/environment/internal";
import { identityOf, type StoredProcess, type WorkerIdentity } from "@holdfast/job-queue/internal";
import { backgroundClock, createNodeTransport, nodeProcesses } from "@holdfast/platform-node/internal";
import { type HostEvidence, hostEvidence } from "@holdfast/volume-node";
import type { SharedVolume } from "../opening/shared-volume.ts";

/** The delay before the sockets of dead processes are removed. By then the workers of a new process have checked them. */
const TIDY_AFTER_MS = 60_000;

const { own } = nodeProcesses;

const OWN_PROCESS: StoredProcess = {
  ...own,
  namespace: String(own.namespace),
  startTime: String(own.startTime),
};

const presences: WeakMap<SharedVolume, Presence> = new WeakMap();

/** Shows that the workers of this thread are alive, and checks whether others are. */
export class Presence {
  /** The identity that the workers of this thread write into their rosters. */
  own: Omit<WorkerIdentity, "leaseMs" | "beat"> = { process: OWN_PROCESS, socket: randomName() };
  readonly #shared: SharedVolume;
  #opening: Promise<void> | undefined;
  #evidence: HostEvidence | undefined;
  #socket: MemberSocket | undefined;
  #cancelTidy: Cancel | undefined;
  #workersCount = 0;
  #isNeededLater = false;

  private constructor(shared: SharedVolume) {
    this.#shared = shared;
  }

  /** Counts one more worker, which must {@link Presence.leave}. */
  static join(shared: SharedVolume): Presence {
    const presence = presences.getOrInsertComputed(shared, () => new Presence(shared));
    presence.#workersCount += 1;
    return presence;
  }

  /** False until others can detect the end of this process. A worker takes no job before that. */
  get isOpen(): boolean {
    return this.#evidence !== undefined;
  }

  async open(signal: AbortSignal): Promise<void> {
    const fsid = await this.#shared.lasting.repeat((volume) => Promise.resolve(volume.member.fsid), signal);
    if (!this.isOpen) await (this.#opening ??= this.#open(fsid).finally(() => (this.#opening = undefined)));
  }

  /** True if the roster has come with a backup or a replica. Its worker cannot write to this volume. */
  isOfOtherVolume({ volume }: WorkerIdentity): boolean {
    return volume !== undefined && this.isOpen && volume !== this.own.volume;
  }

  /** True only if the worker's process is known to have ended. */
  isGone({ process, socket }: WorkerIdentity): Promise<boolean> {
    const processes = this.#evidence?.processes ?? nodeProcesses;
    return processes.isGone(identityOf(process), socket === undefined ? undefined : BigInt(`0x${socket}`));
  }

  /** True if the kernel shows that process, and it is not stopped: a handler may compute, or block in a call such as `execSync`. */
  isBusy({ process, inode = this.own.inode }: WorkerIdentity): boolean {
    // A different inode means that this file is a copy, and the worker works on the original.
    if (inode !== this.own.inode) return false;
    const state = nodeProcesses.activityOf?.(identityOf(process))?.state;
    return state !== undefined && state !== "stopped";
  }

  /**
   * Unregisters a worker.
   * @param mayHaveRoster - True if its roster may remain, so that others still need the socket to detect the end of this
   * process.
   */
  async leave(mayHaveRoster: boolean): Promise<void> {
    this.#isNeededLater ||= mayHaveRoster;
    this.#workersCount -= 1;
    if (this.#workersCount > 0) return;
    presences.delete(this.#shared);
    this.#cancelTidy?.();
    if (this.#isNeededLater) this.#socket?.leaveBehind();
    else await this.#socket?.close();
  }

  async #open(fsid: bigint): Promise<void> {
    const { found, member } = this.#shared;
    const path = devicePath(found.url);
    // The call is synchronous, because the application may have filled the thread pool.
    const facts = path === undefined ? undefined : statSync(path, { throwIfNoEntry: false });
    this.own = {
      ...this.own,
      volume: hexId(fsid),
      inode: facts?.isFile() === true ? `${facts.dev}:${facts.ino}` : undefined,
    };
    const evidence = await hostEvidence(
      // `isLocal` can be assumed, because opening the volume has already rejected `oneHost` for a remote device.
      { url: found.url, identity: hexId(fsid), isLocal: true },
      {
        ...member,
        transport: createNodeTransport({ keepsAlive: false }),
        log: member.log ?? SILENT_LOGGER,
        purpose: "workers",
        prefersSigns: true,
      },
    );
    const { sockets } = evidence;
    this.#socket = await sockets?.listen(BigInt(`0x${this.own.socket}`), (stream) => stream.destroy());
    // `sockets.tidy` logs its own failures.
    const tidy = (): void => void sockets?.tidy(() => false);
    this.#cancelTidy = backgroundClock.at(backgroundClock.now() + TIDY_AFTER_MS, tidy);
    this.#evidence = evidence;
  }
}

/** 16 hexadecimal digits. */
export function randomName(): string {
  return randomBytes(8).toString("hex");
}
