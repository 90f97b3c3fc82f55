/*
 * Members in containers that share nothing but a folder: each has its own network and its own process ids.
 */
import { mkdir, readdir, utimes, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { isOnLocalDisk } from "@holdfast/block-device/internal";
import { type RunSettings, useDefaultTimes, useWorkplace } from "@holdfast/workplace";
import { expect, test } from "vitest";

// Where a death cannot be seen, the others wait until the times of the dead member expire.
useDefaultTimes();

const place = useWorkplace();

/** Namespaces need root. */
const isRoot = process.getuid?.() === 0;

/**
 * A container with a loopback device of its own and nothing else, whose processes end with it.
 *
 * @param bootId - What it takes for the start of its kernel.
 */
async function container(name: string, bootId?: string): Promise<RunSettings> {
  const directory = place.path(name);
  await mkdir(directory, { mode: 0o700 });
  const unshare = ["unshare", "--net", "--pid", "--fork", "--mount-proc", "--kill-child"];
  const file = join(directory, "boot-id");
  if (bootId !== undefined) await writeFile(file, `${bootId}\n`);
  const setBootId = bootId === undefined ? "" : `mount --bind ${file} /proc/sys/kernel/random/boot_id;`;
  return {
    within: [...unshare, "sh", "-c", `ip link set lo up; ${setBootId} exec "$@"`, "sh"],
    env: { XDG_RUNTIME_DIR: directory, TMPDIR: directory },
  };
}

test.skipIf(!isRoot)(
  "containers that share a folder are members of one volume; one that was killed leaves no blocks behind",
  async () => {
    const [first, second] = [await container("first"), await container("second")];
    const url = await place.volume("shared.hf");
    const member = await place.member(url, ["--name", "first"], first);
    const other = await place.member(url, ["--name", "second"], second);
    const { rid: firstRid } = await member.started;
    expect((await readdir(place.directory)).join()).toContain(firstRid);
    await place.succeed(["put", url, "key", "value"], first);
    expect(await place.succeed(["get", url, "key"], second)).toBe("value");
    // A socket is not removed in its first second, and all of this may take less.
    for (const name of await readdir(place.directory))
      if (name.includes(firstRid)) await utimes(place.path(name), 0, 0);

    await member.end("SIGKILL");

    await other.logged("quarantine.released");
    const status = JSON.parse(await place.succeed(["status", url, "--json"], second));
    expect(status).toMatchObject({ quarantinedBlocks: 0, members: [{ name: "second" }] });
    await expect.poll(async () => (await readdir(place.directory)).join()).not.toContain(firstRid);
  },
);

test.skipIf(!isRoot)("a host that lost its power has all blocks again when it is back", async () => {
  const url = await place.volume("power.hf");
  const before = await container("before", "5c1f0a52-0000-0000-0000-000000000000");
  const member = await place.member(url, [], before);
  await place.succeed(["put", url, "key", "value"], before);

  await member.end("SIGKILL");

  const next = await place.member(url);
  const releases = await isOnLocalDisk(url);
  if (releases) await next.logged("quarantine.released");
  const status = JSON.parse(await place.succeed(["status", url, "--json"]));
  expect(status.quarantinedBlocks === 0).toBe(releases);
  expect(await place.succeed(["get", url, "key"])).toBe("value");
  await next.end("SIGTERM");
});
