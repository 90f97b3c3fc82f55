/* The `maxSizeBytes` that a program has last given, recorded beside the volume for the commands. Programs obey only their own option. */
import { readTextFile } from "@holdfast/block-device/internal";
import { messageOf, unlessError, visible } from "@holdfast/environment/internal";
import { rm } from "@holdfast/host/internal";
import { writeWholeText } from "../files/folders.ts";

/** The path of the file that stores the size limit. @param volumePath - Without symbolic links. */
export function capPathOf(volumePath: string): string {
  return `${volumePath}.max-size`;
}

/** Reads the size limit; Infinity if none is recorded. @throws RangeError if the file holds no number. */
export async function readCap(path: string): Promise<number> {
  const text = await readTextIfPresent(path);
  if (text === undefined) return Infinity;
  if (!/^\d+\s*$/.test(text))
    throw new RangeError("it does not contain a number of bytes: correct or delete it");
  return Number(text);
}

/**
 * Stores the size limit; Infinity removes it. A failure is only a warning: a database on a full disk must open, so that data can be
 * deleted.
 */
export async function recordCap(path: string, maxSizeBytes: number): Promise<void> {
  try {
    if (maxSizeBytes > Number.MAX_SAFE_INTEGER) await rm(path, { force: true });
    else await replace(path, `${Math.floor(maxSizeBytes)}\n`);
  } catch (error) {
    const message = `commands will not know this maxSizeBytes: ${messageOf(error)}`;
    process.emitWarning(visible(message), { type: "HoldfastWarning", code: "ERR_HOLDFAST_FILE" });
  }
}

async function replace(path: string, text: string): Promise<void> {
  if ((await readTextIfPresent(path)) !== text) await writeWholeText(path, text, "durable");
}

function readTextIfPresent(path: string): Promise<string | undefined> {
  return unlessError(readTextFile(path), "ENOENT");
}
