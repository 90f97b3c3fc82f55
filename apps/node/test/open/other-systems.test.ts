/* Other systems than Linux, imitated on Linux. */
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, test } from "vitest";
import { failOver } from "./fail-over.ts";
import { type Launch, newFolder, Program } from "./stage.ts";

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
  const blockDevice = new URL("../../../../packages/block-device/dist/index.js", import.meta.url).href;
  const before = `
    const fs = process.getBuiltinModule("node:fs");
    const calls = [];
    for (const name of ["write", "fdatasync"]) {
      const original = fs[name];
      fs[name] = (...given) => original(...given.slice(0, -1), (...result) => (calls.push(name), given.at(-1)(...result)));
    }
    process.getBuiltinModule("node:module").syncBuiltinESMExports();`;
  const text = `
    const { createVolumeFile, openBlockDevice } = await import(${JSON.stringify(blockDevice)});
    await createVolumeFile(folder, 8192);
    const device = await openBlockDevice(folder);
    await device.write(0n, new Uint8Array(4096), { isDurable: false });
    await device.write(4096n, new Uint8Array(4096), { isDurable: true });
    console.log(device.isDirect, calls.join());`;

  const program = new Program(await newFolder(), text, {
    before,
    command: NODE,
    env: { SYSTEM_NAME: "darwin" },
  });

  expect(await program.line()).toBe("false write,write,fdatasync");
});

test("on Windows an opening is refused with a pointer to WSL 2, and makes nothing", async () => {
  const folder = await newFolder();
  const text = `
    const { makeVolume, openVolume } = await import(HOLDFAST);
    for (const call of [open, openVolume, (path) => makeVolume(path, { sizeBytes: 32 << 20 })])
      await call(folder).catch((error) => console.log(error.code, error.message));`;

  const program = new Program(folder, text, { command: NODE, env: { SYSTEM_NAME: "win32" } });

  for (let call = 0; call < 3; call += 1)
    expect(await program.line()).toMatch(/^ERR_HOLDFAST_DEVICE_OPEN .*WSL 2/);
  expect(await program.exit()).toBe(0);
  expect(existsSync(folder)).toBe(false);
});
