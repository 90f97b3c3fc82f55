/* `require` and `import` of the installed package. */
import { execFile } from "node:child_process";
import { dirname } from "node:path";
import { promisify } from "node:util";
import { newFolder } from "@holdfast/workplace";
import { expect, inject, test } from "vitest";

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

test("a tracer with the conditions of a bundler finds the files that Node.js loads", async () => {
  const text = `
    const { resolve } = await import("data:text/javascript,export const resolve = (...given) => import.meta.resolve(...given)");
    for (const name of ["holdfast", "holdfast/keyv"]) console.log(require.resolve(name), resolve(name, "file://" + process.cwd() + "/"));`;
  const flags = ["--experimental-import-meta-resolve", "--no-warnings"];
  const conditions = ["module", "production", "bun", "deno"].map((name) => `--conditions=${name}`);

  const found = await run(text, ...flags);

  expect(found).toMatch(/index\.js file:.*index\.js\n.*keyv\.js file:.*keyv\.js\n$/);
  expect(await run(text, ...flags, ...conditions)).toBe(found);
});

test("an adapter uses the copy of its package that the program has, by import and by require", async () => {
  const said = await run(`
    const [imported, required] = [await import("holdfast/keyv"), require("holdfast/keyv")];
    const own = require("node:module").createRequire(require.resolve("holdfast"));
    const { Keyv } = await import("file://" + own.resolve("keyv").replace(/cjs$/, "mjs"));
    console.log(imported.createKeyv(":memory:") instanceof Keyv, required.createKeyv(":memory:") instanceof own("keyv").Keyv);`);

  expect(said).toBe("true true\n");
});

test("a program that imports the file for require gets its names", async () => {
  const said = await run(`console.log(typeof (await import("file://" + require.resolve("holdfast"))).open);`);

  expect(said).toBe("function\n");
});

test("a stack trace leads to the line in the installed file", async () => {
  const said = await run(`
    const { stack } = await require("holdfast").open(":memory:", { readOnly: true }).catch((error) => error);
    const [, file, line] = /\\((.*):(\\d+):\\d+\\)/.exec(stack);
    console.log(require("node:fs").readFileSync(file, "utf8").split("\\n")[line - 1]);`);

  expect(said).toContain("readOnly needs a database that exists");
});

test("the code of the backup is compiled only for its option, and the SDK is not loaded for a folder", async () => {
  const said = await run(`
    const vm = require("node:vm");
    const sources = [];
    vm.Script = new Proxy(vm.Script, { construct: (Script, given) => sources.push(given[0]) && new Script(...given) });
    const report = () => console.log(...["HFPIECE", "s3:PutObject"].map((mark) => sources.some((source) => source.includes(mark))));
    const { open } = require("holdfast");
    const db = await open(folder);
    await db.put("ada", 1815);
    await db.status();
    await db.close();
    report();
    await open(folder, { backup: folder + "/copies" }).catch(({ code }) => console.log(code));
    report();
    console.log(Object.keys(require.cache).some((path) => path.includes("aws-sdk")));`);

  expect(said).toBe("false false\nERR_HOLDFAST_BACKUP_REFUSED\ntrue true\nfalse\n");
});

/** Collects the names of the scripts that run. */
const SPY = `
  const vm = require("node:vm");
  const code = require(require("node:path").join(require.resolve("holdfast"), "../_code.js"));
  const names = new Map(Object.entries(code.scripts).map(([name, { source }]) => [source, name]));
  const ran = [];
  vm.Script = new Proxy(vm.Script, { construct: (Script, given) => (ran.push(names.get(given[0])), new Script(...given)) });`;

// If one of the next two tests fails after a change of the start, run `npm run first-modules`.
test("a first write runs about half of the code, and a handler's code runs at its first use", async () => {
  const said = await run(`${SPY}
    const { open, createStatusHandler } = require("holdfast");
    const db = await open(folder);
    await db.put("ada", 1815);
    const size = (some) => some.reduce((sum, name) => sum + (code.scripts[name]?.source.length ?? 0), 0);
    const hasHttp = () => ran.some((name) => name?.startsWith("_http"));
    console.log(size(ran) < 0.55 * size([...names.values()]), hasHttp());
    console.log(typeof createStatusHandler(db), hasHttp(), createStatusHandler.name);
    await db.close();`);

  expect(said).toBe("true false\nfunction true createStatusHandler\n");
});

// A late script may read any first one while it runs, so the reverse would be a circle.
test("no first script needs a late one in order to run", async () => {
  const said = await run(`${SPY}
    require("holdfast");
    const library = globalThis[Symbol.for("holdfast." + code.build)];
    const first = [...names.values()].filter((name) => /^_[\\w-]+(?<!-late)\\.[\\w-]+\\.js$/.test(name));
    for (const name of first.filter((name) => !/^_(adapters|level)/.test(name))) library.require(name);
    console.log(first.length > 20, ran.filter((name) => name?.includes("-late")));`);

  expect(said).toBe("true []\n");
});

test("a feature can be used first after a deploy has deleted the package", async () => {
  const said = await run(`
    const fs = require("node:fs");
    const installed = require("node:path").dirname(require.resolve("holdfast/package.json"));
    const copy = folder + "-package";
    fs.cpSync(installed + "/dist", copy + "/dist", { recursive: true, filter: (path) => !/bytecode-|man$|\\.d\\.ts$/.test(path) });
    fs.symlinkSync(installed + "/node_modules", copy + "/node_modules");
    const { open } = require(copy + "/dist/commonjs/index.js");
    fs.rmSync(copy, { recursive: true });
    const db = await open(folder);
    const users = await db.collection("users", { indexes: { year: { fields: ["year"] } } });
    await users.put("ada", { year: 1815 });
    await (await db.queue("mails")).add("ada");
    console.log(await users.count({ where: { year: 1815 } }));
    await db.close();`);

  expect(said).toBe("1\n");
});

test.each(["24.16.0", "26.0.9"])("Node.js %s is refused before a database is touched", async (version) => {
  const said = await run(`
    Object.defineProperty(process.versions, "node", { value: "${version}" });
    await import("holdfast").catch(({ message }) => console.log(message));`);

  expect(said).toBe(`Holdfast needs Node.js 26.1 or later, and this is ${version}\n`);
});
