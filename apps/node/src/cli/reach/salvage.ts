/* For commands that only look at damage: they read the device alone where a journal is damaged, or the volume has no room for them. */
import { type OpenedBlockDevice, openBlockDevice } from "@holdfast/block-device";
import { deviceWith } from "@holdfast/environment/internal";
import { type JournalLoss, journalLosses, openSalvaged } from "@holdfast/member/internal";
import { readSuper, type SuperBlock, VOLUME_FORMAT_HASH } from "@holdfast/volume";
import { nodeClock } from "@holdfast/platform-node";
import { isCachedFolder, type RepairParts, Volume, VolumePort, watchPorts } from "@holdfast/volume-node";
import { withEnding } from "../ending.ts";
import { withDevice } from "./with-device.ts";

/** A volume as a repair of its journals would leave it. Closing `volume` closes the device. */
export interface Salvage {
  readonly volume: Volume;
  readonly member: RepairParts["member"];
}

/** What the damaged journals of dead members have lost. */
export async function lostJournals(url: string): Promise<readonly JournalLoss[]> {
  return await withDevice(url, { readOnly: true }, async (device) =>
    journalLosses(await superBlockOf(device), watchPorts(device)),
  );
}

/** The same as a server will find it. In a folder, the page cache may still have entries that the disk has lost. */
export async function journalsToGiveUp(url: string): Promise<readonly JournalLoss[]> {
  return await withDevice(url, { readOnly: true, usesPageCache: true }, async (device) => {
    const superBlock = await superBlockOf(device);
    const cache = isCachedFolder(superBlock) ? device.pageCache : undefined;
    const source = cache === undefined ? device : deviceWith(device, { read: cache.read.bind(cache) });
    return await journalLosses(superBlock, { ...watchPorts(device), device: source });
  });
}

/** The caller must warn the user about {@link lostJournals}. */
export async function openSalvage(url: string): Promise<Salvage> {
  const device = await openBlockDevice(url, { readOnly: true });
  try {
    const member = await openSalvaged(await superBlockOf(device), { device, clock: nodeClock });
    return { volume: new Volume(new VolumePort(member, device)), member };
  } catch (error) {
    await device.close();
    throw error;
  }
}

/** Runs `use` with {@link openSalvage}; its signal aborts at SIGINT and SIGTERM. */
export function withSalvage<T>(
  url: string,
  use: (salvage: Salvage, signal: AbortSignal) => Promise<T>,
): Promise<T> {
  return withEnding(async (ending) => {
    const salvage = await openSalvage(url);
    try {
      return await use(salvage, ending);
    } catch (error) {
      throw ending.aborted ? ending.reason : error;
    } finally {
      await salvage.volume.close();
    }
  });
}

async function superBlockOf(device: OpenedBlockDevice): Promise<SuperBlock> {
  return (await readSuper(device, VOLUME_FORMAT_HASH)).superBlock;
}
