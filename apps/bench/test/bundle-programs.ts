/*
 * The suites start dozens of processes. At the sizes of tests, loading modules one by one is most of their work.
 */
import { mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "rolldown";

const PACKAGE = fileURLToPath(new URL("..", import.meta.url));

/** Makes the suites start bundles. Returns the function that undoes it. */
export async function bundlePrograms(): Promise<() => Promise<void>> {
  const programs = (await readdir(join(PACKAGE, "src"), { recursive: true }))
    .filter((path) => path.endsWith("-process.ts"))
    .map((path) => path.slice(0, -".ts".length));
  // External libraries are found from here.
  const folder = await mkdtemp(join(PACKAGE, "node_modules", ".programs-"));
  await writeFile(join(folder, "package.json"), JSON.stringify({ type: "module" }));
  await build({
    input: Object.fromEntries(programs.map((name) => [name, join(PACKAGE, "dist", `${name}.js`)])),
    // These have native parts, or would take longer to bundle than to load.
    external: ["classic-level", "lmdb", "pg", /^@aws-sdk\//],
    platform: "node",
    output: { dir: folder, comments: false },
  });
  process.env["HOLDFAST_BENCH_PROGRAMS"] = folder;
  return async () => {
    delete process.env["HOLDFAST_BENCH_PROGRAMS"];
    await rm(folder, { recursive: true });
  };
}
