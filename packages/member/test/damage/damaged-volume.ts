/* A volume whose segments a test writes one by one, and then damages. */
import { BLOCK_BYTES, HoldfastError, MIB, utf8 } from "@holdfast/environment/internal";
import type { Dataset, Member, SegmentLoss } from "../../src/index.ts";
import { MemberWorld, type TestMember, textOf } from "../world/member-world.ts";

/** How a block is damaged: one byte of a value, all its bytes, or a sector that the device cannot read. */
export type Harm = "flipped" | "wiped" | "unreadable";

/** Keys sort as their numbers do. */
export function numberedKey(number: number): string {
  return `page/${String(number).padStart(4, "0")}`;
}

export function numbersTo(count: number): readonly number[] {
  return Array.from({ length: count }, (_, number) => number);
}

/** The code of its error, if it fails. */
export function outcomeOf<T>(call: Promise<T>): Promise<T | string> {
  return call.catch((error: unknown) => {
    if (error instanceof HoldfastError) return error.code;
    throw error;
  });
}

export const DAMAGED = "ERR_HOLDFAST_MANIFEST_DAMAGED";

export class DamagedVolume {
  readonly world: MemberWorld;

  private constructor(world: MemberWorld) {
    this.world = world;
  }

  static async format(): Promise<DamagedVolume> {
    return new DamagedVolume(await MemberWorld.format({ sizeBytes: 64 * MIB, termsMax: 128 }));
  }

  /** Runs `use` in a member of its own, whose caches are empty. What it writes is one segment afterwards. */
  async run<T>(use: (items: Dataset, opened: TestMember) => Promise<T>): Promise<T> {
    const opened = await this.world.open();
    const result = await this.world.finish(opened.member.dataset().then((items) => use(items, opened)));
    await this.world.close(opened);
    return result;
  }

  /** Gives these keys the values of a round. */
  write(round: string, numbers: readonly number[]): Promise<void> {
    return this.run((items) => items.batch(changesOf(round, numbers)));
  }

  /** The blocks that have this text. */
  blocksWith(text: string): readonly number[] {
    const bytes = Buffer.from(this.world.device.bytes.buffer);
    const blocks: number[] = [];
    for (let at = bytes.indexOf(text); at >= 0; at = bytes.indexOf(text, at + 1))
      blocks.push(Math.floor(at / BLOCK_BYTES));
    return blocks;
  }

  /** Damages the data block with one value, and returns the numbers of all keys of that round in it. */
  damage(round: string, number: number, harm: Harm): readonly number[] {
    const { device } = this.world;
    const blocks = this.dataBlocksWith(round, number);
    const text = Buffer.from(device.block(BigInt(blocks[0] ?? 0))).toString("latin1");
    for (const block of blocks) {
      const bytes = device.block(BigInt(block));
      if (harm === "wiped") bytes.fill(0);
      if (harm === "flipped") bytes[Buffer.from(bytes).indexOf(`<${round} ${number}>`)] = 0;
    }
    if (harm === "unreadable")
      device.onRead = (first, count) => {
        if (blocks.some((block) => first <= block && block < Number(first) + count)) throw new Error("EIO");
      };
    return Array.from(text.matchAll(new RegExp(`<${round} (\\d+)>`, "g")), ([, found]) => Number(found));
  }

  /** The data blocks with one value. Unlike a journal, each ends with a row. */
  dataBlocksWith(round: string, number: number): readonly number[] {
    return this.blocksWith(`<${round} ${number}>`).filter((block) =>
      Buffer.from(this.world.device.block(BigInt(block))).includes("page/", BLOCK_BYTES - 38),
    );
  }
}

export function changesOf(round: string, numbers: readonly number[]): { key: string; value: string }[] {
  return numbers.map((number) => ({ key: numberedKey(number), value: `<${round} ${number}>`.padEnd(100) }));
}

/** The round of a value. */
export function roundOf(value: Uint8Array | undefined): string | undefined {
  return /^<(\S+) /.exec(textOf(value) ?? "")?.[1];
}

/** The round of each key. */
export async function roundsIn(
  entries: AsyncIterable<{ readonly key: Uint8Array; readonly value: Uint8Array | undefined }>,
): Promise<Map<string, string | undefined>> {
  const rounds = new Map<string, string | undefined>();
  for await (const { key, value } of entries) rounds.set(utf8.decode(key), roundOf(value));
  return rounds;
}

/** Repairs all segments, and returns what was listed. */
export async function repairAll({ damage }: Member): Promise<SegmentLoss["losses"]> {
  const losses = [];
  const blocks = numbersTo((64 * MIB) / BLOCK_BYTES);
  for (const segment of new Set(await damage.segmentsAt(blocks))) {
    const loss = segment === undefined ? undefined : await damage.examine(segment);
    if (segment === undefined || loss === undefined) continue;
    const problem = await damage.repair(segment, loss);
    if (problem !== undefined) throw new Error(problem);
    losses.push(...loss.losses);
  }
  return losses;
}
