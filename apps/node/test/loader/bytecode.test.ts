/* Programs start from the bytecode that an earlier process has saved in the package. */
import { execFile } from "node:child_process";
import { chown, cp, readdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { newFolder } from "@holdfast/workplace";
import { expect, inject, test } from "vitest";

/** Notes for each chunk whether V8 has taken its bytecode. */
const SPY = `
  const vm = require("node:vm");
  const taken = [];
  vm.Script = class extends vm.Script {
    constructor(source, options) {
      super(source, options);
      taken.push(this.cachedDataRejected === false);
    }
  };`;

/** Prints a value, and whether V8 has taken bytecode for all chunks. */
const PROGRAM = `${SPY}
  require("holdfast").open(":memory:").then(async (db) => {
    await db.put("ada", 1815);
    console.log(await db.get("ada"), taken.every(Boolean), await db.get(1).catch(({ message }) => message));
  });`;

/** Runs a second process until the server's thread is older than the delay of saving. That process prints how many first scripts it has saved. */
const TWO_PROCESSES = `
  const second = \`
    const fs = require("node:fs");
    const { writeFileSync } = fs;
    let savedCount = 0;
    fs.writeFileSync = (file, ...rest) => {
      if (/bytecode-/.test(file) && !/-late[.]/.test(file)) savedCount += 1;
      return writeFileSync(file, ...rest);
    };
    require("holdfast").open("../data").then((db) => process.stdin.resume().on("end", () => db.close().then(() => console.log(savedCount))));\`;
  let child;
  const info = ({ event }) => event === "server.thread-started" && setTimeout(() => child.stdin.end(), 6000);
  require("holdfast").open("../data", { volume: { log: { debug() {}, info, warn() {}, error() {} } } }).then(() => {
    child = require("node:child_process").spawn(process.execPath, ["-e", second], { stdio: ["pipe", "inherit", "inherit"] });
  });`;

const COMMAND = "dist/command/holdfast.cjs";

async function installation() {
  const root = join(dirname(await newFolder()), "holdfast");
  const filter = (path: string) => !path.includes("bytecode-");
  await cp(join(inject("packages"), "holdfast"), root, { recursive: true, filter });
  const chunks = join(root, "dist");
  const node = async (words: readonly string[], env = {}) =>
    (await promisify(execFile)(process.execPath, words, { cwd: root, env: { ...process.env, ...env } }))
      .stdout;
  const run = (program = PROGRAM) => node(["-e", program]);
  const files = async (pattern: RegExp) =>
    (await readdir(chunks, { recursive: true }))
      .filter((name) => pattern.test(name))
      .map((name) => join(chunks, name));
  return { chunks, node, run, files };
}

test("the second process starts from bytecode", async () => {
  const { run } = await installation();

  expect([await run(), await run()]).toEqual([
    expect.stringMatching(/^1815 false/),
    expect.stringMatching(/^1815 true/),
  ]);
});

test("a first process whose collections have dropped its bytecode does not slow all later starts", async () => {
  const { node, files } = await installation();
  // With these flags, one collection does what otherwise takes about six.
  const start = (rest: string) =>
    node(["--expose-gc", "--stress-flush-code", "-e", `require("holdfast"); ${rest}`]);

  await start("gc()");
  expect(await files(/\.bin$/)).toEqual([]);

  await start("");
  expect(await files(/\.bin$/)).not.toEqual([]);
});

test(
  "after an installation, neither the server's thread nor a second process stalls to save bytecode",
  { tags: "long" },
  async () => {
    const { run, files } = await installation();

    expect(await run(TWO_PROCESSES)).toBe("0\n");
    expect(await files(/^bytecode-[^/]+$/)).toEqual([expect.stringContaining("bytecode-program-")]);
  },
);

test("damaged bytecode is not run, and is replaced", { tags: "long" }, async () => {
  const { run, files } = await installation();
  await run();

  for (const file of await files(/\.bin$/))
    await writeFile(file, (await readFile(file)).fill(0xff, 100, 200));

  expect([await run(), await run()]).toEqual([
    expect.stringMatching(/^1815 false/),
    expect.stringMatching(/^1815 true/),
  ]);
});

test("a patch that keeps the length of a file takes effect", { tags: "long" }, async () => {
  const { run, files } = await installation();
  expect(await run()).toContain("must be");

  for (const file of await files(/\.js$/))
    await writeFile(file, (await readFile(file, "latin1")).replaceAll("must be", "MUST BE"));

  expect(await run()).toContain("MUST BE");
});

test.skipIf(process.getuid?.() !== 0)(
  "root leaves no file in the package of another user",
  { tags: "long" },
  async () => {
    const { chunks, run, files } = await installation();
    await chown(chunks, 65_534, 65_534);

    expect(await run()).toMatch(/^1815 false/);
    expect(await files(/bytecode/)).toEqual([]);
  },
);

test("HOLDFAST_BYTECODE=off leaves the package as it was installed", async () => {
  const { node, files } = await installation();

  expect(await node(["-e", PROGRAM], { HOLDFAST_BYTECODE: "off" })).toMatch(/^1815 false/);
  expect(await node([COMMAND, "--help"], { HOLDFAST_BYTECODE: "off" })).toContain("Usage");
  expect(await files(/bytecode/)).toEqual([]);
});

test("after one run of the command, other commands start from bytecode", { tags: "long" }, async () => {
  const { chunks, node } = await installation();
  const spy = join(chunks, "spy.cjs");
  await writeFile(spy, `${SPY} process.on("exit", () => console.log([...new Set(taken)]));`);

  await node([COMMAND, "--version"], { NODE_OPTIONS: "" });

  expect(
    await node(["-r", spy, COMMAND, "mkfs", "../v.hf", "--size", "64M"], { NODE_OPTIONS: "" }),
  ).toContain("[ true ]");
});

test(
  "the command's cache neither hides a patch of the same length, nor runs when it is damaged",
  { tags: "long" },
  async () => {
    const { node, files } = await installation();
    // With flags, only the scripts in use are saved.
    const help = () => node(["--no-warnings", COMMAND, "--help"]);
    expect(await help()).toContain("a database");

    for (const file of await files(/_code\.js$/))
      await writeFile(file, (await readFile(file, "latin1")).replaceAll("a database", "A DATABASE"));
    expect(await help()).toContain("A DATABASE");

    for (const file of await files(/\.bin$/))
      await writeFile(file, (await readFile(file)).fill(0xff, 10, 20));
    expect(await help()).toContain("A DATABASE");
  },
);
