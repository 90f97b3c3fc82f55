import { existsSync } from "node:fs";
import { endsAsFolder, factsOfPath } from "@holdfast/volume-node";

/** True for a URL, an existing folder, and a path that ends with a slash. Any other word names a backup file. */
export function isBackupAddress(word: string): boolean {
  if (/^[a-z][a-z\d+]+:\/\//i.test(word) || endsAsFolder(word)) return true;
  return word !== "-" && existsSync(word) && factsOfPath(word)?.isDirectory() === true;
}
