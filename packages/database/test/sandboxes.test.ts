/* A folder where something is missing that a host usually has. */
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { keepDefaultTimes, newFolder, Program } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { failOver } from "./fail-over.ts";
import { openHere, openPatiently } from "./stage.ts";

const WORDS = ["--input-type=module", "-e"];
const UNSHARE = ["unshare", "--map-root-user", "--kill-child"];
const MAY_UNSHARE =
  spawnSync("unshare", ["--map-root-user", "--pid", "--net", "--fork", "--mount-proc", "true"]).status === 0;

/** Makes calls of a module fail, before Holdfast loads. */
function refusing(module: string, replacements: string): string {
  return `{ const module = process.getBuiltinModule("${module}"); ${replacements} process.getBuiltinModule("node:module").syncBuiltinESMExports(); }`;
}

test.skipIf(!MAY_UNSHARE)("a folder opens without loopback", async () => {
  const command = [...UNSHARE, "--net", process.execPath, ...WORDS];

  const program = new Program(
    await newFolder(),
    `console.log(String(await (await open(folder)).increment("a")));`,
    { command },
  );

  expect([await program.line(), await program.exit()]).toEqual(["1", 0]);
});

test("processes share a folder and fail over where TCP drops every packet", { tags: "long" }, async () => {
  const before = refusing(
    "node:net",
    `const { connect } = module.Socket.prototype;
    module.Socket.prototype.connect = function (...given) { return given.flat()[0].port === undefined ? connect.apply(this, given) : this; };`,
  );

  expect(await (await failOver(await newFolder(), { before })).exit()).toBe(0);
});

test("processes that make a folder without hard links together lose no write", async () => {
  const folder = await newFolder();
  const before = refusing(
    "node:fs/promises",
    `module.link = module.symlink = () => Promise.reject(Object.assign(new Error("not permitted"), { code: "EPERM", syscall: "link" }));`,
  );

  const programs = [1, 2, 3].map(
    () => new Program(folder, `await (await open(folder)).increment("starts");`, { before }),
  );

  expect(await Promise.all(programs.map((program) => program.exit()))).toEqual([0, 0, 0]);
  expect(await (await openHere(folder)).get("starts")).toBe(3);
});

test.each(["EPERM", "EACCES"])("a folder opens where a sandbox refuses /sys with %s", async (code) => {
  const before = refusing(
    "node:fs/promises",
    `const { readFile } = module;
    module.readFile = (path, ...rest) => String(path).startsWith("/sys/") ? Promise.reject(Object.assign(new Error("refused"), { code: "${code}" })) : readFile(path, ...rest);`,
  );

  const program = new Program(
    await newFolder(),
    `console.log(String(await (await open(folder)).increment("a")));`,
    { before },
  );

  expect([await program.line(), await program.exit()]).toEqual(["1", 0]);
});

const WITH_PERMISSIONS = [
  process.execPath,
  "--permission",
  "--no-warnings",
  "--allow-fs-read=*",
  "--allow-fs-write=*",
  ...WORDS,
];

test("under the permission model a folder is refused with the reason, and can be read", async () => {
  const [folder, missing] = [await newFolder(), await newFolder()];
  const db = await openPatiently(folder);
  await db.put("ada", 1815);
  await db.close();
  const text = `await open(${JSON.stringify(missing)}).catch((error) => console.log(error.code, error.message));
    console.log(String(await (await open(folder, { readOnly: true })).get("ada")), String(await (await open(":memory:")).increment("a")));`;

  const program = new Program(folder, text, { command: WITH_PERMISSIONS });

  expect(await program.line()).toMatch(/^ERR_HOLDFAST_DEVICE_OPEN .*permission model .* fdatasync/);
  expect([await program.line(), existsSync(missing)]).toEqual(["1815 1", false]);
});

test("a reader under the permission model is not told to grant a right that it has", async () => {
  const folder = await newFolder();
  await using db = await openPatiently(folder);
  await db.put("ada", 1815);
  const text = `await open(folder, { readOnly: true }).then((db) => db.get("ada")).catch((error) => console.log(error.message));`;

  const message = await new Program(folder, text, { command: WITH_PERMISSIONS }).line();

  expect(message).toMatch(/has .* open, and the permission model .* run without --permission/);
  expect(message).not.toContain("grant");
});

test.skipIf(!MAY_UNSHARE)(
  "with oneContainer, restarts of a container whose sockets prove nothing do not grow the folder",
  { tags: "long" },
  async () => {
    keepDefaultTimes();
    const folder = await newFolder();
    mkdirSync(folder);
    const command = [...UNSHARE, "--pid", "--fork", "--mount-proc", process.execPath, ...WORDS];

    for (let start = 1; start <= 6; start += 1) {
      const program = new Program(
        folder,
        `console.log(String(await (await open(folder)).increment("starts"))); process.exit(0);`,
        {
          command,
          env: { HOLDFAST_ONE_CONTAINER: "1" },
        },
      );
      expect([await program.line(), await program.exit()]).toEqual([String(start), 0]);
      for (const name of readdirSync(folder)) if (name.endsWith(".sock")) rmSync(join(folder, name));
    }

    expect(statSync(join(folder, "volume.hf")).size / 2 ** 20).toBe(16);
  },
);

const RUNSC = [
  "runsc",
  "--network=none",
  "--ignore-cgroups",
  "--overlay2=none",
  "do",
  "--force-overlay=false",
];
const HAS_GVISOR = spawnSync("runsc", [...RUNSC.slice(1), "true"]).status === 0;

test.skipIf(!HAS_GVISOR)(
  "with oneContainer, restarts under gVisor do not grow the folder (needs runsc)",
  { tags: "long" },
  async () => {
    keepDefaultTimes();
    const folder = await newFolder();
    const command = [...RUNSC, "env", "HOLDFAST_ONE_CONTAINER=1", process.execPath, ...WORDS];
    const text = `console.log(String(await (await open(folder)).increment("starts"))); process.exit(0);`;

    for (let start = 1; start <= 6; start += 1) {
      const program = new Program(folder, text, { command });
      expect([await program.line(), await program.exit()]).toEqual([String(start), 0]);
    }

    expect(statSync(join(folder, "volume.hf")).size / 2 ** 20).toBe(16);
  },
);
