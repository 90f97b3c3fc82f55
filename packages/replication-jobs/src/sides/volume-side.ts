/*
 * A volume of this host as a side, by its URL. This process is a member of the volume only while the side is in use, and becomes one again
 * after an eviction, so a server for clients may run for months. A file that does not exist is a side without datasets.
 */
import { stat } from "node:fs/promises";
import { hostname } from "node:os";
import { basename, dirname, join } from "node:path";
import { devicePath } from "@holdfast/block-device/internal";
import { LocationError } from "@holdfast/database";
import {
  hexId,
  OWNER_MODE,
  pathOperand,
  suggestedCommand,
  type VolumeCopyCalls,
  type VolumeFacts,
} from "@holdfast/environment/internal";
import { VOLUME_TRAITS, type VolumeEndpoint } from "@holdfast/volume-endpoint/internal";
import { NotFoundError } from "@holdfast/text";
import { currentHost } from "@holdfast/host";
import {
  hasEarlierFormat,
  isUnfinishedFile,
  makeFolder,
  makeVolumeBy,
  statOf,
  superOf,
  volumeSizeOf,
} from "@holdfast/volume-node";
import { VOLUME_NAME } from "@holdfast/volume/internal";
import { targetFormatter } from "./format-target.ts";
import { sideText, type VolumeSide } from "./side-address.ts";
import { type MembershipOptions, sideCalls } from "./side-membership.ts";
import { growSide, withSpaceAdvice } from "./side-room.ts";

/** How a volume is opened as a side. */
export interface VolumeSideOptions extends MembershipOptions {
  /** False for clients that are confined: they must not choose how much of this host's disk they take. */
  readonly mayCreate: boolean;
}

/** Makes the side. Its first call opens the volume. */
export function volumeSide(side: VolumeSide, { mayCreate, ...options }: VolumeSideOptions): VolumeEndpoint {
  const { url, root } = side;
  let isTarget = false;
  const membership = sideCalls(side, options, mayCreate ? () => isTarget : undefined);
  const write = <T>(call: (endpoint: VolumeEndpoint) => Promise<T>): Promise<T> => {
    isTarget = true;
    return membership.use(call).catch(async (error: unknown) => {
      throw await withSpaceAdvice(error, url);
    });
  };
  const copy = <T>(call: (calls: VolumeCopyCalls) => Promise<T>, way: "use" | "read" = "use"): Promise<T> =>
    membership[way](({ volume }) => call(volume.copying));
  return {
    nameOf: (path) => sideText({ ...side, root: [root, path].filter((part) => part !== "").join("/") }),
    traits: async () => VOLUME_TRAITS,
    async *datasets(signal) {
      if (await isMissing(url)) return;
      if (!(await hasEarlierFormat(url)))
        return yield* membership.iterate((endpoint) => endpoint.datasets(signal));
      yield* await membership.read((endpoint) => Array.fromAsync(endpoint.datasets(signal)));
    },
    dataset: async (...call) =>
      (await isMissing(url)) ? undefined : await membership.read((endpoint) => endpoint.dataset(...call)),
    createSnapshots: (...call) => membership.use((endpoint) => endpoint.createSnapshots(...call)),
    destroySnapshots: (...call) => membership.use((endpoint) => endpoint.destroySnapshots(...call)),
    protect: (...call) => membership.use((endpoint) => endpoint.protect(...call)),
    estimateBytes: (...call) => membership.read((endpoint) => endpoint.estimateBytes(...call)),
    send: (...call) => membership.iterate((endpoint) => endpoint.send(...call)),
    settle: (...call) => membership.use((endpoint) => endpoint.settle(...call)),
    forget: (...call) => membership.use(async (endpoint) => await endpoint.forget?.(...call)),
    createPlaceholder: (...call) => write((endpoint) => endpoint.createPlaceholder(...call)),
    discardPartial: (...call) => membership.use((endpoint) => endpoint.discardPartial(...call)),
    receive: (...call) => write((endpoint) => endpoint.receive(...call)),
    close: () => membership.close(),
    volume: {
      describe: () => describe(url, mayCreate),
      async create(sizeBytes, signal, label = "", mainMark) {
        if (!(await isMissing(url))) return;
        const command = suggestedCommand(["holdfast", "mkfs", pathOperand(url), "--size", String(sizeBytes)]);
        if (!mayCreate)
          throw new NotFoundError(`there is no volume ${url}. To make it, on its host: \`${command}\``);
        await prepareDatabaseFolder(url);
        await makeVolumeBy(
          url,
          { sizeBytes: BigInt(sizeBytes), label, ...(signal === undefined ? {} : { signal }) },
          { format: targetFormatter(mainMark, signal), mode: OWNER_MODE },
        );
      },
      ...(mayCreate && {
        grow: (sizeBytes, signal) => growSide(url, sizeBytes, { calls: membership, signal }),
      }),
      namedObjects: (...call) => membership.read(({ volume }) => volume.namedObjects(...call)),
      storedObjects: (...call) => membership.read(({ volume }) => volume.storedObjects(...call)),
      // With a path, it takes a lock for the transfer.
      lackingObjects: (path, ...rest) =>
        membership[path === undefined ? "read" : "use"](({ volume }) => volume.lackingObjects(path, ...rest)),
      sweepObjects: (...call) => membership.use(({ volume }) => volume.sweepObjects(...call)),
      upkeep: {
        recordBackup: (...call) => membership.use(({ volume }) => volume.upkeep.recordBackup(...call)),
        passObjects: (...call) => write(({ volume }) => volume.upkeep.passObjects(...call)),
        renameReplica: (...call) => write(({ volume }) => volume.upkeep.renameReplica(...call)),
        destroyReplica: (...call) => write(({ volume }) => volume.upkeep.destroyReplica(...call)),
      },
      copying: {
        stores: async (...call) =>
          (await isMissing(url))
            ? { stores: [], isWhole: root === "", isConfined: side.stores !== undefined }
            : await copy((calls) => calls.stores(...call), "read"),
        putStore: (...call) => copy((calls) => calls.putStore(...call)),
        putSettings: (...call) => write(({ volume }) => volume.copying.putSettings(...call)),
        rollBack: (...call) => copy(async (calls) => await calls.rollBack?.(...call)),
        receivedObjects: (...call) => copy((calls) => calls.receivedObjects(...call), "read"),
        releaseObjects: (...call) => copy((calls) => calls.releaseObjects(...call)),
        sweepReleased: (...call) => copy((calls) => calls.sweepReleased(...call)),
      },
    },
  };
}

async function describe(url: string, isOwner: boolean): Promise<VolumeFacts> {
  if (await isMissing(url))
    return { url, sizeBytes: 0, missingFolder: await missingFolderAbove(devicePath(url) ?? url) };
  const { superBlock, device } = await superOf(url);
  const path = devicePath(url);
  const file = path === undefined ? undefined : await stat(path);
  // A copy of a file has the same fsid.
  return {
    url,
    identity: `${hexId(superBlock.fsid)} ${hostname()} ${device}`,
    sizeBytes: Number(await volumeSizeOf(url, superBlock)),
    label: superBlock.label,
    votes: superBlock.votes,
    ...(file?.isFile() === true && {
      ...(currentHost().files.hasModes && { mode: file.mode & 0o777 }),
      mayGrow: isOwner,
    }),
  };
}

async function missingFolderAbove(path: string): Promise<string | undefined> {
  const folder = dirname(path);
  if (folder === path || (await statOf(folder)) !== undefined) return undefined;
  return (await missingFolderAbove(folder)) ?? folder;
}

/** Makes the folder of a database, but none above it: that may be a disk that is missing. */
async function prepareDatabaseFolder(url: string): Promise<void> {
  const path = devicePath(url);
  if (path === undefined || basename(path) !== VOLUME_NAME) return;
  const folder = dirname(path);
  if ((await statOf(join(folder, "CURRENT"))) !== undefined) throw new LocationError(folder, "leveldb");
  if ((await statOf(dirname(folder))) !== undefined) await makeFolder(folder);
}

/** A disk that is not plugged in is an error. No file may be created in its place. */
async function isMissing(url: string): Promise<boolean> {
  const path = devicePath(url);
  if (path === undefined || /^\/dev\/(?!shm\/)/.test(path)) return false;
  // Opening the volume explains all other errors.
  return await stat(path).then(
    // A run may have been killed while it made the file.
    async (found) => found.isFile() && (found.size === 0 || (await isUnfinishedFile(path))),
    (error: NodeJS.ErrnoException) => error.code === "ENOENT",
  );
}
