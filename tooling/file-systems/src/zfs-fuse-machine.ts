/*
 * ZFS by zfs-fuse.
 *
 * The daemon has a mount namespace of its own, with an own /run: its socket, its lock and its mounts are there, so several can stand side
 * by side. Commands join the namespace. The daemon dies with the thread that started it, and its namespace with it.
 */
import { spawn, spawnSync } from "node:child_process";
import { existsSync, readlinkSync } from "node:fs";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";

import { type Child, start } from "@holdfast/processes";
import { childOutput } from "./child-output.ts";
import type { ZfsMachine } from "./zfs-machine.ts";

/** Time for the daemon to answer, in milliseconds, on a machine that has other things to do. */
const START_MS = 120_000;

/** What keeps zfs-fuse from running here; undefined if nothing does. */
export function obstacleToZfsFuse(): string | undefined {
  if (process.getuid?.() !== 0) return "needs root";
  if (!existsSync("/dev/fuse")) return "/dev/fuse is missing";
  if (spawnSync("zfs-fuse", ["--version"]).error !== undefined) return "zfs-fuse is not installed";
  const { status } = spawnSync("unshare", ["-m", "--propagation", "private", "true"]);
  return status === 0 ? undefined : "mount namespaces are not permitted";
}

/** Starts the daemon, and waits until it answers. */
export async function startZfsFuse(): Promise<ZfsMachine> {
  const script =
    "mount -t tmpfs none /run && mkdir -p /run/lock && exec zfs-fuse --no-daemon --no-kstat-mount -m 32";
  const words = ["--pdeathsig", "KILL", "unshare", "-m", "--propagation", "private", "sh", "-c", script];
  const daemon = start(["setpriv", ...words], { stdio: "ignore" });
  const machine = machineOf(daemon);
  let failure: unknown;
  for (const deadline = Date.now() + START_MS; Date.now() < deadline && daemon.isRunning; await wait(20)) {
    try {
      // Before it has its own namespace, a command would reach the machine's ZFS.
      if (readlinkSync(`/proc/${daemon.process.pid}/ns/mnt`) === readlinkSync("/proc/self/ns/mnt")) continue;
      await childOutput(machine.run("zfs", ["list"]));
      return machine;
    } catch (error) {
      failure = daemon.isRunning ? undefined : error;
    }
  }
  await machine.close();
  throw new Error(`zfs-fuse did not start: ${daemon.ending}`, { cause: failure });
}

function machineOf(daemon: Child): ZfsMachine {
  const fromOutside = (path: string): string => join(`/proc/${daemon.process.pid}/root`, path);
  const run: ZfsMachine["run"] = (name, args) =>
    spawn("nsenter", [`--mount=/proc/${daemon.process.pid}/ns/mnt`, "--", name, ...args], { stdio: "pipe" });
  return {
    run,
    runScript: (script) => run("bash", ["-c", script]),
    async writeFile(path, data) {
      await mkdir(dirname(fromOutside(path)), { recursive: true });
      await writeFile(fromOutside(path), data);
    },
    readFile: (path) => readFile(fromOutside(path)),
    async close() {
      // Asked to end it would take seconds, for pools that nobody wants any more.
      await daemon.stop("SIGKILL");
    },
  };
}
