/* Stories about the safety of backups. Each gives what went wrong, so that it can be played with a rule taken out. */
import { deviceWith, MIB } from "@holdfast/environment/internal";
import { MemoryDevice } from "@holdfast/memory-ports";
import { readSuper, VOLUME_FORMAT_HASH } from "@holdfast/volume/internal";
import { BackupError, type Member } from "../../src/internal.ts";
import { collect, restoredFrom } from "./backup-rig.ts";
import { contentOf, play } from "./receive-rig.ts";

/** Lets another member act directly before and behind the first snapshot that `member` takes: the narrowest gaps of a backup. */
function aroundSnapshot(member: Member, act: () => Promise<void>): void {
  const snapshot = member.snapshot.bind(member);
  member.snapshot = async (...call) => {
    member.snapshot = snapshot;
    await act();
    const taken = await snapshot(...call);
    await act();
    return taken;
  };
}

/** A writer puts an object, names it in two datasets, and deletes the former one. */
export async function lostUnderWriters(): Promise<readonly string[]> {
  const lost: string[] = [];
  await play(async ({ world, server: { member }, user }) => {
    const datasets = [await member.dataset(), await member.createDataset("other")];
    const files = await member.objects("files");
    let round = 0;
    const write = async (): Promise<void> => {
      round += 1;
      await files.put(String(round), new Uint8Array(5000));
      await member.batch(datasets.map((dataset) => ({ dataset, key: "k", value: String(round) })));
      await files.delete(String(round - 1));
    };
    aroundSnapshot(user.member, write);
    const pieces: Uint8Array[] = [];
    try {
      for await (const piece of user.member.backup()) {
        pieces.push(piece);
        await write();
      }
    } catch (error) {
      if (!(error instanceof BackupError)) throw error;
      lost.push(error.message);
      return;
    }
    const copy = await restoredFrom(world, pieces);
    for (const { name } of datasets)
      if ((await contentOf(await copy.dataset(name)))["k"] !== "1") lost.push(name);
    if ((await (await copy.objects("files")).stat("1")) === undefined) lost.push("the object");
  });
  return lost;
}

/** A writer moves one item from each dataset to a new one. */
export async function lostInNewDatasets(): Promise<readonly string[]> {
  let count = 0;
  await play(async ({ world, server: { member }, user }) => {
    let dataset = await member.dataset();
    await dataset.put("k", "1");
    aroundSnapshot(user.member, async () => {
      const next = await member.createDataset(`${dataset.name}x`);
      await member.batch([
        { dataset, key: "k" },
        { dataset: next, key: "k", value: "1" },
      ]);
      dataset = next;
    });
    const copy = await restoredFrom(world, await collect(user.member.backup()));
    for (const name of await copy.datasets())
      count += Object.keys(await contentOf(await copy.dataset(name))).length;
  });
  return count === 1 ? [] : [`${count} items`];
}

/** A backup without its last frame is restored. The device is looked at behind each write, as after a kill. */
export async function earlyVolumes(): Promise<readonly string[]> {
  const found: string[] = [];
  await play(async ({ world, user: { member } }) => {
    await (await member.dataset()).put("k", "1");
    const inner = new MemoryDevice(16 * MIB);
    const device = deviceWith(inner, {
      async write(offset, bytes, how) {
        await inner.write(offset, bytes, how);
        const [reading] = await Promise.allSettled([readSuper(inner, VOLUME_FORMAT_HASH)]);
        if (reading.status === "fulfilled") found.push(`a volume behind the write at ${offset}`);
      },
    });
    await restoredFrom(world, (await collect(member.backup())).slice(0, -1), device).catch(
      (error: unknown) => {
        if (!(error instanceof BackupError)) throw error;
      },
    );
  });
  return found;
}
