/*
 * A server and another member with the dataset `main`.
 */
import { utf8 } from "@holdfast/environment";
import type { ChangedEntry, Dataset } from "../../src/index.ts";
import { MemberWorld, type TestMember, textOf } from "../world/member-world.ts";

export interface PastRig {
  readonly world: MemberWorld;
  readonly server: TestMember;
  readonly other: TestMember;
  /** `main` at the server, and at the other member. */
  readonly here: Dataset;
  readonly there: Dataset;
}

/** Runs `work` while time moves. */
export async function withPast(work: (rig: PastRig) => Promise<void>): Promise<void> {
  const world = await MemberWorld.format();
  const [server, other] = [await world.open(), await world.open()];
  const [here, there] = await world.finish(Promise.all([server.member.dataset(), other.member.dataset()]));
  await world.finish(work({ world, server, other, here, there }));
}

/** "key=value" for each entry, and "key" for a deletion. */
export async function listed(
  entries: AsyncIterable<ChangedEntry> | Iterable<ChangedEntry>,
): Promise<string[]> {
  const lines: string[] = [];
  for await (const { key, value } of entries)
    lines.push(utf8.decode(key) + (value === undefined ? "" : `=${textOf(value)}`));
  return lines;
}

/** Writes lines as {@link listed} gives them. */
export function write(dataset: Dataset, lines: readonly string[]): Promise<void> {
  return dataset.batch(lines.map((line) => line.split("=")).map(([key = "", value]) => ({ key, value })));
}

export function sleep({ clock }: MemberWorld, durationMs: number): Promise<void> {
  return new Promise((resolve) => {
    clock.at(clock.now() + durationMs, resolve);
  });
}
