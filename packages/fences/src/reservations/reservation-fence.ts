/*
 * Fences boots by persistent reservations. Each boot has a key, and the disk takes writes only from hosts with a key.
 *
 *   1. A boot gets its key only while nothing on its host can write to the disk. A boot that was fenced cannot be told from a new one, and
 *      need not be: no old write is left that the key would let through.
 *   2. A cut is confirmed only when the disk shows the reservation, and no longer the key. The disk takes a preemption only from a host
 *      with a key, so of two hosts that fence each other, one wins.
 *   3. A missing key proves a cut only if the host has no other. So a disk with a key of other software is refused.
 *
 * Nothing unregisters: other processes of the boot rely on the key, and the reservation may end with it.
 */
import { fencedError, type FenceTarget, hexId } from "@holdfast/environment/internal";
import { FenceSetupError } from "../fence-setup-error.ts";
import type { FenceFinding, OpenedFence } from "../fence-kind.ts";
import { isBootKey } from "./boot-key.ts";
import type { DiskReservationState, ReservedDisk } from "./reserved-disk.ts";

/** Why a host must not get its key now. */
export interface Obstacle {
  readonly problem: string;
  readonly remedy: string;
}

/** This host, as the fence needs it. */
export interface ReservingHost {
  readonly key: bigint;
  /** @throws {@link FenceSetupError} when this process cannot see who writes to the disk. */
  readonly checkSight: () => Promise<void>;
  /** Does `action` only if nothing on this host can write to the disk, and in one process at a time. Otherwise resolves with the reason. */
  readonly whileUnwritten: (action: () => Promise<void>) => Promise<Obstacle | undefined>;
  readonly sleep: (ms: number, signal: AbortSignal) => Promise<void>;
}

/** Processes that start together, or were fenced together, close the disk within these attempts. */
export const REGISTRATIONS_MAX = 20;
const REGISTRATION_PAUSE_MS = 250;

/** The fence on one disk. */
export class DiskReservationFence implements OpenedFence {
  readonly scope = "host";
  readonly #disk: ReservedDisk;
  readonly #host: ReservingHost;
  readonly #drainMs: number;

  /** @param drainMs - How long the disk may take for a write that it has accepted. */
  constructor(disk: ReservedDisk, host: ReservingHost, drainMs: number) {
    this.#disk = disk;
    this.#host = host;
    this.#drainMs = drainMs;
  }

  async enrol(signal: AbortSignal): Promise<string> {
    const { key, whileUnwritten, sleep } = this.#host;
    for (let attempt = 1; ; attempt += 1) {
      const state = await this.#read(signal);
      if (await this.#hasKey(state, signal)) break;
      const obstacle = await whileUnwritten(() => this.#register(signal));
      if (obstacle === undefined) break;
      if (attempt === REGISTRATIONS_MAX) throw this.#refusal(state, obstacle);
      await sleep(REGISTRATION_PAUSE_MS, signal);
    }
    await this.#reserved(signal);
    return hexId(key);
  }

  async cut(tag: string, { isTagInUse }: FenceTarget, signal: AbortSignal): Promise<string> {
    const [disk, own] = [this.#disk, this.#host.key];
    const victim = /^[\da-f]{16}$/.test(tag) ? BigInt(`0x${tag}`) : 0n;
    if (!isBootKey(victim)) throw new Error(`"${tag}" is not the key of a boot`);
    if (victim === own || isTagInUse === true) throw new Error(`a running member uses key ${tag}`);
    if (!(await this.#hasKey(await this.#read(signal), signal))) throw this.#keyLost();
    await this.#reserved(signal);
    const aborted = await disk.preempt({ own, victim, action: "preempt-and-abort" }, signal);
    if (aborted === "unsupported") await disk.preempt({ own, victim, action: "preempt" }, signal);
    if ((await this.#readIntact(signal)).keys.includes(victim))
      throw new Error(`${disk.path} still has key ${tag} after its preemption`);
    if (aborted === "done") return `key ${tag} is preempted, and its commands are aborted`;
    // The disk may still be working on a write that it accepted before. The key may return meanwhile, which rule 1 makes harmless.
    await this.#host.sleep(this.#drainMs, signal);
    await this.#readIntact(signal);
    return `key ${tag} is removed, and ${this.#drainMs / 1000} s have passed for its accepted writes`;
  }

  async examine(signal: AbortSignal): Promise<readonly FenceFinding[]> {
    const { path } = this.#disk;
    const { keys, reservation } = await this.#read(signal);
    await this.#host.checkSight();
    const own = keys.includes(this.#host.key) ? "is among them" : "registers when a member starts";
    const findings: FenceFinding[] = [
      {
        text: `${path} has reservations; registered keys: ${new Set(keys).size}; this boot ${own}`,
      },
    ];
    if (reservation === "none" && keys.length > 0)
      findings.push({
        text: `${path} has keys but is not reserved, so a fenced host can write`,
        remedy: "start a member with this fence",
      });
    if ((await this.#disk.isPersistent(signal)) === false)
      findings.push({
        text: `${path} forgets its reservation when the storage restarts, and a fenced host can then write again`,
        remedy: "enable APTPL or PTPL in the storage, or power fenced hosts off before it restarts",
      });
    return findings;
  }

  /** A listed key is not enough: it may belong to a former connection of this host. */
  async #hasKey({ keys }: DiskReservationState, signal: AbortSignal): Promise<boolean> {
    const { key } = this.#host;
    return keys.includes(key) && (await this.#disk.renew(key, signal)) === "done";
  }

  async #register(signal: AbortSignal): Promise<void> {
    const outcome = await this.#disk.register(this.#host.key, signal);
    if (outcome !== "done")
      throw new FenceSetupError({
        problem: `${this.#disk.path} refuses the key of this host (${outcome})`,
        remedy: "check that the disk has persistent reservations, and room for another key",
      });
  }

  /** Takes the reservation if there is none. A conflict is no failure: another host may have been quicker. */
  async #reserved(signal: AbortSignal): Promise<void> {
    const state = await this.#read(signal);
    if (state.reservation !== "none") return this.#checkIntact(state);
    await this.#disk.reserve(this.#host.key, signal);
    await this.#readIntact(signal);
  }

  async #readIntact(signal: AbortSignal): Promise<DiskReservationState> {
    const state = await this.#read(signal);
    this.#checkIntact(state);
    return state;
  }

  #checkIntact({ keys, reservation }: DiskReservationState): void {
    if (!keys.includes(this.#host.key)) throw this.#keyLost();
    if (reservation === "none")
      throw new FenceSetupError({
        problem: `${this.#disk.path} does not keep a reservation for its registered hosts`,
        remedy: "check that the disk has such reservations, and that no other software releases them",
      });
  }

  async #read(signal: AbortSignal): Promise<DiskReservationState> {
    const state = await this.#disk.read(signal);
    const foreign = state.keys.find((key) => !isBootKey(key));
    if (foreign === undefined && state.reservation !== "other") return state;
    const what = foreign === undefined ? "a reservation" : `key ${hexId(foreign)}`;
    throw new FenceSetupError({
      problem: `${this.#disk.path} has ${what} of other software`,
      remedy:
        "check that it is the right disk; if so, stop that software and all members, and clear the reservations",
    });
  }

  #refusal({ reservation }: DiskReservationState, { problem, remedy }: Obstacle): Error {
    if (reservation === "none")
      return new FenceSetupError({
        problem: `this host cannot register at ${this.#disk.path}: ${problem}`,
        remedy,
      });
    return this.#fenced(`it cannot register while ${problem}; ${remedy}, then open the volume again`);
  }

  #keyLost(): Error {
    return this.#fenced(
      "its key was preempted, or the storage has lost it; restart all members of this host together",
    );
  }

  #fenced(reason: string): Error {
    return fencedError({ device: this.#disk.path, offsetBytes: 0n, lengthBytes: 0 }, reason);
  }
}
