/* The path of a database's folder is accepted in place of the path of its volume. */
import { existsSync } from "node:fs";
import { sep } from "node:path";
import { devicePath } from "@holdfast/block-device/internal";
import { VOLUME_NAME } from "@holdfast/volume/internal";
import { factsOfPath } from "./file-facts.ts";

/** True if a path ends with a separator, and so names a folder even before that exists. */
export function endsAsFolder(path: string): boolean {
  return path.endsWith("/") || path.endsWith(sep);
}

/** If the URL names a folder: the path of the volume in it, whether that exists or not. */
export function volumeInFolder(url: string): string | undefined {
  const path = devicePath(url);
  if (path === undefined || !existsSync(path) || factsOfPath(path)?.isDirectory() !== true) return undefined;
  // `join` would drop the "./" that keeps a name with a colon from being a URL.
  return `${path}${endsAsFolder(path) ? "" : "/"}${VOLUME_NAME}`;
}
