/*
 * Which device a process has open, as every process of this host names it: the file or disk itself, not the path that led
 * to it and not the bytes in it. Links and bind mounts of a file have one identity, a copy of it has another.
 *
 * Two identities that differ may still stand for the same data (two paths to one LUN, two servers of one image), so this can
 * only tell who certainly shares a device. It holds until the host restarts and is never stored.
 */
import type { BigIntStats } from "node:fs";
import { hasCode } from "@holdfast/environment/stable";
import { closeDescriptor, openDescriptor, readTextFile, statDescriptor, statPath } from "./file-calls.ts";
import type { NbdAddress } from "./nbd/nbd-url.ts";
import { majorMinor } from "./system-facts.ts";

/** Identity of the file or the block device behind a descriptor. */
export async function identityOfDescriptor(descriptor: number): Promise<string> {
  const facts = await statDescriptor(descriptor);
  if (!facts.isBlockDevice()) return identityOfFile(facts);
  return (await identityOfLoop(facts.rdev)) ?? `disk:${majorMinor(facts.rdev)}`;
}

/**
 * The `dev` of a file or folder, on which all versions of Node.js agree. Where `stat` gives 0 or more than 32 bits, as it may on Windows, only
 * `fstat` tells that.
 */
export async function deviceNumberOf(path: string): Promise<bigint> {
  const { dev } = await statPath(path);
  if (dev !== 0n && dev === BigInt.asUintN(32, dev)) return dev;
  const descriptor = await openDescriptor(path, "r");
  return (await statDescriptor(descriptor).finally(() => closeDescriptor(descriptor))).dev;
}

/** Identity of an export: servers are told apart by their address, whatever they serve. */
export function identityOfExport({ place, exportName }: NbdAddress): string {
  const server = place.type === "tcp" ? `${place.host}:${place.port}` : place.path;
  return `nbd:${server}/${exportName}`;
}

function identityOfFile({ dev, ino }: Pick<BigIntStats, "dev" | "ino">): string {
  return `file:${majorMinor(dev)}:${ino}`;
}

/** A loop device over a whole file is that file; undefined for other disks, and where its file cannot be found any more. */
async function identityOfLoop(rdev: bigint): Promise<string | undefined> {
  const directory = `/sys/dev/block/${majorMinor(rdev)}`;
  try {
    const path = (await readTextFile(`${directory}/loop/backing_file`)).replace(/\n$/, "");
    const offset = await readTextFile(`${directory}/loop/offset`);
    if (Number(offset) !== 0) return undefined;
    const facts = await statPath(path);
    // The path may be that of another mount namespace, where another file has it.
    const sectors = await readTextFile(`${directory}/size`);
    return facts.isFile() && facts.size / 512n === BigInt(sectors.trim()) ? identityOfFile(facts) : undefined;
  } catch (error) {
    if (hasCode(error, "ENOENT", "ENOTDIR", "ENXIO", "EACCES", "EPERM")) return undefined;
    throw error;
  }
}
