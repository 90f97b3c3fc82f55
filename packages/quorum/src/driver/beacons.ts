/*
 * Leaves beacons on a device, and looks for them.
 */
import { BLOCK_BYTES, type BlockDevice, blockOffset } from "@holdfast/environment";
import { BEACON_SECRET_BYTES, type DeviceBeacon, beaconBlocks, readBeacon, sealBeacon } from "../beacon.ts";
import type { QuorumRegion } from "../region.ts";
import type { QuorumPorts } from "./block-io.ts";

/**
 * Least time between two beacons, in milliseconds. When a crowd comes back after a fail-over, one beacon serves all who greeted
 * meanwhile; with one for each, some would be overwritten by the next ones before they are read.
 */
const BEACON_PAUSE_MS = 20;

/** What leaving beacons takes. Without a clock there is no pause between them. */
type BeaconPorts = Pick<QuorumPorts, "device" | "random"> & Partial<Pick<QuorumPorts, "clock">>;

/** Leaves beacons: one write at a time, for all who ask while the one before it is under way. */
export class Beacons {
  readonly #region: QuorumRegion;
  readonly #ports: BeaconPorts;
  /** When the next one may be written. */
  #notBeforeMs = Number.NEGATIVE_INFINITY;
  /** Settles when nothing is being written. */
  #writing: Promise<unknown> = Promise.resolve();
  #lastId: bigint | undefined;
  /** The one that has not begun to be written. */
  #next: Promise<DeviceBeacon> | undefined;

  constructor(region: QuorumRegion, ports: BeaconPorts) {
    this.#region = region;
    this.#ports = ports;
  }

  /**
   * Resolves when a beacon stands on the device whose writing began after the call: no copy that was made before has it.
   *
   * @throws {@link DeviceError} when it cannot be written.
   */
  leave(): Promise<DeviceBeacon> {
    this.#next ??= this.#writeNext();
    return this.#next;
  }

  async #writeNext(): Promise<DeviceBeacon> {
    await this.#writing;
    await this.#pause();
    this.#next = undefined;
    const written = this.#write();
    this.#writing = written.catch(() => {
      // The caller of this beacon gets the error; the next one is tried all the same.
    });
    return written;
  }

  async #pause(): Promise<void> {
    const { clock } = this.#ports;
    if (clock === undefined) return;
    const notBeforeMs = this.#notBeforeMs;
    if (clock.now() < notBeforeMs) await new Promise<void>((resolve) => clock.at(notBeforeMs, resolve));
    this.#notBeforeMs = clock.now() + BEACON_PAUSE_MS;
  }

  /** Ids follow each other, so a beacon stays until all other places were used: longer than a greeting may take. */
  #nextId(): bigint {
    this.#lastId =
      this.#lastId === undefined ? this.#ports.random.u64() : BigInt.asUintN(64, this.#lastId + 1n);
    return this.#lastId;
  }

  async #write(): Promise<DeviceBeacon> {
    const { device, random } = this.#ports;
    const beacon = { id: this.#nextId(), secret: random.bytes(BEACON_SECRET_BYTES) };
    const writes = beaconBlocks(this.#region, beacon.id).map((block) =>
      device.write(blockOffset(block), sealBeacon(this.#region, block, beacon), { isDurable: false }),
    );
    await oneSuffices(writes);
    return beacon;
  }
}

/**
 * The secret of a beacon, read now; undefined: this device has none such, or it was overwritten meanwhile.
 *
 * @throws {@link DeviceError} when the device cannot be read.
 */
export async function findBeacon(
  region: QuorumRegion,
  device: BlockDevice,
  id: bigint,
): Promise<Uint8Array | undefined> {
  const reads = beaconBlocks(region, id).map(async (address) => {
    const block = new Uint8Array(BLOCK_BYTES);
    await device.read(blockOffset(address), block);
    return readBeacon(region, { id, address }, block);
  });
  return (await oneSuffices(reads)).find((secret) => secret !== undefined);
}

/** Waits for both requests; one of them may fail, as at a bad sector. */
async function oneSuffices<T>(requests: readonly Promise<T>[]): Promise<readonly T[]> {
  const results = await Promise.allSettled(requests);
  const done = results.flatMap((result) => (result.status === "fulfilled" ? [result.value] : []));
  const failed = results.find((result) => result.status === "rejected");
  if (done.length === 0 && failed !== undefined) throw failed.reason;
  return done;
}
