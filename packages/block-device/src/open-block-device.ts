/*
 * Opens a device by its URL and finds out what it can do.
 */
import { constants } from "node:fs";
import { access as checkAccess } from "node:fs/promises";
import { resolve } from "node:path";
import {
  DeviceError,
  type OptionChecks,
  optionsOf,
  SILENT_LOGGER,
  suggestedCommand,
  withoutSecrets,
} from "@holdfast/environment";
import {
  checkBoolean,
  checkSignal,
  checkText,
  codeOf,
  defer,
  messageOf,
  objectWith,
} from "@holdfast/environment/stable";
import { currentHost } from "@holdfast/host";
import { AlignedPool } from "./aligned-pool.ts";
import { BlockingCalls } from "./blocking-calls.ts";
import { callingThread } from "./calling-thread.ts";
import { identityOfDescriptor } from "./device-identity.ts";
import { devicePath } from "./device-path.ts";
import { openError, refusesDirect } from "./device-request.ts";
import { closeDescriptor, openDescriptor, readSome, statPath } from "./file-calls.ts";
import { FileDevice } from "./file-device.ts";
import { fileSystemKind, isOnNfs } from "./file-systems.ts";
import { openMemoryDevice } from "./memory-device.ts";
import { NamedFile } from "./named-file.ts";
import { isNbdUrl } from "./nbd/nbd-url.ts";
import type { OpenedBlockDevice, OpenOptions } from "./opened-block-device.ts";
import { allowsCachedReads, diskFacts, isLocalFile, isReadOnlyDisk } from "./system-facts.ts";
import { openNbdDevice } from "./nbd/open-nbd-device.ts";

const SECTOR_BYTES_MIN = 512;
const SECTOR_BYTES_MAX = 4096;
/** What most often is wrong, and what to do. */
const REASONS: ReadonlyMap<string | undefined, string> = new Map([
  ["EBUSY", "it is mounted or in exclusive use"],
  ["ENOENT", "there is no such file: check the path, or make it first"],
  ["EACCES", "permission denied: check the permissions of the file and of the folders above it (EACCES)"],
  [
    "EPERM",
    "the system forbids it: check the permissions of the file, and the devices that a container may use (EPERM)",
  ],
]);

/** What the system says when only the right to write is missing. */
const NO_WRITE_CODES: ReadonlySet<string | undefined> = new Set(["EACCES", "EPERM", "EROFS"]);

/** A direct read also tells errors of the medium and of its checksums apart. */
const BAD_SECTOR_CODES: ReadonlySet<string | undefined> = new Set(["EIO", "ENODATA", "EILSEQ"]);

const READ_ONLY = "read-only; only commands that read, and programs that pass readOnly, can use it";

const NOTHING_ATTACHED =
  "it has no size: nothing is attached to it; a loop device needs a file (losetup), a drive its disk";

const OPEN_OPTIONS: OptionChecks<OpenOptions> = {
  readOnly: checkBoolean,
  exclusive: checkBoolean,
  usesPageCache: checkBoolean,
  oneHost: checkBoolean,
  mayBlock: (name, value) => (typeof value === "function" ? undefined : checkBoolean(name, value)),
  nbd: objectWith(),
  log: objectWith("debug", "info", "warn", "error"),
  signal: checkSignal,
};

let pool: AlignedPool | undefined;

/** One for the process, so that the number of open devices does not multiply its limit. */
function sharedPool(): AlignedPool {
  pool ??= new AlignedPool();
  return pool;
}

/**
 * Opens a device: `file:PATH`, `file:///PATH` or a plain path, of a file or a block device; `nbd://HOST:PORT/EXPORT` and its variants,
 * an export of an NBD server; or `memory:NAME?size=64M`.
 *
 * Nothing is created and nothing grows: a file comes from {@link createVolumeFile}. Whole sectors at its end count.
 *
 * @example const device = await openBlockDevice("/dev/vdb", { exclusive: true });
 * @throws {@link DeviceError} `ERR_HOLDFAST_DEVICE_OPEN`, with the system's error as its cause.
 */
export async function openBlockDevice(url: string, given?: OpenOptions): Promise<OpenedBlockDevice> {
  checkText("url", url);
  const options = optionsOf(given, OPEN_OPTIONS);
  if (url.startsWith("memory:")) return openMemoryDevice(url);
  if (isNbdUrl(url)) {
    const settings = { ...options.nbd, ...options };
    return openNbdDevice(url, settings);
  }
  const path = devicePath(url);
  if (path === undefined) {
    const asFile = suggestedCommand([`./${withoutSecrets(url)}`]);
    throw openError(url, `there is no driver for this kind of URL; if it is a file, write ${asFile}`);
  }
  try {
    return await openPath(url, path, options);
  } catch (cause) {
    if (cause instanceof DeviceError) throw cause;
    if (options.readOnly !== true && NO_WRITE_CODES.has(codeOf(cause)) && (await isReadable(path)))
      throw openError(
        url,
        `this process may not write to it (${codeOf(cause)}), so it is ${READ_ONLY}`,
        cause,
      );
    throw openError(url, REASONS.get(codeOf(cause)) ?? messageOf(cause), cause);
  }
}

function isReadable(path: string): Promise<boolean> {
  return checkAccess(path, constants.R_OK).then(
    () => true,
    () => false,
  );
}

async function openPath(url: string, path: string, options: OpenOptions): Promise<FileDevice> {
  const facts = await statPath(path);
  if (!facts.isFile() && !facts.isBlockDevice())
    throw openError(url, "it is neither a file nor a block device");
  if (currentHost().files.directFlag === 0)
    await checkOneHost(url, path, { isFile: facts.isFile(), ...options });
  if (facts.isFile() && facts.size < SECTOR_BYTES_MAX) throw openError(url, "it has less than 4096 bytes");
  if (options.readOnly !== true && facts.isBlockDevice() && (await isReadOnlyDisk(facts.rdev)))
    throw openError(url, `the disk is ${READ_ONLY}`);
  const descriptors = await openDescriptors(path, options, facts.isBlockDevice());
  try {
    const found = facts.isBlockDevice()
      ? await diskFacts(facts.rdev)
      : {
          sizeBytes: facts.size,
          sectorBytes: await sectorOfFile(descriptors),
          isLocal: await isLocalFile(path, { oneHost: options.oneHost ?? false }),
        };
    if (found.sectorBytes < SECTOR_BYTES_MIN || found.sectorBytes > SECTOR_BYTES_MAX)
      throw openError(url, `its sectors have ${found.sectorBytes} bytes`);
    const sizeBytes = found.sizeBytes - (found.sizeBytes % BigInt(found.sectorBytes));
    if (sizeBytes === 0n) throw openError(url, facts.isBlockDevice() ? NOTHING_ATTACHED : "it is empty");
    const { descriptor } = descriptors;
    const identity = await identityOfDescriptor(descriptor);
    const log = options.log ?? SILENT_LOGGER;
    const name = facts.isFile()
      ? await NamedFile.of({
          url,
          path,
          descriptor,
          log,
          isLocal: found.isLocal,
          isOnNfs: !found.isLocal && (await isOnNfs(path)),
        })
      : undefined;
    const usesPageCache = options.usesPageCache === true && facts.isFile();
    const cachedDescriptor = usesPageCache ? await openForCachedReads(path, descriptors) : undefined;
    // The program may change its working directory.
    const file = { url, path: resolve(path), identity };
    const openCached = facts.isFile() && found.isLocal ? () => reopenCached(file) : undefined;
    const measure = async (): Promise<bigint> => name?.measure() ?? (await diskFacts(facts.rdev)).sizeBytes;
    const { mayBlock = false } = options;
    const isDedicated = typeof mayBlock === "function" ? mayBlock : () => mayBlock;
    const thread = found.isLocal ? callingThread() : undefined;
    const blocking = thread && new BlockingCalls(thread, isDedicated);
    return new FileDevice(
      {
        url,
        identity,
        name,
        ...found,
        ...descriptors,
        cachedDescriptor,
        openCached,
        usesPageCache,
        sizeBytes,
        measure,
        blocking,
      },
      sharedPool(),
    );
  } catch (error) {
    await closeDescriptor(descriptors.descriptor);
    if (descriptors.isDirect && descriptors.durableDescriptor !== undefined)
      await closeDescriptor(descriptors.durableDescriptor);
    throw error;
  }
}

async function openForCachedReads(
  path: string,
  { descriptor, isDirect }: Descriptors,
): Promise<number | undefined> {
  if (!isDirect) return (await fileSystemKind(path)) === "exclusive" ? descriptor : undefined;
  return (await allowsCachedReads(path)) ? await openDescriptor(path, constants.O_RDONLY) : undefined;
}

/** Undefined if other kernels may use the file. */
async function reopenCached({
  url,
  path,
  identity,
}: Readonly<Record<"url" | "path" | "identity", string>>): Promise<number | undefined> {
  let descriptor: number | undefined;
  try {
    if ((await fileSystemKind(path)) !== "exclusive") return undefined;
    descriptor = await openDescriptor(path, constants.O_RDWR);
    if ((await identityOfDescriptor(descriptor)) === identity) return descriptor;
    const facts = { device: url, offsetBytes: 0n, lengthBytes: 0 };
    throw new DeviceError(
      "ERR_HOLDFAST_DEVICE_REPLACED",
      `device ${url} was replaced while it was opened`,
      facts,
    );
  } catch (cause) {
    if (descriptor !== undefined) await closeDescriptor(descriptor);
    throw cause instanceof DeviceError
      ? cause
      : openError(url, REASONS.get(codeOf(cause)) ?? messageOf(cause), cause);
  }
}

/** Other systems than Linux cannot read past the page cache, so they would not see what another host writes. */
async function checkOneHost(
  url: string,
  path: string,
  { isFile, readOnly: isReadOnly }: OpenOptions & { readonly isFile: boolean },
): Promise<void> {
  if (!isFile) throw openError(url, "a disk as the volume needs Linux: use a file");
  if (isReadOnly !== true && (await fileSystemKind(path)) === "network")
    throw openError(
      url,
      `it is on a network drive, and ${currentHost().name} would not show what other hosts write there: use a local disk, or Linux`,
    );
}

interface Descriptors {
  readonly descriptor: number;
  readonly durableDescriptor: number | undefined;
  readonly isDirect: boolean;
}

/** Opens two descriptors with O_DIRECT, or one without where that is impossible. */
async function openDescriptors(
  path: string,
  options: OpenOptions,
  isBlockDevice: boolean,
): Promise<Descriptors> {
  const { O_EXCL, O_RDONLY, O_RDWR } = constants;
  const { directFlag: direct, durableFlag: durable } = currentHost().files;
  const access = options.readOnly === true ? O_RDONLY : O_RDWR;
  // The exclusive use of the first descriptor would refuse a second one; and O_EXCL means nothing for an existing file.
  const exclusive = options.exclusive === true && isBlockDevice ? O_EXCL : 0;
  const first = await openDirect(path, access | exclusive, direct);
  const { descriptor, isDirect } = first;
  if (access === O_RDONLY) return { descriptor, isDirect, durableDescriptor: undefined };
  if (!isDirect) return { descriptor, isDirect, durableDescriptor: descriptor };
  try {
    const durableDescriptor = await openDescriptor(path, access | durable | direct);
    return { descriptor, isDirect, durableDescriptor };
  } catch (error) {
    await closeDescriptor(descriptor);
    throw error;
  }
}

async function openDirect(
  path: string,
  flags: number,
  direct: number,
): Promise<{ readonly descriptor: number; readonly isDirect: boolean }> {
  try {
    return { descriptor: await openDescriptor(path, flags | direct), isDirect: direct !== 0 };
  } catch (error) {
    if (!refusesDirect(error)) throw error;
    return { descriptor: await openDescriptor(path, flags), isDirect: false };
  }
}

/** The smallest request that the file's file system takes: tried, because no system call that Node.js has tells it. */
async function sectorOfFile({ descriptor, isDirect }: Descriptors): Promise<number> {
  if (!isDirect) return SECTOR_BYTES_MIN;
  const slot = await sharedPool().take(SECTOR_BYTES_MIN);
  using _ = defer(() => sharedPool().give(slot));
  try {
    await readSome(descriptor, sharedPool().view(slot, SECTOR_BYTES_MIN), SECTOR_BYTES_MIN);
    return SECTOR_BYTES_MIN;
  } catch (error) {
    if (codeOf(error) === "EINVAL") return SECTOR_BYTES_MAX;
    // The file system has accepted the request, and the disk has a bad sector there.
    if (BAD_SECTOR_CODES.has(codeOf(error))) return SECTOR_BYTES_MIN;
    throw error;
  }
}
