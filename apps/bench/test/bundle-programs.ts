/*
 * The suites start dozens of processes. At the sizes of tests, loading modules one by one is most of their work.
 */
import { mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { build, type Plugin } from "rolldown";

const PACKAGE = fileURLToPath(new URL("..", import.meta.url));

/** The modules of the installed package, by the names that the workspace has for them. */
const INSTALLED: Readonly<Record<string, string>> = { holdfast: "index.js", "@holdfast/level": "level.js" };

/**
 * Makes the suites start bundles. Returns the function that undoes it.
 *
 * @param packages - A `node_modules` that has `holdfast`, which then need not be bundled again.
 */
export async function bundlePrograms(packages: string | undefined): Promise<() => Promise<void>> {
  const programs = (await readdir(join(PACKAGE, "src"), { recursive: true }))
    .filter((path) => path.endsWith("-process.ts"))
    .map((path) => path.slice(0, -".ts".length));
  // External libraries are found from here.
  const folder = await mkdtemp(join(PACKAGE, "node_modules", ".programs-"));
  await writeFile(join(folder, "package.json"), JSON.stringify({ type: "module" }));
  await build({
    input: Object.fromEntries(programs.map((name) => [name, join(PACKAGE, "dist", `${name}.js`)])),
    // These have native parts, or would take longer to bundle than to load.
    external: ["bullmq", "classic-level", "lmdb", /^@aws-sdk\//],
    platform: "node",
    plugins: packages === undefined ? [] : [installedIn(packages)],
    output: { dir: folder, comments: false },
  });
  process.env["HOLDFAST_BENCH_PROGRAMS"] = folder;
  return async () => {
    delete process.env["HOLDFAST_BENCH_PROGRAMS"];
    await rm(folder, { recursive: true });
  };
}

function installedIn(packages: string): Plugin {
  return {
    name: "installed",
    resolveId: {
      filter: { id: /^(?:holdfast|@holdfast\/level)$/ },
      handler: (name) => ({
        id: join(packages, "holdfast/dist/module", INSTALLED[name] ?? ""),
        external: "absolute",
      }),
    },
  };
}
