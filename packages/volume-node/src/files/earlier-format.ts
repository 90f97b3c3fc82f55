import { FORMAT_VERSION } from "@holdfast/volume/internal";
import { superOf } from "./super-of.ts";

/** True if joining would upgrade the volume, which cannot be undone. A command that only reads must then not join. */
export async function hasEarlierFormat(url: string, signal?: AbortSignal): Promise<boolean> {
  return (await superOf(url, undefined, signal)).superBlock.formatVersion < FORMAT_VERSION;
}
