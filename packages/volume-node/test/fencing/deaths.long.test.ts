/*
 * Members that are killed with their process, their container or their host, on real file systems and disks. Mounts need root.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { copyFile, mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type RunSettings, useDefaultTimes, useWorkplace } from "@holdfast/workplace";
import { describe, expect, onTestFinished, test } from "vitest";
import { openVolume } from "../../src/index.ts";

// Where a death cannot be seen, the others wait until the times of the dead member expire.
useDefaultTimes();

const place = useWorkplace();

const isRoot = process.getuid?.() === 0;
const OTHER_BOOT = "5c1f0a52-0000-0000-0000-000000000000";

interface Container {
  /** What it takes for the start of its kernel. */
  readonly bootId?: string;
  readonly hostName?: string;
  readonly env?: Readonly<Record<string, string>>;
}

async function container(name: string, { bootId, hostName, env }: Container = {}): Promise<RunSettings> {
  const directory = place.path(name);
  await mkdir(directory, { mode: 0o700 });
  const file = join(directory, "boot-id");
  await writeFile(file, `${bootId}\n`);
  const steps = [
    "ip link set lo up",
    ...(bootId === undefined ? [] : [`mount --bind ${file} /proc/sys/kernel/random/boot_id`]),
    ...(hostName === undefined ? [] : [`hostname ${hostName}`]),
    'exec "$@"',
  ];
  const unshare = ["unshare", "--net", "--uts", "--pid", "--fork", "--mount-proc", "--kill-child"];
  return {
    within: [...unshare, "sh", "-c", steps.join("; "), "sh"],
    env: { XDG_RUNTIME_DIR: directory, TMPDIR: directory, ...env },
  };
}

/** Mounts a file system until the test ends. */
async function mount(name: string, words: readonly string[]): Promise<string> {
  const point = place.path(name);
  await mkdir(point, { recursive: true });
  execFileSync("mount", [...words, point]);
  onTestFinished(() => void spawnSync("umount", ["--lazy", point]));
  return point;
}

/** A formatted disk. */
async function disk(name: string): Promise<string> {
  const file = await place.volume(name);
  const device = execFileSync("losetup", ["--find", "--show", file], { encoding: "utf8" }).trim();
  onTestFinished(() => void spawnSync("losetup", ["--detach", device]));
  return device;
}

async function killMember(url: string, settings?: RunSettings): Promise<void> {
  const member = await place.member(url, [], settings);
  await member.started;
  await member.end("SIGKILL");
}

/** Starts the next member, and resolves when it has released all of the quarantine. */
async function expectRelease(url: string, settings?: RunSettings): Promise<void> {
  const next = await place.member(url, [], settings);
  await next.logged("quarantine.released");
  const status = async (): Promise<unknown> =>
    JSON.parse(await place.succeed(["status", url, "--json"], settings));
  await expect.poll(status).toMatchObject({ quarantinedBlocks: 0 });
  await next.end("SIGKILL");
}

describe.skipIf(!isRoot)("a killed member's blocks come back without an operator", () => {
  test("on a file system whose magic number is not listed", async () => {
    const url = join(await mount("ram", ["-t", "ramfs", "none"]), "v.hf");
    await copyFile(await place.volume("ram.hf"), url);

    await killMember(url);

    await expect(expectRelease(url)).resolves.toBeUndefined();
  });

  test.for([
    ["the restart of its container", {}],
    ["a reboot", { bootId: OTHER_BOOT }],
  ] as const)("after %s on an overlay that has another device number then", async ([name, before]) => {
    const folder = name.replaceAll(" ", "-");
    const layers = ["lower", "upper", "work"].map((layer) => place.path(`${folder}-${layer}`));
    for (const layer of layers) await mkdir(layer);
    const words = [
      "-t",
      "overlay",
      "overlay",
      "-o",
      `lowerdir=${layers[0]},upperdir=${layers[1]},workdir=${layers[2]}`,
    ];
    const point = await mount(folder, words);
    const url = join(point, "v.hf");
    await place.succeed(["mkfs", url, "--size", "32M"]);
    await killMember(url, await container(`${folder}-before`, before));

    execFileSync("umount", ["--lazy", point]);
    await mount(`${folder}-takes-the-number`, ["-t", "tmpfs", "none"]);
    await mount(folder, words);

    await expect(expectRelease(url)).resolves.toBeUndefined();
  });

  test("in a container, if it never serves", async () => {
    const url = await place.volume("witness.hf");
    const server = await place.member(url);
    const member = await place.member(url, ["--no-vote"], await container("witness"));
    await member.started;

    await member.end("SIGKILL");

    expect(await server.logged("quarantine.released")).toContain((await member.started).rid);
    await server.end("SIGTERM");
  });

  test("after the restart of its container on a disk, with a folder for sockets", async () => {
    const url = await disk("folder.hf");
    await mkdir(place.path("sockets"));
    const env = { HOLDFAST_SOCKET_FOLDER: place.path("sockets") };

    await killMember(url, await container("first", { env }));

    await expect(expectRelease(url, await container("second", { env }))).resolves.toBeUndefined();
  });

  test("after a reboot on a disk that one host is declared to have", async () => {
    const url = await disk("declared.hf");
    const env = { HOLDFAST_ONE_HOST: "1" };

    await killMember(url, await container("old-boot", { env, bootId: OTHER_BOOT }));

    await expect(expectRelease(url, await container("new-boot", { env }))).resolves.toBeUndefined();
  });
});

test.skipIf(!isRoot).for([
  ["without a declaration", "undeclared", undefined, "0"],
  ["of another host, whatever is declared", "elsewhere", "another-host", "1"],
] as const)(
  "a member of another boot %s is not confirmed, and that is told",
  async ([, name, hostName, setting]) => {
    const url = await disk(`${name}.hf`);
    const env = { HOLDFAST_ONE_HOST: setting };
    for (const boot of [1, 2]) {
      const bootId = OTHER_BOOT.replace(/0$/, `${boot}`);
      const named = hostName === undefined ? {} : { hostName: `${hostName}-${boot}` };
      await killMember(url, await container(`${name}-${boot}`, { env, bootId, ...named }));
    }

    const { stderr } = await place.run(["put", url, "k", "v"], await container(`${name}-last`, { env }));

    expect(stderr).toContain(`holdfast fence ${url}`);
  },
);

test("a folder for sockets that is none is refused", async () => {
  const url = await place.volume("refused.hf");

  for (const socketFolder of [url, place.path("missing")])
    await expect(openVolume(url, { socketFolder })).rejects.toThrow(RangeError);
});
