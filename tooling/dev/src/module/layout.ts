/* The loader declares the files that it reads. It is compiled after these tools, so they cannot import it statically. */
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { ROOT } from "../workspace.ts";

/** The compiled `apps/node/src/loader`. */
export const LOADER_FOLDER: string = join(ROOT, "apps/node/dist/loader");

/** The constants of the loader's `code.ts`. */
export type Layout = Readonly<Record<"CODE_FILE" | "CODE_START" | "LIBRARY_CODE" | "LOADER", string>>;

/** The app must have been compiled. */
export async function readLayout(): Promise<Layout> {
  return (await import(pathToFileURL(join(LOADER_FOLDER, "code.js")).href)) as Layout;
}
