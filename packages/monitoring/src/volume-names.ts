/* The names by which a user knows a volume. */
import { basename, dirname } from "node:path";
import { devicePath } from "@holdfast/block-device/internal";
import { FOLDER_LABEL, VOLUME_NAME } from "@holdfast/volume/internal";

/** The label that a user has chosen; empty for the default label of a folder. */
export function givenLabel(label: string): string {
  return label === FOLDER_LABEL ? "" : label;
}

/** The name of a volume for display: the folder of a database, otherwise the URL. */
export function locationOf(url: string): string {
  const path = devicePath(url);
  return path !== undefined && basename(path) === VOLUME_NAME && dirname(path) !== "." ? dirname(path) : url;
}
