/* Finds the volume that a location names: a folder, a volume's path or URL, or ":memory:". */
import { randomUUID } from "node:crypto";
import { realpath, stat } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import {
  checkMayFlush,
  checkMount,
  devicePath,
  openBlockDevice,
  removeMemoryDevice,
} from "@holdfast/block-device/internal";
import {
  BLOCK_BYTES,
  checkLive,
  checkText,
  HoldfastError,
  wrongType,
  SILENT_LOGGER,
} from "@holdfast/environment/internal";
import { formatVolume, VolumeError } from "@holdfast/volume";
import { nodeRandom } from "@holdfast/platform-node";
import { isOfFolder, isUnfinishedFile, removeDraftsBeside, statOf } from "@holdfast/volume-node";
import { VOLUME_NAME } from "@holdfast/volume/internal";
import { LocationError } from "./errors.ts";
import { type Creation, prepareFolder } from "./folder.ts";
import { ProgramClock } from "./program-clock.ts";

/** The location of a database that is private to its handle. */
export const MEMORY = ":memory:";

/**
 * The size of an in-memory volume. It is large because a memory device cannot grow. Pages that were never written take
 * no memory.
 */
const MEMORY_BYTES = 1024 ** 3;

/**
 * The number of term slots of an in-memory volume. Its only process needs a new term only after an eviction, and slots
 * are reused. The usual number would take 96 MiB.
 */
const MEMORY_TERMS = 16;

const VOLUME_URL = /^(?:memory:|[a-z][a-z0-9+]*:\/\/)/;

/** The volume of a location. */
export interface FoundVolume {
  /** The canonical URL or path of the volume, which is equal for all spellings of one location. */
  readonly url: string;
  /** True if this call has created it. */
  readonly isNew: boolean;
  /** The folder, if the location names one. */
  readonly folder?: string | undefined;
  /** False for a volume of `mkfs`, whose size its owner has chosen. */
  readonly grows: boolean;
  /** Present for an in-memory volume, whose clock a test may fake. */
  readonly clock?: ProgramClock;
  /** Frees a volume that is private to its handle. */
  readonly free?: () => void;
}

/** @throws {@link LocationError}; TypeError for anything but text or a `file:` URL. */
export async function findVolume(location: string | URL, creation: Creation): Promise<FoundVolume> {
  const text = pathOrUrlOf(location);
  checkText("location", text);
  if (text === MEMORY) return await makeInMemory(creation);
  const path = text.startsWith("file:") ? devicePath(text) : VOLUME_URL.test(text) ? undefined : text;
  if (path === undefined) return { url: text, isNew: false, grows: false };
  if (creation.readOnly !== true) checkMayFlush(path);
  try {
    if (creation.readOnly !== true)
      await checkMount(path, {
        path: await nearestExisting(resolve(path)),
        unsafeMount: creation.unsafeMount,
      });
    return await findAt(resolve(path), creation);
  } catch (error) {
    const isOfSystem = !(error instanceof HoldfastError) && Reflect.has(Object(error), "syscall");
    // An error of a system call is recognised by its `syscall` field and then cast. `instanceof Error` would fail if it
    // comes from another realm, as under Jest.
    throw isOfSystem ? new LocationError(path, "unusable", error as Error) : error;
  }
}

/** False for URLs and ":memory:". */
export function isPlainPath(location: string): boolean {
  return location !== MEMORY && !location.startsWith("file:") && !VOLUME_URL.test(location);
}

function pathOrUrlOf(location: string | URL): string {
  if (typeof location === "string" && location !== "") return location;
  if (typeof location === "object" && location?.protocol === "file:") return fileURLToPath(location.href);
  throw wrongType("location", `a folder, a volume's path or URL, or "${MEMORY}"`, location);
}

async function findAt(path: string, creation: Creation): Promise<FoundVolume> {
  const isFolder = (await statOf(path))?.isDirectory() ?? true;
  const isNew = isFolder && (await prepareFolder(path, creation));
  const url = await realpath(isFolder ? join(path, VOLUME_NAME) : path);
  // Unfinished replacements of the volume's file (drafts) are removed before it is opened. At the join it would be too
  // late: a `shrink` may have put its draft in the file's place by then. The join tries the removal again, and logs any
  // draft that remains.
  if (creation.readOnly !== true) await removeDraftsBeside(url, SILENT_LOGGER);
  const facts = await stat(url);
  if (isFolder && !isNew && (await isUnfinishedFile(url))) throw new LocationError(path, "unfinished");
  // A file shorter than one block gets its own error. The block device would only say that it cannot open the file.
  if (facts.isFile() && facts.size < BLOCK_BYTES)
    throw new VolumeError(
      "ERR_HOLDFAST_NOT_A_VOLUME",
      `${url} is a file of ${facts.size} bytes, and not a Holdfast volume: open the folder of a database, or a new one`,
      url,
    );
  return {
    url,
    isNew,
    folder: isFolder ? path : undefined,
    grows: isFolder || (facts.isFile() && (await isOfFolder(url))),
  };
}

async function makeInMemory({
  maxSizeBytes = Infinity,
  signal,
  ...creation
}: Creation): Promise<FoundVolume> {
  const clock = new ProgramClock(creation.clock);
  checkLive(signal, "making the volume");
  const sizeBytes = Math.min(MEMORY_BYTES, Math.floor(maxSizeBytes / BLOCK_BYTES) * BLOCK_BYTES);
  const name = randomUUID();
  const url = `memory:${name}?size=${sizeBytes}`;
  const free = (): void => void removeMemoryDevice(name);
  try {
    const device = await openBlockDevice(url);
    await formatVolume(device, { label: "", votes: 1, termsMax: MEMORY_TERMS }, nodeRandom).finally(() =>
      device.close(),
    );
  } catch (error) {
    free();
    throw error;
  }
  return { url, isNew: true, grows: false, clock, free };
}

/** The path, or the nearest folder above it that exists. */
async function nearestExisting(path: string): Promise<string> {
  const isThere = dirname(path) === path || (await statOf(path)) !== undefined;
  return isThere ? path : await nearestExisting(dirname(path));
}
