/*
 * The command as people type it, on real file systems of btrfs.
 */
import { type ChildProcessWithoutNullStreams } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type BtrfsWorld, obstacleToBtrfs, startBtrfsWorld } from "@holdfast/file-systems";
import { afterAll, beforeAll, describe, expect, inject, test, vi } from "vitest";

const COMMAND = inject("command");
const obstacle = obstacleToBtrfs();

describe.skipIf(obstacle !== undefined)(
  `holdfast replicate on btrfs${obstacle === undefined ? "" : `: ${obstacle}`}`,
  () => {
    let world: BtrfsWorld;
    let [home, disk, usb] = ["", "", ""];

    beforeAll(async () => {
      home = await mkdtemp(join(tmpdir(), "hf-replicate-"));
      world = await startBtrfsWorld();
      [disk, usb] = [await world.mount("disk"), await world.mount("usb")];
    });
    afterAll(async () => {
      await world.close();
      await rm(home, { recursive: true, force: true });
    });

    function start(...args: readonly string[]): ChildProcessWithoutNullStreams {
      return world.run("env", [
        `XDG_STATE_HOME=${home}`,
        `XDG_CONFIG_HOME=${home}`,
        process.execPath,
        COMMAND,
        "replicate",
        ...args,
      ]);
    }

    async function run(...args: readonly string[]) {
      const child = start(...args);
      const [stdout, stderr] = [textOf(child.stdout), textOf(child.stderr)];
      await once(child, "close");
      return { code: child.exitCode, stdout: stdout(), stderr: stderr() };
    }

    /** A subvolume on both file systems' first one, with a file in it. */
    async function subvolume(name: string): Promise<string> {
      const path = join(disk, name);
      await world.command("btrfs", "-q", "subvolume", "create", path);
      await writeFile(world.outside(join(path, "notes")), name);
      return path;
    }

    test("a plan, a first run, a second one, and the status", async () => {
      const source = await subvolume("ada's \n files");
      const [from, to] = [`btrfs:${source}`, `btrfs:${usb}/ada`];

      const plan = await run(from, to, "--snapshot", "--dry-run");
      const first = await run(from, to, "--snapshot", "--job", "ada", "--keep", "last:1");
      const second = await run(from, to, "--snapshot", "--job", "ada", "--keep", "last:1", "--json");
      const status = await run("status", "ada", "--max-age", "1h");

      expect(plan).toMatchObject({
        code: 0,
        stderr: "",
        stdout: expect.stringContaining("1 to be sent; nothing was sent or pruned"),
      });
      expect(first.code).toBe(0);
      expect(first.stdout).toMatch(
        /ada's \\u\{a\} files .*replicated 1 snapshot, .*\nada: 1 dataset: 1 replicated; /,
      );
      expect(JSON.parse(second.stdout)).toMatchObject({
        job: "ada",
        isInSync: true,
        datasets: [{ source, state: "replicated", snapshots: 1 }],
      });
      expect(status).toMatchObject({ code: 0, stdout: expect.stringContaining("ada: fine") });
    });

    test("a place that is taken is left alone, told with the way out, and ends with exit code 1", async () => {
      const source = await subvolume("mail");
      await world.command("btrfs", "-q", "subvolume", "create", join(usb, "mail"));
      await writeFile(world.outside(join(usb, "mail/own")), "data");

      const { code, stdout } = await run(`btrfs:${source}`, `btrfs:${usb}/mail`, "--snapshot");

      expect({ code, stdout }).toMatchObject({ code: 1, stdout: expect.stringContaining("place is taken") });
      expect(await readFile(world.outside(join(usb, "mail/own")), "utf8")).toBe("data");
    });

    test("what is left out is named by the run, the status and the exit code, until a rule excepts it", async () => {
      const source = join(disk, "srv");
      await world.command("mkdir", source);
      await subvolume("srv/db");
      await writeFile(world.outside(join(source, "loose")), "data");
      const job = [`btrfs:${source}`, `btrfs:${usb}/srv`, "--snapshot", "--job", "srv"];

      const first = await run(...job);
      const status = await run("status", "srv");
      const excepted = await run(
        ...job,
        "--except",
        source,
        "--compressed",
        "--confine",
        "--run-with",
        "env A=1",
      );

      for (const result of [first, status])
        expect(result).toMatchObject({
          code: 1,
          stdout: expect.stringMatching(/left out: .*srv\/loose.*--except /),
        });
      expect(first.stdout).toContain("1 replicated");
      expect(excepted).toMatchObject({
        code: 0,
        stderr: "",
        stdout: expect.stringContaining("1 replicated"),
      });
    });

    test(
      "two disks that are mounted in turn keep their bases, and the empty mount point gets nothing",
      { tags: "long" },
      async () => {
        const [source, second, place] = [
          await subvolume("books"),
          await world.mount("second"),
          join(disk, "turn"),
        ];
        const night = (): ReturnType<typeof run> =>
          run(`btrfs:${source}`, `btrfs:${place}/books`, "--snapshot", "--keep-source", "last:1", "--json");
        await world.command("mkdir", place);

        const results = [];
        for (const plugged of [usb, second, usb]) {
          await world.command("mount", "--bind", plugged, place);
          results.push(await night());
          await world.command("umount", place);
        }

        expect([...results, await night()]).toMatchObject([
          { code: 0, stderr: "" },
          { code: 0, stderr: expect.stringContaining("has started a new copy") },
          { code: 0, stderr: "" },
          { code: 4, stderr: expect.stringContaining(`nothing is mounted at ${place}`) },
        ]);
      },
    );

    test(
      "a disk that is not mounted on another host is warned of, and keeps its base",
      { tags: "long" },
      async () => {
        const source = await subvolume("letters");
        const [place, ssh] = [join(disk, "far"), join(home, "far-ssh")];
        const script = 'until [ "$1" = -- ]; do shift; done; shift 2; exec sh -c "$*"';
        await writeFile(ssh, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
        const words = [
          "--snapshot",
          "--quiet",
          "--keep-source",
          "last:1",
          "--ssh",
          ssh,
          "--remote-command",
          `${process.execPath} ${COMMAND}`,
        ];
        const night = (): ReturnType<typeof run> =>
          run(`btrfs:${source}`, `ssh://backup/btrfs:${place}/letters`, ...words);
        await world.command("mkdir", place);

        await world.command("mount", "--bind", usb, place);
        const first = await night();
        await world.command("umount", place);
        const without = await night();
        await world.command("mount", "--bind", usb, place);
        const again = await night();

        expect([first, without, again]).toMatchObject([
          { code: 0, stderr: "" },
          { code: 0, stderr: expect.stringContaining("has started a new copy") },
          { code: 0, stderr: "" },
        ]);
      },
    );

    test("a side of another host is reached through ssh", async () => {
      const source = await subvolume("photos");
      // In place of ssh: goes to no host, and hands its words to a shell as the other host would.
      const ssh = join(home, "ssh");
      const script = 'until [ "$1" = -- ]; do shift; done; shift 2; exec sh -c "$*"';
      await writeFile(ssh, `#!/bin/sh\n${script}\n`, { mode: 0o755 });

      const result = await run(
        `btrfs:${source}`,
        `ssh://backup/btrfs:${usb}/photos`,
        "--snapshot",
        "--confine",
        "--ssh",
        ssh,
        "--remote-command",
        `${process.execPath} ${COMMAND}`,
      );

      expect(result).toMatchObject({ code: 0, stdout: expect.stringContaining("replicated 1 snapshot") });
    });

    test("a service repeats, is woken by SIGUSR2, and ends in order", async () => {
      const source = await subvolume("web");
      await writeFile(
        join(home, "jobs.yaml"),
        `jobs:\n  web: { source: "btrfs:${source}", target: "btrfs:${usb}/web", snapshot: true, every: 1h }\n`,
      );
      const child = start("run", "--config", join(home, "jobs.yaml"), "--json");
      const lines = textOf(child.stdout);
      const runsCount = (): number => lines().split("\n").length - 1;

      await vi.waitFor(() => expect(runsCount()).toBe(1));
      child.kill("SIGUSR2");
      await vi.waitFor(() => expect(runsCount()).toBe(2));
      child.kill("SIGTERM");
      await once(child, "close");

      expect(child.exitCode).toBe(0);
    });

    test("SIGINT ends a run in order, and the next one finishes it", async () => {
      const source = await subvolume("large");
      await writeFile(world.outside(join(source, "data")), Buffer.alloc(8 << 20, 1));
      const job = [`btrfs:${source}`, `btrfs:${usb}/large`, "--snapshot", "--job", "large"];

      const child = start(...job, "--rate", "100K");
      const stderr = textOf(child.stderr);
      await vi.waitFor(() => expect(stderr()).toContain("KiB/s"));
      child.kill("SIGINT");
      await once(child, "close");

      expect({ code: child.exitCode, stderr: stderr() }).toEqual({
        code: 130,
        stderr: expect.stringContaining("ended by SIGINT (ERR_HOLDFAST_INTERRUPTED)"),
      });
      expect(await run(...job)).toMatchObject({ code: 0 });
    });
  },
);

function textOf(stream: NodeJS.ReadableStream): () => string {
  const pieces: Buffer[] = [];
  stream.on("data", (piece: Buffer) => pieces.push(piece));
  return () => Buffer.concat(pieces).toString("utf8");
}
