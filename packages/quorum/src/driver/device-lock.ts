/*
 * A lock on a device, for formatting or renewing it: one process at a time holds it.
 *
 * It uses three of the voters' heartbeat blocks (hints), where a late write does no harm. Two blocks form a splitter, as
 * in an election, so at most one process gets the lock. The holder then increments a counter in the third block. If the
 * blocks stay unchanged for a while, nobody has won or the holder has died, and the others try again.
 */
import {
  BLOCK_BYTES,
  type BlockDevice,
  blockOffset,
  type Clock,
  type Random,
  sleep,
} from "@holdfast/environment";
import { deviceWith, hasCode, signalWithin } from "@holdfast/environment/stable";
import { BlockHeader, BlockType, sealBlock } from "@holdfast/wire-format";
import { ELECTION_HEADER_BLOCKS } from "../election-header.ts";
import type { FormattedBlock } from "../format.ts";
import { writeBlocks } from "./write-blocks.ts";

/** The ports of a process that waits for others. */
export interface WaitPorts {
  readonly device: BlockDevice;
  /** Without a clock, a wait is a loop of device reads. */
  readonly clock?: Clock | undefined;
}

/** Work that only one of several processes must do. */
export interface SoleWork {
  /** Resolves with false if another process has already done the work. */
  isNeeded(): Promise<boolean>;
  /** Does the work. It must use the given device, whose calls fail once another process has taken the lock over. */
  run(device: BlockDevice, id: bigint): Promise<void>;
}

const X = BigInt(ELECTION_HEADER_BLOCKS);
const Y = X + 1n;
const PROGRESS = X + 2n;

/** The interval at which the device is polled, in milliseconds. */
const POLL_MS = 100;

/**
 * The lock on the device counts as abandoned after this many polls without a change. Polls are counted instead of time,
 * so that a pause of the waiting process does not expire the lock.
 */
const POLLS_MAX = 50;

/**
 * The holder of the lock on the device increments its progress counter each time that it has read or written this many
 * bytes.
 */
const STEP_BYTES = 256 * BLOCK_BYTES;

/** Limit of the reads in one pause without a clock. Reads of a device in memory let no timer run, so the pause would never end. */
const PAUSE_READS_MAX = 10_000;

/**
 * Makes sure that only one of several processes does a piece of work on the device, under a lock. Resolves with true if
 * this process has done the work, and with false if another one has.
 */
export async function workAlone(
  ports: WaitPorts & { readonly random: Pick<Random, "u64"> },
  work: SoleWork,
): Promise<boolean> {
  const lock = new DeviceLock(ports.device);
  while (await work.isNeeded()) {
    if (await lock.take(ports.random.u64())) {
      // Whether the work is needed is checked again, because the lock may be free only because another process has just
      // finished it.
      if (!(await work.isNeeded())) return false;
      if (await lock.use(work)) return true;
    }
    await pause(ports);
  }
  return false;
}

/** Waits for one polling interval. */
export async function pause({ device, clock }: WaitPorts): Promise<void> {
  if (clock !== undefined) return await sleep(clock, POLL_MS);
  // Without a clock, the pause reads the device until a time-out signal fires. The signal's timer does not keep the
  // process alive, but the pending reads do.
  const [over, block] = [signalWithin(POLL_MS), new Uint8Array(BLOCK_BYTES)];
  for (let count = 0; count < PAUSE_READS_MAX && !over.aborted; count += 1) await device.read(0n, block);
}

/** The fields of a block's header that the lock on the device uses: who wrote the block, and a counter. */
type Mark = Pick<BlockHeader, "writer" | "seq">;

/** The attempts of one process to get the lock. */
class DeviceLock {
  readonly #device: BlockDevice;
  #id = 0n;
  #stepsCount = 0n;
  #seen = "";
  #unchangedCount = 0;
  /**
   * The error that interrupts the work under the device's lock when another process has taken the lock over. It is
   * caught in `use`, and reaches no caller.
   */
  readonly #loss: Error = new Error("another process has taken over");

  constructor(device: BlockDevice) {
    this.#device = device;
  }

  /** Makes one attempt to get the lock on the device, under a new random id. True if it has succeeded. */
  async take(id: bigint): Promise<boolean> {
    const [holder, progress] = await Promise.all([this.#readMark(Y), this.#readMark(PROGRESS)]);
    const seen = `${holder?.writer} ${progress?.writer} ${progress?.seq}`;
    this.#unchangedCount = seen === this.#seen ? this.#unchangedCount + 1 : 0;
    this.#seen = seen;
    if (holder !== undefined && this.#unchangedCount < POLLS_MAX) return false;
    this.#id = id;
    await this.#write(X);
    if ((await this.#readMark(Y))?.writer !== holder?.writer) return false;
    await this.#write(Y);
    if ((await this.#read(X))?.writer !== id) return false;
    await this.#write(PROGRESS);
    return true;
  }

  /**
   * Runs the work while this process holds the lock on the device. The work's writes to the lock's own blocks come
   * last, and so release the lock. False if another process has taken the lock over.
   */
  async use(work: SoleWork): Promise<boolean> {
    const [device, last]: [BlockDevice, FormattedBlock[]] = [this.#device, []];
    let [movedBytes, kept] = [0, Promise.resolve()];
    const step = (sizeBytes: number): Promise<void> => {
      movedBytes += sizeBytes;
      if (movedBytes >= STEP_BYTES) [movedBytes, kept] = [0, kept.then(() => this.#verifyAndShowProgress())];
      return kept;
    };
    const locked = deviceWith(device, {
      read: (offsetBytes, into) => step(into.length).then(() => device.read(offsetBytes, into)),
      async write(offsetBytes, block, options) {
        const address = offsetBytes / BigInt(BLOCK_BYTES);
        if (address >= X && address <= PROGRESS) return void last.push({ address, block });
        await step(block.length);
        await device.write(offsetBytes, block, options);
      },
      // Each flush verifies that this process still holds the lock on the device. The header that marks the work as
      // done is written after a flush, and only the holder may write it.
      flush: () => step(STEP_BYTES),
    });
    try {
      await work.run(locked, this.#id);
    } catch (error) {
      if (error === this.#loss) return false;
      throw error;
    }
    await writeBlocks(last, device);
    return true;
  }

  /**
   * Verifies that this process still holds the lock on the device, and increments the counter that shows waiting
   * processes its progress. It flushes each time, because one long flush at the end would make the holder look dead.
   */
  async #verifyAndShowProgress(): Promise<void> {
    await this.#device.flush();
    if ((await this.#read(PROGRESS))?.writer !== this.#id) throw this.#loss;
    await this.#write(PROGRESS);
  }

  /**
   * Reads who last wrote one of the lock's blocks. A bad sector counts as written by a dead process, so it is
   * overwritten in the end.
   */
  #readMark(address: bigint): Promise<Mark | undefined> {
    return this.#read(address).catch((error: unknown) => {
      if (!hasCode(error, "ERR_HOLDFAST_DEVICE_READ")) throw error;
      return { writer: -1n, seq: 0n };
    });
  }

  /**
   * Reads who last wrote one of the lock's blocks. The checksum is ignored, because a block that is just being
   * overwritten must not count as empty.
   */
  async #read(address: bigint): Promise<Mark | undefined> {
    const block = new Uint8Array(BLOCK_BYTES);
    await this.#device.read(blockOffset(address), block);
    const header = BlockHeader.decode(block.subarray(0, BlockHeader.sizeBytes));
    return header.type === BlockType.splitterY && header.address === address ? header : undefined;
  }

  #write(address: bigint): Promise<void> {
    const [writer, seq] = [this.#id, (this.#stepsCount += 1n)];
    const identity = { fsid: 0n, address, term: 0n, writer, seq, type: BlockType.splitterY };
    return this.#device.write(blockOffset(address), sealBlock(identity, new Uint8Array(0)), {
      isDurable: false,
    });
  }
}
