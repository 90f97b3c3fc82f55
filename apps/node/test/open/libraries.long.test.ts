/* The libraries that are installed with the package are the ones that run, so a user's update takes effect. */
import { execFile } from "node:child_process";
import { cp, mkdir, readFile, symlink, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { bundledLibraries, bundleProgram, installedLibraries } from "@holdfast/dev";
import { newFolder } from "@holdfast/workplace";
import { expect, inject, test } from "vitest";

const PACKAGE = join(inject("packages"), "holdfast");
const COMMAND = "node_modules/holdfast/dist/command/holdfast.cjs";
const DEPENDENCIES = installedLibraries().filter(({ name, place }) => place === `node_modules/${name}`);

/** Stands in for each function and class of a changed library. Loading it prints nothing. */
const CHANGED = `function changed() {
  process.getBuiltinModule("node:fs").writeSync(1, "the changed copy runs");
  process.exit(0);
}
changed.validate = changed;`;

const PROGRAMS = [
  {
    name: "abstract-level",
    exports: ["AbstractLevel", "AbstractIterator", "AbstractSnapshot", "AbstractSublevel"],
    ways: ["import"],
    entry: "holdfast/level",
    use: 'new holdfast.HoldfastLevel("data");',
  },
  {
    name: "croner",
    exports: ["Cron"],
    ways: ["import", "bundled require"],
    entry: "holdfast",
    use: 'await (await (await holdfast.open(":memory:")).queue("reports")).schedule("nightly", { cron: "0 3 * * *" });',
  },
  {
    name: "mrmime",
    exports: ["lookup"],
    ways: ["require"],
    entry: "holdfast",
    use: `const db = await holdfast.open("data");
      await (await db.objects("files")).put("note.txt", "text");
      const handler = holdfast.createObjectHandler(await holdfast.openVolume("data/volume.hf"), { stores: ["files"] });
      const server = process.getBuiltinModule("node:http").createServer(handler);
      await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
      await fetch("http://127.0.0.1:" + server.address().port + "/files/note.txt");`,
  },
];

const IMPORT = "import data people.csv --key id --dry-run";
const COMMANDS = [
  {
    name: "@exodus/bytes",
    exports: ["getBOMEncoding", "TextDecoder"],
    line: `${IMPORT} --encoding windows-1252`,
  },
  { name: "csv-parse", exports: ["parse"], line: IMPORT },
  { name: "csv-stringify", exports: ["stringify"], line: "export data - --format csv" },
  { name: "pino", exports: ["pino"], line: "run data" },
];

/** A project that has the package with its dependencies and nothing else. One of them is changed. */
async function projectWith(changed: {
  readonly name: string;
  readonly exports: readonly string[];
}): Promise<string> {
  const project = dirname(await newFolder());
  const filter = (path: string) => !/bytecode-|node_modules$/.test(path);
  await cp(PACKAGE, join(project, "node_modules/holdfast"), { recursive: true, filter });
  for (const { name, folder, place } of DEPENDENCIES) {
    await mkdir(dirname(join(project, place)), { recursive: true });
    if (name !== changed.name) await symlink(folder, join(project, place), "junction");
  }
  const library = join(project, "node_modules", changed.name);
  await mkdir(library);
  await writeFile(join(library, "package.json"), '{ "exports": { ".": "./index.js", "./*": "./index.js" } }');
  await writeFile(
    join(library, "index.js"),
    CHANGED + changed.exports.map((name) => `exports.${name} = changed;`).join(""),
  );
  await writeFile(join(project, "people.csv"), "id,born\nada,1815\n");
  await promisify(execFile)(process.execPath, [inject("command"), "init", join(project, "data")]);
  return project;
}

async function node(cwd: string, words: readonly string[]): Promise<string> {
  const env = { ...process.env, HOLDFAST_BYTECODE: "off", NODE_PATH: "" };
  return (await promisify(execFile)(process.execPath, words, { cwd, env })).stdout;
}

test("these tests change each dependency", () => {
  expect(new Set([...PROGRAMS, ...COMMANDS].map(({ name }) => name))).toEqual(
    new Set(DEPENDENCIES.map(({ name }) => name)),
  );
});

test.each(COMMANDS)("the command runs the installed copy of $name", async (library) => {
  expect(await node(await projectWith(library), [COMMAND, ...library.line.split(" ")])).toBe(
    "the changed copy runs",
  );
});

test.each(PROGRAMS.flatMap((library) => library.ways.map((way) => ({ ...library, way }))))(
  "a program runs the installed copy of $name by $way, also after a deploy has deleted it",
  async ({ entry, use, way, ...library }) => {
    const project = await projectWith(library);
    await writeFile(
      join(project, "main.cjs"),
      `(async () => {
        const holdfast = await ${way === "import" ? "import" : "require"}("${entry}");
        process.getBuiltinModule("node:fs").rmSync("node_modules", { recursive: true });
        ${use}
        process.exit(0);
      })();`,
    );
    const file = way === "bundled require" ? "bundle.mjs" : "main.cjs";
    if (file !== "main.cjs") await bundleProgram(join(project, "main.cjs"), join(project, file));

    expect(await node(project, [file])).toBe("the changed copy runs");
  },
);

test("the command loads a library that is an ES module, although Node.js cannot require one", async () => {
  const project = await projectWith({ name: "pino", exports: [] });
  await writeFile(join(project, "people.csv"), "id,price\nada,\u0080\n", "latin1");
  const words = `${IMPORT} --encoding windows-1252`.split(" ");

  expect(await node(project, ["--no-experimental-require-module", COMMAND, ...words])).toContain("€");
});

test.each(["pino", "sonic-boom"])("the build refuses to bundle %s, which users install", (name) => {
  const files = installedLibraries().flatMap((one) =>
    one.name === name ? [join(one.folder, "index.js")] : [],
  );

  expect(() => bundledLibraries(files)).toThrow(`both bundled and installed with the package: ${name}`);
});

test("the package lists the version of each library whose code it has, and the manual names all libraries", async () => {
  const read = (file: string) => readFile(join(PACKAGE, "dist", file), "utf8");
  const code = (await read("module/_code.js")) + (await read("command/_code.js"));
  const sources = code.matchAll(/^\/\/ node_modules\/\.pnpm\/([^/_]+)/gm);
  const { components } = JSON.parse(await read("bundled.cdx.json")) as {
    readonly components: readonly { readonly name: string; readonly version: string }[];
  };
  const manual = await readFile(new URL("../../../../docs/reference/installing.md", import.meta.url), "utf8");

  expect(new Set(components.map(({ name, version }) => `${name.replace("/", "+")}@${version}`))).toEqual(
    new Set(Array.from(sources, ([, library]) => library)),
  );
  expect([...components, ...DEPENDENCIES].filter(({ name }) => !manual.includes(`\`${name}\``))).toEqual([]);
});
