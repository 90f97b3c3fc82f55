/* Warns of a new database in the output of a build. Servers that change into that folder, as the one of Next.js does, put "./data" there. */
import { existsSync, realpathSync } from "node:fs";
import { basename, dirname, sep } from "node:path";
import { warnProgrammer } from "@holdfast/environment/internal";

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

/** The output folders that were already warned of, so that a program with many databases gets one warning. */
const told: Set<string> = new Set();

/** Warns if the folder of a newly created database is inside a build's output. */
export function warnOfBuildOutput(folder: string): void {
  // A build deletes a link, and not the folder that it leads to.
  const path = realpathSync(folder);
  const { place, tool } = outputAround(path) ?? {};
  if (place === undefined || told.has(place)) return;
  told.add(place);
  warnProgrammer(
    "location.in-build-output",
    `the new database ${path} is inside ${place}, the output of ${tool}, where the next build may delete it: give it an absolute path outside that folder`,
  );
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
