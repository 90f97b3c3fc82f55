/* A database in the output of a build is lost at the next build. */
import { mkdir, realpath, symlink, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { newFolder } from "@holdfast/workplace";
import { expect, onTestFinished, test, vi } from "vitest";
import { warnOfBuildOutput } from "../src/build-output.ts";
import { openPatiently } from "./stage.ts";

/** A project with these empty files, and the warnings from now on. */
async function projectWith(...files: readonly string[]): Promise<{ root: string; warnings: string[] }> {
  const root = await realpath(dirname(await newFolder()));
  for (const file of files) {
    await mkdir(dirname(join(root, file)), { recursive: true });
    await writeFile(join(root, file), "");
  }
  const warnings: string[] = [];
  const spy = vi.spyOn(process, "emitWarning").mockImplementation((message, options) => {
    if (Reflect.get(Object(options), "code") === "location.in-build-output") warnings.push(String(message));
  });
  onTestFinished(() => spy.mockRestore());
  return { root, warnings };
}

test("new databases inside .next give one warning", async () => {
  const { root, warnings } = await projectWith();
  const folder = join(root, ".next/standalone/data");

  for (const path of [folder, `${folder}-2`]) await (await openPatiently(path)).close();

  expect(warnings).toEqual([
    expect.stringContaining(`${folder} is inside ${join(root, ".next")}, the output of Next.js`),
  ]);
});

test("a database that exists gives no warning", async () => {
  const { root, warnings } = await projectWith("package.json");
  await (await openPatiently(join(root, "out/data"))).close();
  for (const file of ["BUILD_ID", "required-server-files.json"]) await writeFile(join(root, "out", file), "");

  await (await openPatiently(join(root, "out/data"))).close();

  expect(warnings).toEqual([]);
});

test.for([
  ["Nuxt", ".nuxt", []],
  ["Nitro", ".output", []],
  ["SvelteKit", ".svelte-kit", []],
  ["Next.js", "out", ["BUILD_ID", "required-server-files.json"]],
  ["Nitro", "dist", ["nitro.json", "server/index.mjs"]],
  ["SvelteKit", "build", ["handler.js", "client/_app/version.json"]],
  ["Astro", "dist", ["server/entry.mjs", "client/index.html"]],
  ["React Router", "build", ["server/index.js", "client/assets/root.js"]],
  ["NestJS", "dist", ["main.js", "../nest-cli.json"]],
  ["Vite", "dist", [".vite/manifest.json"]],
] as const)("the output of %s in %s is recognised", async ([tool, output, files]) => {
  const inside = [...files, "server/data/volume.hf"].map((file) => `${output}/${file}`);
  const { root, warnings } = await projectWith("package.json", ...inside);

  warnOfBuildOutput(join(root, output, "server/data"));

  expect(warnings).toEqual([expect.stringContaining(`${join(root, output)}, the output of ${tool},`)]);
});

test.for([
  [
    "an ordinary folder named build",
    "build/data",
    ["package.json", "build/index.js", "build/server/index.js"],
  ],
  ["an ordinary folder named dist", "dist/data", ["package.json", "dist/main.js"]],
  ["the project beside its output", "data", ["package.json", ".next/BUILD_ID", "nest-cli.json", "main.js"]],
  ["output that was deployed alone", "app/data", ["app/nitro.json", "app/server/index.mjs"]],
] as const)("%s gives no warning", async ([, folder, files]) => {
  const { root, warnings } = await projectWith(...files, `${folder}/volume.hf`);

  warnOfBuildOutput(join(root, folder));

  expect(warnings).toEqual([]);
});

test("a link that leads out of the output gives no warning", async () => {
  const { root, warnings } = await projectWith(".next/BUILD_ID", "kept/volume.hf");
  await symlink(join(root, "kept"), join(root, ".next/data"), "junction");

  warnOfBuildOutput(join(root, ".next/data"));

  expect(warnings).toEqual([]);
});
