/*
 * The names of datasets: parts that are easy to type and to read, joined by slashes.
 */
import { checkText, withoutSecrets } from "@holdfast/environment/internal";

/** Number of the dataset that every volume has. */
export const MAIN_DATASET = 1n;

/** The name of the dataset that every volume has. */
export const MAIN_DATASET_NAME = "main";

/** The maximum characters in one part of a name, as for a file name. */
export const DATASET_PART_LENGTH_MAX = 255;

/** The maximum characters in a whole name. */
export const DATASET_NAME_LENGTH_MAX = 1024;

/**
 * The maximum number of parts in a whole name. One commit creates them all, and each lookup of a dataset reads all its
 * ancestors.
 */
export const DATASET_DEPTH_MAX = 32;

const PART = /^[A-Za-z0-9][A-Za-z0-9._-]*$/;

/** True if a dataset can have this name. */
export function isDatasetName(name: string): boolean {
  checkText("name", name);
  if (name.length > DATASET_NAME_LENGTH_MAX) return false;
  const parts = name.split("/");
  return (
    parts.length <= DATASET_DEPTH_MAX &&
    parts.every((part) => part.length <= DATASET_PART_LENGTH_MAX && PART.test(part))
  );
}

/** @throws RangeError unless a dataset can have this name. */
export function checkDatasetName(argument: string, name: string): void {
  checkText(argument, name);
  if (!isDatasetName(name))
    throw new RangeError(
      `"${withoutSecrets(name)}" cannot name a dataset: use 1 to ${DATASET_PART_LENGTH_MAX} letters, digits, dots, dashes and underscores, with a letter or digit first; "/" joins up to ${DATASET_DEPTH_MAX} such parts, ${DATASET_NAME_LENGTH_MAX} characters in all`,
    );
}
