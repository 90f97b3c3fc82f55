/*
 * Ensures that one process at a time renews the terms. No term is left for an election, so the process takes a ticket.
 *
 * The tickets lie between the super block and the hints, and every renewal reuses them. A ticket is won like a term: write X, read Y, write
 * Y, read X. At most one process finds its own X, and signs the ticket before it does anything else.
 *
 * A process skips to the next ticket if the signer is proven dead or has given the ticket back, or if the ticket stays unsigned for long. A
 * process that skips writes the next X and then reads the signatures again. A process that signs reads the next X afterwards. So one of the
 * two sees the other and gives up, however long either was paused.
 *
 * A ticket with an unreadable block counts as used up. If that block is the signature, the ticket's bidder counts as its signer.
 *
 * A process that fails after signing withdraws its signature. If the device refuses that write, the process remembers the withdrawal in
 * memory.
 */
import {
  BLOCK_BYTES,
  type BlockDevice,
  blockOffset,
  type Clock,
  DeviceError,
  sleep,
} from "@holdfast/environment";
import {
  BlockError,
  BlockType,
  flag,
  openBlock,
  sealBlock,
  type StructCodec,
  struct,
} from "@holdfast/wire-format/internal";
import { HINTS_BLOCK, SUPER_BLOCK } from "./layout.ts";
import { type MemberProcess, ProcessRecord } from "./process-record.ts";

/** The payload of a ticket's block. The block's header has the writer, and the generation as its `seq`. */
export interface RenewalTicketMark {
  /** True if the signer has stopped renewing. */
  readonly isOver: boolean;
  readonly process: ProcessRecord;
}

/** Layout of a block of a ticket. */
export const RenewalTicketMark: StructCodec<RenewalTicketMark> = struct("TicketMark", {
  isOver: flag,
  process: ProcessRecord,
});

/** X, Y and the signature. */
const BLOCKS_PER_TICKET = 3n;

/** Reads of a block before it counts as damaged or unreadable. */
const READ_ATTEMPTS_MAX = 4;

const FIRST_BLOCK = SUPER_BLOCK + 1n;

/** As many as fit. Each that is used up was held by a process that died in the middle of a renewal, or cannot be read. */
const TICKETS_COUNT: number = Number((HINTS_BLOCK - FIRST_BLOCK) / BLOCKS_PER_TICKET);

/** Time within which the winner of a ticket signs it, unless it is paused. */
const SIGNING_MS = 1000;

/** A volume has fifteen tickets, so this is more than all that one process can have left on many volumes. */
const LEFT_SIGNED_MAX = 1024;

/** Finished attempts of this process whose signatures could not be withdrawn because the device failed. */
const leftSigned: Set<bigint> = new Set();

/** Options of {@link takeRenewalTicket}. */
export interface RenewalTicketOptions {
  readonly device: BlockDevice;
  readonly clock: Clock;
  readonly fsid: bigint;
  /** The generation that the renewal begins. */
  readonly generation: number;
  /** Random, new for each attempt. */
  readonly rid: bigint;
  readonly process: ProcessRecord;
  /** True if any evidence confirms that the process can never write again. */
  readonly isGone: (member: MemberProcess) => Promise<boolean>;
}

/** The result of {@link takeRenewalTicket}. */
export type RenewalTicketOutcome =
  /** No other process renews until the ticket is given back or this process dies. `giveBack` tolerates device errors. */
  | { readonly type: "taken"; readonly giveBack: () => Promise<void> }
  /** Another process may be renewing. */
  | { readonly type: "busy"; readonly holder: MemberProcess }
  /** All were used up by processes that died, or cannot be read. */
  | { readonly type: "none" };

type Mark = RenewalTicketMark & MemberProcess;

type Part = "x" | "y" | "signature";

/** The marks in one ticket's blocks; undefined where a block has none of this generation. */
interface RenewalTicket extends Readonly<Record<Part, Mark | undefined>> {
  /** False if one of its blocks cannot be read. */
  readonly isReadable: boolean;
}

/** Takes the right to renew. @throws {@link DeviceError} */
export function takeRenewalTicket(options: RenewalTicketOptions): Promise<RenewalTicketOutcome> {
  return new RenewalTickets(options).take();
}

class RenewalTickets {
  readonly #options: RenewalTicketOptions;

  constructor(options: RenewalTicketOptions) {
    this.#options = options;
  }

  async take(): Promise<RenewalTicketOutcome> {
    const { clock } = this.#options;
    for (let index = 0; index < TICKETS_COUNT; index += 1) {
      let ticket = await this.#read(index);
      if (isUntouched(ticket)) {
        if (await this.#bid(index)) return await this.#confirm(index);
        ticket = await this.#read(index);
      }
      if (ticket.signature === undefined) {
        await sleep(clock, SIGNING_MS);
        ticket = await this.#read(index);
      }
      if (ticket.signature !== undefined && (await this.#isHeld(ticket.signature)))
        return { type: "busy", holder: ticket.signature };
    }
    return { type: "none" };
  }

  async #bid(index: number): Promise<boolean> {
    await this.#write(index, "x");
    const { y, isReadable } = await this.#read(index);
    if (y !== undefined || !isReadable) return false;
    await this.#write(index, "y");
    const after = await this.#read(index);
    return after.isReadable && after.x?.rid === this.#options.rid;
  }

  /** Signs the ticket, and withdraws the signature if another process may be renewing. */
  async #confirm(index: number): Promise<RenewalTicketOutcome> {
    const giveBack = (): Promise<void> => this.#giveBack(index);
    let holder: Mark | undefined;
    try {
      await this.#write(index, "signature");
      holder = await this.#otherThan(index);
    } catch (error) {
      await giveBack();
      throw error;
    }
    if (holder === undefined) return { type: "taken", giveBack };
    await giveBack();
    return { type: "busy", holder };
  }

  async #giveBack(index: number): Promise<void> {
    try {
      await this.#write(index, "signature", true);
    } catch (error) {
      if (!(error instanceof DeviceError)) throw error;
      const [oldest] = leftSigned;
      if (oldest !== undefined && leftSigned.size >= LEFT_SIGNED_MAX) leftSigned.delete(oldest);
      leftSigned.add(this.#options.rid);
    }
  }

  /** Finds a process that has skipped this ticket, or has signed an earlier one. */
  async #otherThan(index: number): Promise<Mark | undefined> {
    for (let other = 0; other < TICKETS_COUNT; other += 1) {
      if (other === index) continue;
      const { x, signature } = await this.#read(other);
      const mark = other < index ? signature : (signature ?? x);
      if (mark !== undefined && (await this.#isHeld(mark))) return mark;
    }
    return undefined;
  }

  async #isHeld({ isOver, rid, process }: Mark): Promise<boolean> {
    if (isOver || rid === this.#options.rid || leftSigned.has(rid)) return false;
    return !(await this.#options.isGone({ rid, process }));
  }

  /** Retries damaged and unreadable blocks: a concurrent write can make a block look torn. */
  async #read(index: number): Promise<RenewalTicket> {
    const { clock } = this.#options;
    for (let attempt = 1; ; attempt += 1) {
      const { ticket, isDamaged } = await this.#readOnce(index);
      const isSound = ticket.isReadable && !isDamaged;
      if (isSound || attempt === READ_ATTEMPTS_MAX) return ticket;
      await sleep(clock, attempt);
    }
  }

  async #readOnce(index: number): Promise<{ readonly ticket: RenewalTicket; readonly isDamaged: boolean }> {
    const first = blockOf(index, "x");
    const blocks = await this.#blocksFrom(first);
    const marks = blocks.map((block, offset) =>
      block === undefined ? undefined : this.#open(first + BigInt(offset), block),
    );
    const [x, y, signature] = marks.map((mark) => (mark === "damaged" ? undefined : mark));
    const signer = blocks[2] === undefined ? x : signature;
    const isReadable = !blocks.includes(undefined);
    return { ticket: { x, y, signature: signer, isReadable }, isDamaged: marks.includes("damaged") };
  }

  /**
   * The blocks of a ticket, undefined where one cannot be read.
   *
   * @throws {@link DeviceError} when it is the device that is away: that says nothing of a ticket.
   */
  async #blocksFrom(first: bigint): Promise<readonly (Uint8Array | undefined)[]> {
    const { device } = this.#options;
    const bytes = new Uint8Array(Number(BLOCKS_PER_TICKET) * BLOCK_BYTES);
    const blocks = [0, 1, 2].map((offset) =>
      bytes.subarray(offset * BLOCK_BYTES, (offset + 1) * BLOCK_BYTES),
    );
    if (await this.#isRead(first, bytes)) return blocks;
    const found: (Uint8Array | undefined)[] = [];
    for (const [offset, block] of blocks.entries())
      found.push((await this.#isRead(first + BigInt(offset), block)) ? block : undefined);
    if (found.includes(undefined))
      await device.read(device.sizeBytes - BigInt(BLOCK_BYTES), new Uint8Array(BLOCK_BYTES));
    return found;
  }

  async #isRead(block: bigint, into: Uint8Array): Promise<boolean> {
    try {
      await this.#options.device.read(blockOffset(block), into);
      return true;
    } catch (error) {
      if (error instanceof DeviceError && error.code === "ERR_HOLDFAST_DEVICE_READ") return false;
      throw error;
    }
  }

  #open(address: bigint, block: Uint8Array): Mark | "damaged" | undefined {
    const { fsid, generation } = this.#options;
    try {
      const { header, payload } = openBlock(block, { fsid, address, types: [BlockType.ticket] });
      if (header.seq !== BigInt(generation)) return undefined;
      return { ...RenewalTicketMark.decode(payload), rid: header.writer };
    } catch (error) {
      // Before the first renewal the blocks hold foreign data. A block that stays torn was written by a process that lost power.
      if (error instanceof BlockError)
        return error.code === "ERR_HOLDFAST_BLOCK_CHECKSUM" ? "damaged" : undefined;
      throw error;
    }
  }

  async #write(index: number, part: Part, isOver = false): Promise<void> {
    const { device, fsid, generation, rid, process } = this.#options;
    const address = blockOf(index, part);
    const block = sealBlock(
      { fsid, address, term: 0n, writer: rid, seq: BigInt(generation), type: BlockType.ticket },
      RenewalTicketMark.encode({ isOver, process }),
    );
    await device.write(blockOffset(address), block, { isDurable: true });
  }
}

function isUntouched({ x, y, signature, isReadable }: RenewalTicket): boolean {
  return isReadable && x === undefined && y === undefined && signature === undefined;
}

function blockOf(index: number, part: Part): bigint {
  return FIRST_BLOCK + BigInt(index) * BLOCKS_PER_TICKET + BigInt(["x", "y", "signature"].indexOf(part));
}
