/* A member whose journal has three entries, of which the second is damaged. */
import { readSuper, VOLUME_FORMAT_HASH } from "@holdfast/volume/internal";
import { type JournalLoss, journalLosses } from "../../src/internal.ts";
import type { TestMember } from "../world/member-world.ts";
import { changesOf, type DamagedVolume } from "./damaged-volume.ts";

/** Gives the keys 1, 2 and 3 the round "new". */
export async function writeDamagedJournal(volume: DamagedVolume, { member }: TestMember): Promise<void> {
  const { world } = volume;
  const items = await world.finish(member.dataset());
  for (const number of [1, 2, 3]) await world.finish(items.batch(changesOf("new", [number])));
  const bytes = Buffer.from(world.device.bytes.buffer);
  bytes[bytes.indexOf("<new 2>")] = 0;
}

export async function killWithDamagedJournal(volume: DamagedVolume): Promise<void> {
  const writer = await volume.world.open();
  await writeDamagedJournal(volume, writer);
  writer.host.kill();
}

export async function lossesOf({ world }: DamagedVolume): Promise<readonly JournalLoss[]> {
  const { superBlock } = await readSuper(world.device, VOLUME_FORMAT_HASH);
  return await world.finish(journalLosses(superBlock, world));
}
