/*
 * One opening of a volume: a member or a reader, with the device that it owns. `open`, `openVolume` and the commands stand on this port.
 * It does not check calls for the mistakes of programs.
 */
import type { OpenedBlockDevice } from "@holdfast/block-device";
import type { CheckOptions, CheckReport } from "@holdfast/check";
import { optionsOf, signalOf, type SignalOptions } from "@holdfast/environment/internal";
import { type DatasetPort, isCollection, MAIN_DATASET_NAME } from "@holdfast/item-store/internal";
import { MemberItems } from "@holdfast/datasets/internal";
import type { Lock, LockOptions } from "@holdfast/lock-client";
import { type CloseOptions, Member, type MemberCalls, ReadOnlyError } from "@holdfast/member/internal";
import { Monitor, type Overview } from "@holdfast/monitoring";
import { ClosedError } from "@holdfast/volume";
import { checkedBackup, type VolumeBackupOptions } from "./checked-backup.ts";
import { checkOpenDevice } from "./checking/check-volume.ts";
import { GROW_OPTIONS, type GrowOptions, type GrowReport } from "./growing/grow-options.ts";
import type { RepairOptions, RepairReport } from "./repairing/repair-types.ts";
import { repairVolume } from "./repairing/repair-volume.ts";
import { growDevice } from "./growing/grow-device.ts";

/** The steps of closing that depend on how the volume was opened. */
export interface Leaving {
  readonly stopTelemetry?: (() => void) | undefined;
  /** Ends the membership. By default the member is just closed. */
  readonly leave?: (options: CloseOptions) => Promise<void>;
}

/** An open volume. `Volume` documents the calls. */
export class VolumePort implements AsyncDisposable {
  readonly member: MemberCalls;
  readonly device: OpenedBlockDevice;
  readonly #leaving: Leaving;
  /**
   * True once "main" is known not to be a collection, which release 0.4.0 could make it by a receive. A plain "main"
   * stays plain, so it is not looked up again.
   */
  #isMainPlain = false;
  #monitor: Monitor | undefined;
  #closing: Promise<void> | undefined;

  constructor(member: MemberCalls, device: OpenedBlockDevice, leaving: Leaving = {}) {
    this.member = member;
    this.device = device;
    this.#leaving = leaving;
  }

  get sizeBytes(): number {
    return this.member instanceof Member ? this.member.sizeBytes : Number(this.device.sizeBytes);
  }

  get isReadOnly(): boolean {
    return !(this.member instanceof Member);
  }

  get hasEnded(): boolean {
    return this.member.ending.aborted;
  }

  /** Returns the member, for calls that need a membership. @throws {@link ReadOnlyError} */
  joined(): Member {
    if (this.member instanceof Member) return this.member;
    throw new ReadOnlyError();
  }

  /** The port of an existing dataset. */
  async dataset(name: string = MAIN_DATASET_NAME, options?: SignalOptions): Promise<DatasetPort> {
    const found = await this.member.catalog.port(name, options);
    if (name !== MAIN_DATASET_NAME) return found;
    this.#isMainPlain ||= !isCollection(await new MemberItems(found).info(options?.signal));
    return this.#isMainPlain ? found : found.beside({ id: found.id, name, kind: "collection" });
  }

  async lock(name: string, options?: LockOptions): Promise<Lock> {
    const { meter } = this.joined().monitoring;
    return await meter.time("lock", meter.begin(), this.member.namedLocks.lock(name, options));
  }

  backup(options?: VolumeBackupOptions): AsyncGenerator<Uint8Array, void, void> {
    const member: MemberCalls & Partial<Pick<Member, "backup">> = this.member;
    return checkedBackup(
      { member, url: this.device.url, backup: (own) => member.backup?.(own) ?? this.joined().backup(own) },
      options,
    );
  }

  async overview(options?: SignalOptions): Promise<Overview> {
    const signal = signalOf(options);
    this.#monitor ??= new Monitor(this.joined(), this.device.url);
    return await this.#monitor.overview(signal);
  }

  async check(options?: CheckOptions): Promise<CheckReport> {
    if (this.#closing !== undefined) throw new ClosedError();
    const report = await checkOpenDevice(this.device, options);
    const blocks = report.findings.flatMap(({ part, block = [] }) => (part === "segment" ? block : []));
    // Damaged segments are reported to the server. A failure to do so is ignored, because the check's report is valid
    // anyway.
    if (blocks.length > 0 && this.member instanceof Member)
      await Promise.allSettled([this.member.damage.reportAt(blocks)]);
    return report;
  }

  async repair(options?: RepairOptions): Promise<RepairReport> {
    if (this.#closing !== undefined) throw new ClosedError();
    return await repairVolume(
      { member: this.joined(), check: (own) => checkOpenDevice(this.device, own) },
      options,
    );
  }

  async grow(options?: GrowOptions): Promise<GrowReport> {
    if (this.#closing !== undefined) throw new ClosedError();
    const member = this.joined();
    const own = optionsOf(options, GROW_OPTIONS);
    const { url, identity } = this.device;
    return await growDevice(
      {
        url,
        identity,
        commit: (blockCount) => member.grow(blockCount, { signal: own.signal }),
        onAppended: (sizeBytes) => member.monitoring.noteGrowth(sizeBytes),
      },
      own,
    );
  }

  close(options: CloseOptions = {}): Promise<void> {
    return (this.#closing ??= this.#close(options));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(options: CloseOptions): Promise<void> {
    const { leave, stopTelemetry } = this.#leaving;
    try {
      await (leave?.(options) ?? this.member.close(options));
    } finally {
      stopTelemetry?.();
      await this.device.close();
    }
  }
}
