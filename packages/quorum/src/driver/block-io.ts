/*
 * Performs the reads and writes that the machines of `@holdfast/quorum` request.
 *
 * Every write is durable before it is reported. A range that cannot be read is read again block by block, so that one
 * bad sector does not hide its neighbours.
 */
import {
  BLOCK_BYTES,
  type BlockDevice,
  type Clock,
  DeviceError,
  type Logger,
  type Random,
  blockOffset,
  invariant,
  sleep,
} from "@holdfast/environment";
import { doublingPause } from "@holdfast/environment/stable";
import type { BlockRange, BlocksRead, IoEffect, IoEvent, ReadBlocks, WriteBlock } from "../block-reading.ts";
import type { Check, CheckOutcome } from "../check.ts";
import type { QuorumRegion } from "../region.ts";
import { ReadMemory } from "./read-memory.ts";

/** The ports that elections and commits need. */
export interface QuorumPorts {
  readonly device: BlockDevice;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

/** The ports that reading and writing need. */
export type IoPorts = Pick<QuorumPorts, "device" | "clock">;

/** The ports that reading alone needs. */
export interface ReadPorts {
  readonly device: Pick<BlockDevice, "read">;
  readonly clock: Clock;
}

/** Reads all requested ranges at once, by default into new memory. A repeated attempt waits a little first. */
export async function performRead(
  effect: ReadBlocks,
  ports: ReadPorts,
  memory?: ReadMemory,
): Promise<BlocksRead> {
  if (effect.attempt > 1) await sleep(ports.clock, doublingPause(effect.attempt - 1, 1, Infinity));
  const ranges = await Promise.all(effect.ranges.map((range) => readRange(range, ports.device, memory)));
  const blocks: (Uint8Array | undefined)[] = [];
  for (const range of ranges) for (const block of range) blocks.push(block);
  return { type: "blocks-read", id: effect.id, blocks };
}

/** Writes one block durably. A device error is returned as an event, and the machine decides what it means. */
export async function performWrite(effect: WriteBlock, ports: IoPorts): Promise<IoEvent> {
  try {
    await ports.device.write(blockOffset(effect.address), effect.block, { isDurable: true });
    return { type: "block-written", id: effect.id };
  } catch (cause) {
    if (!(cause instanceof DeviceError)) throw cause;
    return { type: "block-write-failed", id: effect.id, cause };
  }
}

/** A consumer of blocks. */
interface BlockConsumer {
  /** True if it keeps no reference to a block after the call, so that the next read can reuse the memory. */
  readonly keepsNoBlocks?: boolean;
}

function memoryFor({ keepsNoBlocks = false }: BlockConsumer): ReadMemory | undefined {
  return keepsNoBlocks ? new ReadMemory() : undefined;
}

/** A machine whose effects are reads and writes, one at a time, and an outcome at the end. */
export interface IoMachine<Outcome> extends BlockConsumer {
  handle(event: IoEvent): readonly (IoEffect | Outcome)[];
}

/**
 * Performs effects until the machine returns an outcome.
 *
 * @param run.first - The effects of the machine's first event.
 * @param run.beforeWrite - Called before each write. If it throws, the run ends without that write.
 */
export async function driveToOutcome<Outcome extends { readonly type: string }>(
  machine: IoMachine<Outcome>,
  run: { readonly first: readonly (IoEffect | Outcome)[]; readonly beforeWrite?: () => void },
  ports: IoPorts,
): Promise<Outcome> {
  let effects = run.first;
  for (;;) {
    const [effect] = effects;
    invariant(effect !== undefined && effects.length === 1, "the machine has one effect at a time");
    if (isRead(effect)) {
      const memory = memoryFor(machine);
      effects = machine.handle(await performRead(effect, ports, memory));
      memory?.release();
    } else if (isWrite(effect)) {
      run.beforeWrite?.();
      effects = machine.handle(await performWrite(effect, ports));
    } else return effect;
  }
}

function isRead<Outcome extends { readonly type: string }>(
  effect: IoEffect | Outcome,
): effect is Extract<IoEffect, ReadBlocks> {
  return effect.type === "read-blocks";
}

function isWrite<Outcome extends { readonly type: string }>(
  effect: WriteBlock | Outcome,
): effect is Extract<IoEffect, WriteBlock> {
  return effect.type === "write-block";
}

/**
 * Reads the blocks of the hints. Voters write to random ones, so a few bad sectors hide no voter for long.
 *
 * @throws {@link DeviceError} when more than a quarter of them cannot be read.
 */
export function readHintBlocks(
  { hintsBlock, hintsCount }: QuorumRegion,
  device: ReadPorts["device"],
  memory?: ReadMemory,
): Promise<readonly (Uint8Array | undefined)[]> {
  return readRange({ address: hintsBlock, count: hintsCount, unreadableMax: hintsCount / 4 }, device, memory);
}

async function readRange(
  range: BlockRange & { readonly unreadableMax?: number },
  device: ReadPorts["device"],
  memory?: ReadMemory,
): Promise<readonly (Uint8Array | undefined)[]> {
  const bytes = memory?.take(range.count) ?? new Uint8Array(range.count * BLOCK_BYTES);
  try {
    await device.read(blockOffset(range.address), bytes);
  } catch (error) {
    if (!(error instanceof DeviceError)) throw error;
    memory?.spoil();
    const blocks = range.count === 1 ? [undefined] : await readSingly(range, device);
    if (blocks.filter((block) => block === undefined).length > (range.unreadableMax ?? Infinity)) throw error;
    return blocks;
  }
  const blocks: Uint8Array[] = [];
  for (let start = 0; start < bytes.length; start += BLOCK_BYTES)
    blocks.push(bytes.subarray(start, start + BLOCK_BYTES));
  return blocks;
}

async function readSingly(
  { address, count }: BlockRange,
  device: ReadPorts["device"],
): Promise<readonly (Uint8Array | undefined)[]> {
  const blocks = Array.from({ length: count }, (_, index) =>
    readRange({ address: address + BigInt(index), count: 1 }, device),
  );
  return (await Promise.all(blocks)).flat();
}

/** A search or reading of `@holdfast/quorum`. */
interface Reading extends BlockConsumer {
  readonly request: ReadBlocks;
  accept(event: BlocksRead): ReadBlocks | undefined;
}

/** Reads until the reading has all it wants. */
export async function runReading(reading: Reading, ports: ReadPorts): Promise<void> {
  let next: ReadBlocks | undefined = reading.request;
  while (next !== undefined) {
    const memory = memoryFor(reading);
    next = reading.accept(await performRead(next, ports, memory));
    memory?.release();
  }
}

/** Runs a check from its start to its outcome; its first read begins before this returns. */
export async function runCheck(check: Check, ports: ReadPorts): Promise<CheckOutcome> {
  let effects = check.handle({ type: "start" });
  for (;;) {
    const [effect] = effects;
    invariant(effect !== undefined && effects.length === 1, "a check has one effect at a time");
    if (effect.type !== "read-blocks") return effect;
    const memory = memoryFor(check);
    effects = check.handle(await performRead(effect, ports, memory));
    memory?.release();
  }
}
