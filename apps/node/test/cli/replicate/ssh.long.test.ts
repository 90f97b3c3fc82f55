import { type ChildProcess, execFile, spawnSync } from "node:child_process";
import { chmod, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import { promisify } from "node:util";
import { type BtrfsWorld, obstacleToBtrfs, startBtrfsWorld } from "@holdfast/file-systems";
import { freePort } from "@holdfast/processes";
import { afterAll, beforeAll, describe, expect, inject, test } from "vitest";

const HOLDFAST = inject("command");
const SSHD = "/usr/sbin/sshd";
const obstacle =
  obstacleToBtrfs() ??
  (spawnSync(SSHD, ["-?"]).error === undefined ? undefined : "openssh-server is not installed");

describe.skipIf(obstacle !== undefined)(
  `sides behind ssh${obstacle === undefined ? "" : ` (skipped: ${obstacle})`}`,
  () => {
    let world: BtrfsWorld;
    let folder: string;
    let port: number;
    let source: string;
    let target: string;
    let server: ChildProcess | undefined;

    beforeAll(async () => {
      world = await startBtrfsWorld();
      source = join(await world.mount("here"), "data");
      target = await world.mount("there");
      for (const path of [source, join(source, "my home")])
        await world.command("btrfs", "subvolume", "create", path);
      await writeFile(world.outside(join(source, "my home/file")), "sent by ssh");
      folder = await mkdtemp(join(tmpdir(), "holdfast-ssh-"));
      port = await startServer();
    });

    afterAll(async () => {
      server?.kill();
      await world?.close();
      await rm(folder, { recursive: true, force: true });
    });

    test("datasets of another host are pulled, with names that a shell would take apart", async () => {
      const { code, stderr } = await replicate("any", source, ["--snapshot", "--job", "pull"]);

      expect(stderr).toBe("");
      expect(code).toBe(0);
      const [name = ""] = (await world.command("ls", join(target, "copy/my home/.received"))).split("\n");
      const file = world.outside(join(target, "copy/my home/.received", name, "file"));
      expect(await readFile(file, "utf8")).toBe("sent by ssh");
    });

    test("a key that is confined to one place opens no other, and the other host says so", async () => {
      const { code, stderr } = await replicate("confined", source, []);

      expect(code).toBe(4);
      expect(stderr).toContain(
        `this key is confined to btrfs:${target}, and btrfs:${source} lies outside of it`,
      );
    });

    test("a host without holdfast is told from one that can't be reached", async () => {
      const words = ["--remote-command", "no-such-program"];
      const { stderr } = await replicate("any", source, words);

      expect(stderr).toContain("install holdfast there, or say how it is called with --remote-command");
      port += 1;
      expect((await replicate("any", source, [])).stderr).toMatch(/can't be reached by ssh: .*refused/i);
      port -= 1;
    });

    /** Runs the command inside the world, with one of the two keys. */
    async function replicate(
      key: "any" | "confined",
      root: string,
      words: readonly string[],
    ): Promise<{ code: number; stderr: string }> {
      const ssh = join(folder, `ssh-${key}`);
      const options = `-F none -i ${folder}/${key} -o StrictHostKeyChecking=no -o UserKnownHostsFile=${folder}/known -o LogLevel=ERROR`;
      await writeFile(ssh, `#!/bin/sh\nexec ssh ${options} "$@"\n`);
      await chmod(ssh, 0o700);
      const side = `ssh://${userInfo().username}@127.0.0.1:${port}/btrfs:${root}`;
      const remote = words.includes("--remote-command")
        ? []
        : ["--remote-command", `${process.execPath} ${HOLDFAST}`];
      const line = [
        "env",
        `XDG_STATE_HOME=${folder}`,
        process.execPath,
        HOLDFAST,
        "replicate",
        side,
        `btrfs:${target}/copy`,
      ];
      const child = world.run("env", [...line.slice(1), "--quiet", "--ssh", ssh, ...remote, ...words]);
      let stderr = "";
      child.stderr.setEncoding("utf8").on("data", (text: string) => {
        stderr += text;
      });
      child.stdout.resume();
      const code = await new Promise<number>((resolve) => {
        child.once("close", (status) => resolve(status ?? -1));
      });
      return { code, stderr };
    }

    /** An ssh server of the test's own, which only its keys open. */
    async function startServer(): Promise<number> {
      const make = (name: string): Promise<unknown> =>
        promisify(execFile)("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", join(folder, name)]);
      await Promise.all(["host", "any", "confined"].map(make));
      const publicKey = async (name: string): Promise<string> =>
        readFile(join(folder, `${name}.pub`), "utf8");
      const confined = `${process.execPath} ${HOLDFAST} replicate join --only btrfs:${target}`;
      const keys = `${await publicKey("any")}restrict,command="${confined}" ${await publicKey("confined")}`;
      await writeFile(join(folder, "authorized_keys"), keys, { mode: 0o600 });
      const free = await freePort();
      const settings = [
        `ListenAddress 127.0.0.1:${free}`,
        `HostKey ${folder}/host`,
        `AuthorizedKeysFile ${folder}/authorized_keys`,
        `PidFile none`,
        "StrictModes no",
        "UsePAM no",
        "PermitRootLogin prohibit-password",
      ];
      await writeFile(join(folder, "sshd_config"), settings.map((line) => `${line}\n`).join(""));
      // It wants a folder for its unprivileged half; this one is the world's alone.
      await world.command("mount", "-t", "tmpfs", "none", "/run");
      await world.command("mkdir", "-p", "/run/sshd");
      server = world.run(SSHD, ["-D", "-e", "-f", join(folder, "sshd_config")]);
      for (let tries = 0; tries < 200; tries += 1) {
        const { status } = spawnSync("ssh-keyscan", ["-T", "1", "-p", String(free), "127.0.0.1"]);
        if (status === 0) return free;
        await wait(50);
      }
      throw new Error("sshd did not start");
    }
  },
);
