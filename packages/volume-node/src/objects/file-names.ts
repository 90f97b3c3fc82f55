/*
 * Names of objects as paths. Each part between slashes is a file name as it is, with two exceptions, both marked by "%%":
 *
 *   - A part that is empty, "." or "..", or contains NUL or "%%", gets "%%" in front, with "%" as "%25" and NUL as "%00".
 *   - "%%file" or "%%folder" at the end chooses between an object and a folder of the same name.
 *
 * A single "%" means nothing, since it is common in names that come from URLs.
 */

const MARK = "%%";

/** Makes a file name mean the object, not the folder. */
export const FILE_SUFFIX = "%%file";

/** The object or folder that a path names. */
export interface NamedPath {
  /** The name of an object. With "/" appended, the prefix of a folder. */
  readonly name: string;
  readonly wanted: "file" | "folder" | "any";
}

/** The file name for one part of an object's name. */
export function fileNameOf(part: string): string {
  const isPlain = !/^\.{0,2}$/.test(part) && !part.includes("\0") && !part.includes(MARK);
  return isPlain ? part : MARK + part.replaceAll("%", "%25").replaceAll("\0", "%00");
}

/** Converts a path to an object's name. Undefined if no name maps to this path. */
export function parsePath(path: string): NamedPath | undefined {
  const parts = path.split("/").map((fileName) => partOf(fileName.replace(/(?<=.)%%(?:file|folder)$/s, "")));
  if (parts.includes(undefined)) return undefined;
  const name = parts.join("/");
  if (path.endsWith(FILE_SUFFIX)) return { name, wanted: "file" };
  return { name, wanted: path.endsWith("%%folder") ? "folder" : "any" };
}

/** True for "config.json", "model.h5" and ".git"; false for "v1.2" and "Llama-3.1-8B". */
export function hasExtension(name: string): boolean {
  return /\.[a-z][a-z\d]*$/i.test(name);
}

function partOf(fileName: string): string | undefined {
  const part = fileName.startsWith(MARK)
    ? fileName.slice(MARK.length).replaceAll(/%25|%00/g, decodeURIComponent)
    : fileName;
  return fileNameOf(part) === fileName ? part : undefined;
}
