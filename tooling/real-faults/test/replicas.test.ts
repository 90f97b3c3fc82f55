import type { ChildProcess } from "node:child_process";
import { mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type BtrfsWorld, obstacleToBtrfs, startBtrfsWorld } from "@holdfast/file-systems";
import { afterAll, beforeAll, expect, inject, test } from "vitest";
import { canMakeNamespaces, type NamespaceHost, NamespaceNetwork, until } from "../src/index.ts";

const HOLDFAST = inject("command");
const PORT = 7710;
const obstacle =
  obstacleToBtrfs() ?? (canMakeNamespaces() ? undefined : "network namespaces are not permitted");

let world: BtrfsWorld;
let network: NamespaceNetwork | undefined;
let folder: string;
const children: Set<ChildProcess> = new Set();
/** What people would see: each command, with what it said. */
const transcript: string[] = [];

beforeAll(async () => {
  if (obstacle !== undefined) return;
  // The world sees the hosts that were there before it.
  network = await NamespaceNetwork.make(2);
  world = await startBtrfsWorld();
  folder = await mkdtemp(join(tmpdir(), "holdfast-replicas-"));
});

afterAll(async () => {
  for (const child of children) child.kill("SIGKILL");
  await network?.remove();
  await world?.close();
  if (folder !== undefined) await rm(folder, { recursive: true, force: true });
  if (process.env["HOLDFAST_LOG"] !== undefined) process.stdout.write(`${transcript.join("\n")}\n`);
});

test.skipIf(obstacle !== undefined)(
  `a host is copied every second over a network that fails, loses its disk, and gets it back${obstacle === undefined ? "" : ` (skipped: ${obstacle})`}`,
  async () => {
    const [alpha, backup] = (network?.hosts ?? []) as [NamespaceHost, NamespaceHost];
    const copies = join(await world.mount("backup"), "alpha");
    const disk = await world.mount("first-disk");
    await world.command("btrfs", "subvolume", "create", join(disk, "home"));
    await writeFile(join(folder, "key"), "a secret of the two hosts");
    const side = `tls://backup@${alpha.address}:${PORT}`;
    let server = await serve(alpha, `btrfs:${join(disk, "home")}`);
    const pull = ["replicate", side, `btrfs:${copies}`, "--job", "alpha", "--key-file", join(folder, "key")];
    const puller = start(backup, [
      ...pull,
      "--snapshot",
      "--every",
      "1s",
      "--stall",
      "3s",
      "--attempts",
      "1",
      "--quiet",
    ]);

    await write(disk, "before the cut");
    await until("the first copy", async () => (await newestCopy(copies)) === "before the cut");

    await network?.cut(alpha);
    await write(disk, "during the cut");
    // Longer than a run waits for a side that says nothing.
    await until("a run that gave up", () =>
      transcript.some((line) => /made no progress|can't|waited|reached/.test(line)),
    );
    await network?.healAll();
    await until("the copy after the cut", async () => (await newestCopy(copies)) === "during the cut");

    puller.kill("SIGTERM");
    await ended(puller);
    server.kill("SIGTERM");
    await ended(server);
    await world.command("umount", disk);

    const newDisk = await world.mount("second-disk");
    server = await serve(alpha, `btrfs:${newDisk}`);
    const back = start(backup, [
      "replicate",
      `btrfs:${copies}`,
      `${side}/restored`,
      "--key-file",
      join(folder, "key"),
    ]);
    expect(await ended(back)).toBe(0);
    server.kill("SIGTERM");
    await ended(server);
    const received = join(newDisk, "restored/.received");
    const [snapshot = ""] = (await world.command("ls", received)).split("\n");
    await world.command("btrfs", "subvolume", "snapshot", join(received, snapshot), join(newDisk, "home"));
    expect(await readFile(world.outside(join(newDisk, "home/file")), "utf8")).toBe("during the cut");

    server = await serve(alpha, `btrfs:${join(newDisk, "home")}`);
    await write(newDisk, "on the new disk");
    const again = start(backup, [...pull, "--snapshot", "--json"]);
    expect(await ended(again)).toBe(0);
    expect(await newestCopy(copies)).toBe("on the new disk");
    server.kill("SIGTERM");
    expect(await ended(server)).toBe(0);
  },
  300_000,
);

function write(disk: string, text: string): Promise<void> {
  return writeFile(world.outside(join(disk, "home/file")), text);
}

/** What the file has in the newest snapshot at the target. */
async function newestCopy(copies: string): Promise<string | undefined> {
  const received = world.outside(join(copies, ".received"));
  const names = await readdir(received).catch(() => []);
  const newest = names.toSorted((a, b) => (a < b ? -1 : 1)).at(-1);
  return newest === undefined
    ? undefined
    : readFile(join(received, newest, "file"), "utf8").catch(() => undefined);
}

async function serve(host: NamespaceHost, side: string): Promise<ChildProcess> {
  const file = join(folder, "clients.yaml");
  await writeFile(
    file,
    `listen: tls://${host.address}:${PORT}\nclients:\n  backup:\n    key-file: key\n    side: ${side}\n`,
  );
  const before = transcript.length;
  const server = start(host, ["replicate", "serve", file, "--log-level", "error"]);
  await until("the server", () => transcript.slice(before).some((line) => line.includes("serving 1 client")));
  return server;
}

/** Starts the command on a host, with the file systems of this world. */
function start(host: NamespaceHost, words: readonly string[]): ChildProcess {
  const [ip = "", ...rest] = host.prefix;
  const child = world.run(ip, [
    ...rest,
    "env",
    `XDG_STATE_HOME=${folder}`,
    process.execPath,
    HOLDFAST,
    ...words,
  ]);
  children.add(child);
  const name = host.address;
  transcript.push(`${name} $ holdfast ${words.join(" ")}`);
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding("utf8").on("data", (text: string) => {
      transcript.push(
        ...text
          .trimEnd()
          .split("\n")
          .map((line) => `${name} ${line}`),
      );
    });
  return child;
}

function ended(child: ChildProcess): Promise<number | null> {
  return new Promise((resolve) => {
    if (child.exitCode !== null || child.signalCode !== null) resolve(child.exitCode);
    else child.once("close", (code) => resolve(code));
  });
}
