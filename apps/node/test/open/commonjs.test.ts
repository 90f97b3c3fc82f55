/* `require` of the installed package. */
import { execFile } from "node:child_process";
import { dirname } from "node:path";
import { promisify } from "node:util";
import { expect, inject, test } from "vitest";
import { newFolder } from "./stage.ts";

async function run(text: string, ...flags: readonly string[]): Promise<string> {
  const words = [...flags, "-e", `(async (folder) => {${text}})(process.argv[1])`, await newFolder()];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, words, {
    cwd: dirname(inject("packages")),
  });
  return stdout + stderr;
}

test("a process that requires and imports the package has one copy of it", async () => {
  const said = await run(`
    for (const [name, value] of [["holdfast", "open"], ["holdfast/level", "HoldfastLevel"]])
      console.log(typeof require(name)[value], require(name)[value] === (await import(name))[value]);`);

  expect(said).toBe("function true\nfunction true\n");
});

test("a loader that cannot require modules gets a build whose subpaths share their classes", async () => {
  const text = `
    const { open, HoldfastError } = require("holdfast");
    const level = new (require("holdfast/level").HoldfastLevel)(folder + "-level");
    await level.put("ada", "1815");
    const db = await open(folder);
    await db.put("ada", await level.get("ada"));
    const missing = new (require("holdfast/level").HoldfastLevel)("memory:none");
    const error = await missing.open().catch((error) => error.cause);
    console.log(require.resolve("holdfast").endsWith("commonjs/index.js"), await db.get("ada"), error instanceof HoldfastError);`;

  expect(await run(text, "--no-experimental-require-module")).toBe("true 1815 true\n");
});

test("bundlers are told to ignore each import of an optional package", async () => {
  const said = await run(`
    const { readdirSync, readFileSync } = require("node:fs");
    const dist = require("node:path").dirname(require.resolve("holdfast")) + "/../module/";
    for (const name of readdirSync(dist).filter((name) => name.endsWith(".js")))
      for (const [call] of readFileSync(dist + name, "utf8").matchAll(/(?<![.\\w]|async )import\\([^"][^)]*\\)/g))
        console.log(/webpackIgnore.*turbopackIgnore/.test(call) ? "ignored" : call);`);

  expect(said).toBe("ignored\nignored\n");
});
