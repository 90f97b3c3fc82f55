/*
 * Writes beacons to a device, and reads them.
 */
import { BLOCK_BYTES, type BlockDevice, blockOffset } from "@holdfast/environment";
import { BEACON_SECRET_BYTES, type DeviceBeacon, beaconBlocks, readBeacon, sealBeacon } from "../beacon.ts";
import type { QuorumRegion } from "../region.ts";
import type { QuorumPorts } from "./block-io.ts";

/**
 * Shortest time between two beacons, in milliseconds. When many members reconnect after a fail-over, all that greet in this time share one
 * beacon. With one beacon each, some would be overwritten before they are read.
 */
const BEACON_PAUSE_MS = 20;

/** The ports for writing beacons. Without a clock there is no pause between them. */
type BeaconPorts = Pick<QuorumPorts, "device" | "random"> & Partial<Pick<QuorumPorts, "clock">>;

/** Writes beacons, one at a time. All callers that arrive during a write share the next one. */
export class Beacons {
  readonly #region: QuorumRegion;
  readonly #ports: BeaconPorts;
  /** When the next one may be written. */
  #notBeforeMs = Number.NEGATIVE_INFINITY;
  /** Settles when nothing is being written. */
  #writing: Promise<unknown> = Promise.resolve();
  #lastId: bigint | undefined;
  /** The next beacon, whose write has not begun. */
  #next: Promise<DeviceBeacon> | undefined;

  constructor(region: QuorumRegion, ports: BeaconPorts) {
    this.#region = region;
    this.#ports = ports;
  }

  /**
   * Resolves when the device holds a beacon whose write began after this call. No earlier copy of the device can have it.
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
      // The callers of this beacon get the error. The next beacon is still tried.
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

  /** Ids are consecutive, so a beacon's blocks are reused only after all others. That takes longer than a greeting may. */
  #nextId(): bigint {
    this.#lastId =
      this.#lastId === undefined ? this.#ports.random.u64() : BigInt.asUintN(64, this.#lastId + 1n);
    return this.#lastId;
  }

  async #write(): Promise<DeviceBeacon> {
    const { device, random } = this.#ports;
    const beacon = { id: this.#nextId(), secret: random.bytes(BEACON_SECRET_BYTES) };
    const writes = beaconBlocks(this.#region, beacon.id).map((block) =>
      device.write(blockOffset(block), sealBeacon(this.#region, block, beacon), {
        isDurable: false,
        isExpendable: true,
      }),
    );
    await oneSuffices(writes);
    return beacon;
  }
}

/**
 * Reads the secret of a beacon. Undefined if this device does not have the beacon, or it has been overwritten.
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
