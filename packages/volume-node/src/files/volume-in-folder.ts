/* The path of a database's folder is accepted in place of the path of its volume. */
import { existsSync } from "node:fs";
import { basename, dirname, sep } from "node:path";
import { devicePath } from "@holdfast/block-device/internal";
import { FOLDER_LABEL } from "@holdfast/volume/internal";
import { factsOfPath } from "./file-facts.ts";

/** The name of the volume in its folder. */
export const VOLUME_NAME = "volume.hf";

/** The label that a user has chosen; empty for the default label of a folder. */
export function givenLabel(label: string): string {
  return label === FOLDER_LABEL ? "" : label;
}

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

/** The name of a volume for display: the folder of a database, otherwise the URL. */
export function locationOf(url: string): string {
  const path = devicePath(url);
  return path !== undefined && basename(path) === VOLUME_NAME && dirname(path) !== "." ? dirname(path) : url;
}
