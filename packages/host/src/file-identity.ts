/* Whether two results of `stat` or `fstat` are of one file. */
import type { BigIntStats } from "node:fs";

/** The numbers are `bigint`, because those of NTFS have more digits than a `number` keeps. */
export type FileIdentity = Pick<BigIntStats, "dev" | "ino">;

/**
 * True if both are of the same file.
 *
 * On Windows `fstat` gives the 32 bits of a drive's serial number. From Windows 11 24H2 on, `stat` of libuv 1.49 and 1.50 takes another way,
 * which gives 0 or a number of 64 bits. No file system of Linux or macOS has such a number.
 */
export function isSameFile(first: FileIdentity, second: FileIdentity): boolean {
  const isDeviceUnknown = first.dev === 0n || second.dev === 0n;
  return first.ino === second.ino && (isDeviceUnknown || BigInt.asUintN(32, first.dev ^ second.dev) === 0n);
}
