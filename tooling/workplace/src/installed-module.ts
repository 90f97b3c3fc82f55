import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { inject } from "vitest";

declare module "vitest" {
  interface ProvidedContext {
    /** Path of the command. */
    readonly command: string;
    /** A `node_modules` that has `holdfast`. */
    readonly packages: string;
  }
}

/** URL of `holdfast` for the programs of tests. The bundle loads in a fraction of the time that the hundreds of modules in `dist` take. */
export const HOLDFAST: string = pathToFileURL(join(inject("packages"), "holdfast/dist/module/index.js")).href;
