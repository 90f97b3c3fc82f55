/* Space on a receiving volume: grows it, and explains to its owner when it is too small. */
import { stat } from "node:fs/promises";
import { devicePath } from "@holdfast/block-device/internal";
import { LONGEST_SHARE } from "@holdfast/database";
import {
  blockOffset,
  hasCode,
  HoldfastError,
  MIB,
  pathOperand,
  suggestedCommand,
} from "@holdfast/environment/internal";
import { growDevice, superOf, volumeSizeOf } from "@holdfast/volume-node";
import { GROWTH_BLOCKS_MIN } from "@holdfast/volume/internal";
import type { SideCalls } from "./side-membership.ts";

/** An out-of-space error with its original code, and with the remedy. */
class SmallTargetError extends HoldfastError {
  static override readonly name: string = "SmallTargetError";

  constructor(cause: HoldfastError, message: string) {
    super(cause.code, cause.category, message, cause.facts, { cause });
  }
}

/** Grows the file of a side to at least `leastBytes`. */
export async function growSide(
  url: string,
  leastBytes: number,
  { calls, signal }: { readonly calls: SideCalls; readonly signal: AbortSignal | undefined },
): Promise<void> {
  const { superBlock, device: identity } = await superOf(url);
  const formerBytes = await volumeSizeOf(url, superBlock);
  if (formerBytes >= leastBytes) return;
  const sizeBytes = Math.max(leastBytes, Number(formerBytes + blockOffset(GROWTH_BLOCKS_MIN)));
  const commit = (blockCount: bigint): Promise<void> => calls.commitSize(blockCount, signal);
  await growDevice({ url, identity, commit }, { sizeBytes, signal });
}

/** The command that gives a file this size. */
export function growCommand(url: string, sizeBytes: number): string {
  return suggestedCommand(["holdfast", "grow", pathOperand(url), "--size", `${Math.ceil(sizeBytes / MIB)}M`]);
}

/** The error of a receiving side. If a larger volume would have avoided it, it says how to get one. */
export async function withSpaceAdvice(error: unknown, url: string): Promise<unknown> {
  if (!(error instanceof HoldfastError)) return error;
  const isTooLong = hasCode(error, "ERR_HOLDFAST_VALUE_TOO_LONG");
  const isFull = hasCode(error, "ERR_HOLDFAST_REPLICA_FULL");
  if (!isTooLong && !isFull && !hasCode(error, "ERR_HOLDFAST_NO_SPACE", "ERR_HOLDFAST_SPACE_FRAGMENTED"))
    return error;
  const path = devicePath(url);
  // The refusal matters more than why the file cannot be looked at.
  const file = path === undefined ? undefined : await stat(path).catch(() => undefined);
  const valueBytes = isTooLong ? Number(error.facts["lengthBytes"]) : 0;
  const remedy =
    file?.isFile() === true
      ? `run \`${growCommand(url, Math.max(2 * file.size, LONGEST_SHARE * valueBytes))}\``
      : `enlarge the device, and run \`${suggestedCommand(["holdfast", "grow", pathOperand(url)])}\``;
  const finding = isFull ? error.message : `${url} is too small: ${error.message}`;
  return new SmallTargetError(error, `the target ${finding}. For more room, on its host, ${remedy}`);
}
