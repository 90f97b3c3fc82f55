/* Refuses a new database in the output of a build. Servers that change into that folder, as the one of Next.js does, put "./data" there. */
import { existsSync, realpathSync } from "node:fs";
import { basename, dirname, resolve, sep } from "node:path";
import { LocationError } from "./errors.ts";

/** Folder names that are unique to a build tool, which empties the folder at each build. */
const NAMES: ReadonlyMap<string, string> = new Map([
  [".next", "Next.js"],
  [".nuxt", "Nuxt"],
  [".output", "Nitro"],
  [".svelte-kit", "SvelteKit"],
]);

/** Files that together identify a tool's output in a folder with a generic name, such as "build" or "dist". */
const MARKERS: ReadonlyMap<string, readonly string[]> = new Map([
  ["Next.js", ["BUILD_ID", "required-server-files.json"]],
  ["Nitro", ["nitro.json", "server"]],
  ["SvelteKit", ["handler.js", "client/_app/version.json"]],
  ["Astro", ["server/entry.mjs", "client"]],
  ["React Router", ["server/index.js", "client/assets"]],
  ["NestJS", ["main.js", "../nest-cli.json"]],
  ["Vite", [".vite/manifest.json"]],
]);

/** Checks the folder of a database that is about to be created. The folder need not exist. @throws {@link LocationError} */
export function checkOutsideBuildOutput(folder: string): void {
  const output = outputAround(realPathOf(resolve(folder)));
  if (output === undefined) return;
  throw new LocationError(
    folder,
    "build-output",
    new Error(`${output.place} is the output of ${output.tool}`),
  );
}

/** A build deletes a link, and not the folder that it leads to. */
function realPathOf(path: string): string {
  if (existsSync(path)) return realpathSync(path);
  return path === dirname(path) ? path : resolve(realPathOf(dirname(path)), basename(path));
}

function outputAround(place: string): { readonly place: string; readonly tool: string } | undefined {
  const tool = builderOf(place);
  if (tool !== undefined) return { place, tool };
  return place === dirname(place) ? undefined : outputAround(dirname(place));
}

function builderOf(folder: string): string | undefined {
  const named = NAMES.get(basename(folder));
  if (named !== undefined) return named;
  const has = (file: string): boolean => existsSync([folder, file].join(sep));
  // Output that was deployed without its project, for example to /app in an image, is not built again.
  if (!has("../package.json")) return undefined;
  return [...MARKERS].find(([, files]) => files.every(has))?.[0];
}
