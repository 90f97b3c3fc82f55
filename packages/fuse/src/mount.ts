import {
  cancellable,
  checkBoolean,
  checkLive,
  checkSignal,
  checkText,
  integerIn,
  type Logger,
  objectWith,
  type OptionChecks,
  optionsOf,
  outOfRange,
  SILENT_LOGGER,
  wrongType,
} from "@holdfast/environment/internal";
import { wallClockMs } from "@holdfast/environment/real-time";
import type { Backend } from "./backend.ts";
import type { FileSystem } from "./file-system.ts";
import type { Device } from "./kernel/device.ts";
import { MountError } from "./mount-error.ts";
import { LiveMount, type Mount } from "./mounting/live-mount.ts";
import { prepareMountPoint } from "./mounting/mount-point.ts";
import { chooseMounter } from "./mounting/mounter.ts";
import { openDevice } from "./mounting/open-device.ts";
import { tryProgram } from "./mounting/system-programs.ts";
import { checkFileSystem, LocalBackend } from "./serving/local-backend.ts";
import { Supervisor } from "./serving/supervisor.ts";

/** How to mount. */
export interface MountOptions {
  /** The mount's type is `fuse.NAME`: up to 32 letters, digits, "-" and "_"; "node" by default. */
  readonly name?: string;
  /** The first column of `df`; by default the name. Unusual characters become "_". */
  readonly source?: string;
  /** Lets all users read. By default only the user who mounts can. */
  readonly allowsOthers?: boolean;
  /** How long the kernel caches the lookup of a name, in milliseconds; 1,000 by default. */
  readonly nameCacheMs?: number;
  /** The number of closed files that the mount remembers; 100,000 by default, at least 1,000. Older files lose their page cache. */
  readonly knownFilesMax?: number;
  readonly log?: Logger;
  /** Cancels the attempt to mount. */
  readonly signal?: AbortSignal;
}

/** How to mount with a serving process. */
export interface SupervisedMountOptions extends MountOptions {
  /** The serving process is killed and replaced if its event loop is blocked for this many milliseconds; 15,000 by default. */
  readonly silenceMs?: number;
}

const DAY_MS = 86_400_000;

const MOUNT_OPTIONS: OptionChecks<MountOptions> = {
  name: (name, value) => {
    checkText(name, value);
    if (!/^[\w-]{1,32}$/.test(value)) throw outOfRange(name, '1 to 32 letters, digits, "-" and "_"', value);
  },
  source: checkText,
  allowsOthers: checkBoolean,
  nameCacheMs: integerIn(0, DAY_MS),
  knownFilesMax: integerIn(1000, 8_000_000),
  log: objectWith("debug", "info", "warn", "error"),
  signal: checkSignal,
};

const SUPERVISED_OPTIONS: OptionChecks<SupervisedMountOptions> = {
  ...MOUNT_OPTIONS,
  silenceMs: integerIn(100, DAY_MS),
};

/**
 * Mounts a file system of this process at an empty directory, read-only. This process must not use the mount itself: it could wait for its own answer.
 *
 * @throws {@link MountError}
 */
export async function mount(directory: string, fileSystem: FileSystem, given?: MountOptions): Promise<Mount> {
  checkDirectory(directory);
  checkFileSystem("fileSystem", fileSystem);
  const options = optionsOf(given, MOUNT_OPTIONS);
  return mountBackend(directory, (device, log) => new LocalBackend(fileSystem, device, log), options);
}

/**
 * Like {@link mount}, but the file system runs in a child process, which is replaced when it dies. Programs that use the mount only see a pause.
 *
 * @param nodeArguments - Arguments for `node`: a program that calls `serveMount`, and its own arguments.
 * @throws {@link MountError}, or the error of the first process if that cannot start its file system.
 */
export async function mountSupervised(
  directory: string,
  nodeArguments: readonly string[],
  given?: SupervisedMountOptions,
): Promise<Mount> {
  checkDirectory(directory);
  if (!Array.isArray(nodeArguments) || nodeArguments.length === 0)
    throw wrongType("nodeArguments", "an array of at least one string", nodeArguments);
  for (const word of nodeArguments) checkText("nodeArguments", word);
  const options = optionsOf(given, SUPERVISED_OPTIONS);
  const program = { nodeArguments: [...nodeArguments], silenceMs: options.silenceMs ?? 15_000 };
  return mountBackend(directory, (device, log) => new Supervisor({ ...program, device, log }), options);
}

async function mountBackend(
  path: string,
  startBackend: (device: Device, log: Logger) => Backend,
  options: MountOptions,
): Promise<Mount> {
  const {
    name = "node",
    allowsOthers = false,
    nameCacheMs = 1000,
    knownFilesMax = 100_000,
    log = SILENT_LOGGER,
    signal,
  } = options;
  checkLive(signal, "mounting");
  // A comma would start another mount option, and mount(8) gives "=" a meaning.
  const source = options.source?.replaceAll(/[^\w.:/@+-]/gu, "_").slice(0, 255) || name;
  const device = openDevice();
  let backend: Backend | undefined;
  try {
    const mounter = chooseMounter();
    const directory = await prepareMountPoint(path, { name, mounter, log });
    backend = startBackend(device, log);
    await cancellable(backend.started, signal, "mounting");
    // Starting may take long, and somebody else may have mounted meanwhile.
    await prepareMountPoint(directory, { name, mounter, log });
    const failure = await tryProgram(mounter.attach({ directory, name, source, allowsOthers }), [
      device.descriptor,
    ]);
    if (failure !== undefined)
      throw new MountError("ERR_HOLDFAST_MOUNT_FAILED", `cannot mount at ${directory}: ${failure}`);
    const defaults = {
      uid: process.geteuid?.() ?? 0,
      gid: process.getegid?.() ?? 0,
      mountedMs: wallClockMs(),
      nameCacheMs,
    };
    const mounted = new LiveMount({ directory, mounter, device, backend, defaults, knownFilesMax, log });
    await cancellable(mounted.start(), signal, "mounting").catch(async (error: unknown) => {
      await mounted.unmount({ graceMs: 0 });
      throw error;
    });
    return mounted;
  } catch (error) {
    device.close();
    await backend?.stop();
    throw error;
  }
}

function checkDirectory(directory: unknown): void {
  checkText("directory", directory);
  if (directory === "") throw outOfRange("directory", "a path", directory);
}
