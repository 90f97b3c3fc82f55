/* A database in the output of a build is lost at the next build. */
import { existsSync } from "node:fs";
import { mkdir, realpath, symlink, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { newFolder } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { checkOutsideBuildOutput } from "../src/opening/build-output.ts";
import { openHere, openPatiently } from "./stage.ts";

/** A project with these empty files. */
async function projectWith(...files: readonly string[]): Promise<string> {
  const root = await realpath(dirname(await newFolder()));
  for (const file of files) {
    await mkdir(dirname(join(root, file)), { recursive: true });
    await writeFile(join(root, file), "");
  }
  return root;
}

test("a new database inside .next is refused, and leaves no folder", async () => {
  const root = await projectWith();

  await expect(openPatiently(join(root, ".next/standalone/data"))).rejects.toMatchObject({
    code: "ERR_HOLDFAST_LOCATION",
    facts: { problem: "build-output" },
    message: expect.stringContaining(`${join(root, ".next")} is the output of Next.js`),
  });

  expect(existsSync(join(root, ".next"))).toBe(false);
});

test("create: true makes a database inside .next, which then opens without the option", async () => {
  const folder = join(await projectWith(), ".next/standalone/data");
  const created = await openPatiently(folder, { create: true });
  await created.put("order", 1);
  await created.close();

  expect(await (await openHere(folder)).get("order")).toBe(1);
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
  const inside = files.map((file) => `${output}/${file}`);
  const root = await projectWith("package.json", ...inside);

  expect(() => checkOutsideBuildOutput(join(root, output, "server/data"))).toThrow(
    `${join(root, output)} is the output of ${tool})`,
  );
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
] as const)("%s is accepted", async ([, folder, files]) => {
  const root = await projectWith(...files, `${folder}/volume.hf`);

  expect(() => checkOutsideBuildOutput(join(root, folder))).not.toThrow();
});

test("a link that leads out of the output is accepted", async () => {
  const root = await projectWith(".next/BUILD_ID", "kept/volume.hf");
  await symlink(join(root, "kept"), join(root, ".next/data"), "junction");

  expect(() => checkOutsideBuildOutput(join(root, ".next/data/new"))).not.toThrow();
});
