/* Other systems than Linux, imitated on Linux. */
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { type Launch, newFolder, Program } from "@holdfast/workplace";
import { describe, expect, test } from "vitest";
import { failOver } from "./fail-over.ts";

const LIKE_MACOS = fileURLToPath(new URL("like-macos.cjs", import.meta.url));

const HIDING = [
  "unshare",
  "--map-root-user",
  "--mount",
  "sh",
  "-c",
  'mount -t tmpfs none /proc && mount -t tmpfs none /sys && PATH=/nowhere exec "$@"',
  "sh",
] as const;

const canHide = spawnSync(HIDING[0], [...HIDING.slice(1), process.execPath, "-e", ""]).status === 0;

const NODE = [process.execPath, "--require", LIKE_MACOS, "--input-type=module", "-e"];

const SYSTEMS: readonly (readonly [string, Launch["env"]])[] = [
  ["macOS", { SYSTEM_NAME: "darwin", BOOT_ID: "0FC4B2A8-0000-0000-0000-000000000000" }],
  ["macOS without a boot id", { SYSTEM_NAME: "darwin" }],
  ["Linux without /proc", { SYSTEM_NAME: "linux" }],
];

/** Waits until the dead member is forgotten and its blocks are free. */
const AWAIT_BLOCKS = `
  const volume = await (await import(HOLDFAST)).openVolume(folder + "/volume.hf");
  const isSettled = ({ members, quarantinedBlocks }) => members.length === 2 && quarantinedBlocks === 0n;
  while (!isSettled(await volume.status())) await new Promise((resolve) => setTimeout(resolve, 100));
  console.log("returned");
  await volume.close();`;

describe.skipIf(!canHide).each(SYSTEMS)("on %s (needs user namespaces)", (_, env) => {
  test(
    "a process goes on when the server is killed, and the dead one's blocks return, in a folder with a long path",
    { tags: "long" },
    async () => {
      const folder = join(await newFolder(), "long".repeat(30));

      const survivor = await failOver(folder, { command: [...HIDING, ...NODE], env }, AWAIT_BLOCKS);

      expect(await survivor.line()).toBe("returned");
      expect(await survivor.exit()).toBe(0);
    },
  );
});

test("on macOS a durable write ends with fdatasync, and the device does not claim to be direct", async () => {
  const blockDevice = new URL("../../block-device/dist/index.js", import.meta.url).href;
  const before = `
    const fs = process.getBuiltinModule("node:fs");
    const synced = [];
    process.getBuiltinModule("node:diagnostics_channel").subscribe("holdfast:device:sync", async ({ done }) => {
      const bytes = fs.readFileSync(folder);
      await done;
      synced.push([bytes[0], bytes[4096]]);
    });`;
  const text = `
    const { createVolumeFile, openBlockDevice } = await import(${JSON.stringify(blockDevice)});
    await createVolumeFile(folder, 8192);
    const device = await openBlockDevice(folder);
    synced.length = 0;
    await device.write(0n, new Uint8Array(4096).fill(1), { isDurable: false });
    await device.write(4096n, new Uint8Array(4096).fill(2), { isDurable: true });
    console.log(device.isDirect, JSON.stringify(synced));`;

  const program = new Program(await newFolder(), text, {
    before,
    command: NODE,
    env: { SYSTEM_NAME: "darwin" },
  });

  expect(await program.line()).toBe("false [[1,2]]");
});

describe.skipIf(!canHide)("on macOS (needs user namespaces)", () => {
  const launch = (env?: Launch["env"]): Launch => ({
    command: [...HIDING, ...NODE],
    env: { ...SYSTEMS[0]?.[1], ...env },
  });

  test("each thread of a process lists the mounts, and not for each look", { tags: "long" }, async () => {
    const folder = await newFolder();
    const TRACE = `${folder}.trace`;
    const idle = `await (await open(folder)).put("a", 1); console.log("open"); setInterval(() => {}, 1000);`;
    await new Program(folder, idle, launch({ TRACE })).line();
    const threads = (): string[] => readFileSync(TRACE, "utf8").trim().split("\n");
    const atOpening = threads();

    await new Program(folder, idle, launch()).line();

    expect(atOpening.length).toBeLessThan(4);
    await expect.poll(() => new Set(threads()).size).toBe(2);
  });

  test(
    "the blocks of a thread that was terminated return while its process lives",
    { tags: "long" },
    async () => {
      const folder = await newFolder();
      const task = `import(\${JSON.stringify(HOLDFAST)}).then(({ open }) => open(\${JSON.stringify(folder)})).then((db) => db.put("a", 1))
      .then(() => require("node:worker_threads").parentPort.postMessage(1)); setInterval(() => {}, 1000);`;
      const pool = new Program(
        folder,
        `const worker = new (await import("node:worker_threads")).Worker(\`${task}\`, { eval: true });
      worker.once("message", () => worker.terminate().then(() => console.log("ended")));
      setInterval(() => {}, 1000);`,
        launch(),
      );
      await pool.line();

      const other = new Program(folder, `await open(folder); ${AWAIT_BLOCKS}`, launch());

      expect(await other.line()).toBe("returned");
    },
  );

  test("a host with a long name opens a folder, and makes a backup", async () => {
    const before = `process.getBuiltinModule("node:os").hostname = () => "x".repeat(255); process.getBuiltinModule("node:module").syncBuiltinESMExports();`;
    const text = `const db = await open(folder); await db.put("a", 1); console.log(String((await db.backup(folder + ".backup")).datasetsCount));`;

    expect(await new Program(await newFolder(), text, { ...launch(), before }).line()).toBe("1");
  });
});
