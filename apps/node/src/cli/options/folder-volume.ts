/* Finds the volume of a folder. This needs the drivers, so folder-argument.ts loads it late. */
import { existsSync } from "node:fs";
import { devicePath } from "@holdfast/block-device/internal";
import { factsOfPath, isOfFolder } from "@holdfast/volume-node";

export { volumeInFolder } from "@holdfast/volume-node";
export { VOLUME_NAME } from "@holdfast/volume/internal";

/** True if the URL names the volume of a folder, which grows as needed. */
export async function isGrowingFile(url: string): Promise<boolean> {
  const path = devicePath(url);
  return (
    path !== undefined && existsSync(path) && factsOfPath(path)?.isFile() === true && (await isOfFolder(url))
  );
}
