/* Warns of a new database in the output of a build. Servers that change into that folder, as the one of Next.js does, put "./data" there. */
import { existsSync, realpathSync } from "node:fs";
import { basename, dirname, sep } from "node:path";
import { warnProgrammer } from "@holdfast/environment/internal";

/** Folders that a tool empties at each build, and that nobody else names so. */
const NAMES: ReadonlyMap<string, string> = new Map([
  [".next", "Next.js"],
  [".nuxt", "Nuxt"],
  [".output", "Nitro"],
  [".svelte-kit", "SvelteKit"],
]);

/** Output under any other name, such as "build" or "dist", has all these files. */
const MARKERS: ReadonlyMap<string, readonly string[]> = new Map([
  ["Next.js", ["BUILD_ID", "required-server-files.json"]],
  ["Nitro", ["nitro.json", "server"]],
  ["SvelteKit", ["handler.js", "client/_app/version.json"]],
  ["Astro", ["server/entry.mjs", "client"]],
  ["React Router", ["server/index.js", "client/assets"]],
  ["NestJS", ["main.js", "../nest-cli.json"]],
  ["Vite", [".vite/manifest.json"]],
]);

/** A program with a database for each customer is told once. */
const told: Set<string> = new Set();

/** Call it for the folder of a database that was just created. */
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
