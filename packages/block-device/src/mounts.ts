/* The mount that holds a file. */
import { currentHost, type Mount } from "@holdfast/host";
import { realPath } from "./file-calls.ts";

export type { Mount };

/** The mount of `path`; undefined if the system does not tell. */
export async function mountOf(path: string): Promise<Mount | undefined> {
  try {
    return await currentHost().files.mountOf(await realPath(path));
  } catch {
    // Nothing is concluded from a file system that is not known.
    return undefined;
  }
}
