import { openSync } from "node:fs";
import { endianness } from "node:os";
import { errnoOf } from "../errno.ts";
import { Device } from "../kernel/device.ts";
import { MountError } from "../mount-error.ts";
import { chooseMounter } from "./mounter.ts";

/** Returns the reason why this process cannot mount file systems, or undefined if it can. */
export function whyNoMounts(): string | undefined {
  try {
    openDevice().close();
    chooseMounter();
    return undefined;
  } catch (error) {
    if (error instanceof MountError) return error.message;
    throw error;
  }
}

/** @throws {@link MountError} `ERR_HOLDFAST_FUSE_UNAVAILABLE` */
export function openDevice(): Device {
  if (process.platform !== "linux" || endianness() !== "LE")
    throw new MountError(
      "ERR_HOLDFAST_FUSE_UNAVAILABLE",
      "mounts need /dev/fuse of Linux on a little-endian machine",
    );
  try {
    return new Device(openSync("/dev/fuse", "r+"));
  } catch (cause) {
    throw new MountError("ERR_HOLDFAST_FUSE_UNAVAILABLE", explain(cause), { cause });
  }
}

function explain(cause: unknown): string {
  const errno = errnoOf(cause);
  if (errno === "ENOENT" || errno === "ENODEV")
    return '/dev/fuse is missing: run "modprobe fuse", or start the container with "--device /dev/fuse --cap-add SYS_ADMIN"';
  if (errno === "EACCES" || errno === "EPERM")
    return 'this user may not open /dev/fuse: its usual mode is 666, and a container needs "--device /dev/fuse"';
  return `cannot open /dev/fuse: ${errno}`;
}
