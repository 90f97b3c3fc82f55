/*
 * This thread's part in the continuous backup of a database. The backup belongs to the database: once a program has turned it on, each
 * thread that may write takes its turn as the sender. One without the option is a *substitute*.
 */
import type { ContinuousBackup, Outdated } from "@holdfast/backup";
import { defer, type Logger, Mutex } from "@holdfast/environment/internal";
import { BackupError } from "@holdfast/member";
import {
  backupLocationOf,
  backupPlaceOf,
  isSharedDisk,
  type LastingVolume,
  type VolumePort,
} from "@holdfast/volume-node";
import { type BackupHome, type BackupNotice, ClosedError } from "@holdfast/volume/internal";
import type { FoundVolume } from "../opening/location.ts";
import { BackupOption } from "./backup-option.ts";
import type { Tenure } from "./tenure.ts";

/** The volume whose backup it is. */
export interface BackupSite {
  readonly found: FoundVolume;
  readonly lasting: LastingVolume;
  readonly tenure: Tenure;
  readonly log: Logger;
}

/** The sender of one thread, and what decides whether it has one. */
export class DatabaseBackup {
  readonly #site: BackupSite;
  readonly #starting: Mutex = new Mutex();
  readonly #subscribed: WeakSet<VolumePort> = new WeakSet();
  #sender: ContinuousBackup | undefined;
  /** It is "opening" until the first handle has shown its options, and "apart" after `restoreOnly`, which writes to no address. */
  #role: "opening" | "option" | "substitute" | "apart" = "opening";
  #notice: BackupNotice = {};
  /** The address that this substitute sends to, or has failed to open. */
  #inherited: string | undefined;

  constructor(site: BackupSite) {
    this.#site = site;
  }

  /** Undefined unless a write must wait until the database knows that it still owns the address of its backup. */
  readonly whenCertain = (): Promise<void> | undefined => this.#sender?.whenCertain();

  /** Learns the state of the backup from a member's server, now and at each change. A volume that is only read has no server. */
  async subscribe(volume: VolumePort, signal: AbortSignal | undefined): Promise<void> {
    if (volume.isReadOnly || this.#site.found.free !== undefined || this.#subscribed.has(volume)) return;
    let isTold = false;
    await volume.joined().subscribeToBackup((notice) => ((isTold = true), this.#obey(notice)), signal);
    this.#subscribed.add(volume);
    // The server sends no empty notice to a new member.
    if (!isTold) await this.#obey({});
  }

  /**
   * Called for each handle that may write. It gets the address, and lets this and each later membership send. The first option counts.
   *
   * @throws TypeError for a second address.
   */
  open(option: BackupOption | undefined, signal: AbortSignal | undefined): Promise<Outdated | undefined> {
    return this.#starting.run(async () => {
      const { lasting, found } = this.#site;
      await lasting.repeat((volume) => this.subscribe(volume, signal), signal);
      const wanted = option?.backupOf(found.url, "option");
      if (wanted !== undefined) return await this.#turnOn(wanted, signal);
      if (this.#role === "opening") this.#role = option === undefined ? "substitute" : "apart";
      await this.#inherit(signal);
      return undefined;
    });
  }

  /** A new membership offers itself as the sender. That fails only if it has already ended, so the error is ignored. */
  joined(volume: VolumePort): void {
    void Promise.allSettled([this.#sender?.start(volume)]);
  }

  /** See `ContinuousBackup.sendRest`. */
  async sendRest(member: "stays" | "leaves", signal: AbortSignal | undefined): Promise<void> {
    await this.#sender?.sendRest(member, signal, this.#site.tenure.signal.aborted);
    if (member === "leaves") this.#sender?.stop();
  }

  close(): void {
    this.#sender?.stop();
    this.#sender?.bucket.close();
    this.#sender = undefined;
  }

  #obey(notice: BackupNotice): Promise<void> {
    this.#notice = notice;
    if (this.#role === "substitute" && notice.home?.address !== this.#inherited)
      this.#starting
        .run(() => this.#inherit(undefined))
        .catch((error: unknown) => error instanceof ClosedError || this.#warn(error));
    return this.#site.tenure.obey(notice.stop);
  }

  async #turnOn(wanted: ContinuousBackup, signal: AbortSignal | undefined): Promise<Outdated | undefined> {
    const { address } = this.#sender?.bucket ?? {};
    if (this.#role === "option") {
      if (address === wanted.bucket.address) return undefined;
      throw new TypeError(
        `this process already backs the database up to ${address}: a database has one address`,
      );
    }
    // A substitute at the same address goes on until the option has replaced it, so that a refusal leaves it sending.
    if (address !== wanted.bucket.address) await this.#withdraw(signal);
    const outdated = await this.#begin(wanted, signal);
    if (outdated === undefined) this.#role = "option";
    return outdated;
  }

  async #inherit(signal: AbortSignal | undefined): Promise<void> {
    const home = this.#role === "substitute" ? await this.#ownHome() : undefined;
    if (this.#role !== "substitute" || home?.address === this.#inherited) return;
    await this.#withdraw(signal);
    if (home?.address === undefined) return;
    const { address, everyMs } = home;
    const { found, log } = this.#site;
    try {
      const option = await BackupOption.load({ address, everyMs }, found.folder ?? found.url, log);
      await this.#begin(option.backupOf(found.url, "substitute") as ContinuousBackup, signal);
    } catch (error) {
      if (!(error instanceof BackupError)) throw error;
      this.#warn(error);
    }
    this.#inherited = address;
  }

  /** Undefined for a copy of the file, which contacts nothing without the option. */
  async #ownHome(): Promise<BackupHome | undefined> {
    const [{ home, isAttended }, { url }] = [this.#notice, this.#site.found];
    if (home?.address === undefined) return undefined;
    const isOwn =
      isAttended === true ||
      home.places.includes(backupPlaceOf(backupLocationOf(url))) ||
      (await isSharedDisk(url));
    return isOwn ? home : undefined;
  }

  async #begin(wanted: ContinuousBackup, signal: AbortSignal | undefined): Promise<Outdated | undefined> {
    const { lasting, found } = this.#site;
    using _ = defer(() => this.#sender === wanted || wanted.stop());
    const outdated = await lasting.repeat((volume) => wanted.begin(volume, signal, found.isNew), signal);
    if (outdated !== undefined) return outdated;
    if (this.#sender !== undefined) wanted.stop();
    this.close();
    this.#sender = wanted;
    await lasting.repeat((volume) => wanted.start(volume), signal);
    return undefined;
  }

  async #withdraw(signal: AbortSignal | undefined): Promise<void> {
    this.#inherited = undefined;
    if (this.#sender === undefined) return;
    this.close();
    const withdraw = async (volume: VolumePort): Promise<unknown> =>
      await (await volume.joined().backupParts()).continuous.withdraw(signal);
    await this.#site.lasting.repeat(withdraw, signal);
  }

  #warn(err: unknown): void {
    this.#site.log.warn(
      { event: "backup.not-inherited", err },
      'the database has a continuous backup, which this process cannot send; "holdfast backup" with --forget ends it',
    );
  }
}
