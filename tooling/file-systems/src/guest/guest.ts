/*
 * A guest with a kernel of its own, under qemu. Its processor is emulated, so it needs neither root nor KVM.
 *
 * The host reaches it by one port on loopback, also while its cable is cut. Without a cable it reaches nothing. It dies with the thread that
 * started it.
 */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { freePort } from "@holdfast/processes";
import { childOutput } from "../child-output.ts";
import { REMOTE_PORT } from "./guest-image.ts";

/** Time for a guest to boot, in milliseconds, on a machine that has other things to do. */
const BOOT_MS = 600_000;

/** Kept of what the guest's console says, in characters. */
const CONSOLE_LENGTH_MAX = 8000;

/** A second network card, on a tap device of the host. */
export interface Cable {
  /** Words before a command that make it run in the tap's network namespace, whose loopback must be up. */
  readonly enter: readonly string[];
  readonly tap: string;
  /** Of the guest, in a network of 256 addresses: `10.77.0.11`. */
  readonly address: string;
  readonly hostName: string;
}

/** A running guest. */
export interface Guest {
  /** On the host, these words before a command make it run in the guest. */
  readonly prefix: readonly string[];
  /** Starts a command in the guest, as root. The child ends after the command, and in the same way. */
  readonly run: (name: string, args: readonly string[]) => ChildProcessWithoutNullStreams;
  /** Runs a script of the shell in the guest, and gives its output. Its failure has what it said. */
  shell(script: string): Promise<string>;
  /** Stops its processor and its network cards. Its clocks go on. */
  freeze(): void;
  thaw(): void;
  /** Turns the power off. */
  close(): Promise<void>;
}

/** Boots what `makeGuestImage` has put into the folder `image`. */
export async function bootGuest(image: string, mebibytes: number, cable?: Cable): Promise<Guest> {
  const port = await freePort();
  const enter = cable?.enter ?? [];
  const words = [...qemuWords(image, mebibytes, port), ...(cable === undefined ? [] : cableWords(cable))];
  const qemu = spawn("setpriv", ["--pdeathsig", "KILL", ...enter, ...words]);
  const closed = once(qemu, "close");
  const close = async (): Promise<void> => {
    qemu.kill("SIGKILL");
    await closed;
  };
  let said = "";
  const listening = new Promise<true>((resolve) => {
    for (const stream of [qemu.stdout, qemu.stderr])
      stream.on("data", (piece: Buffer) => {
        said = (said + String(piece)).slice(-CONSOLE_LENGTH_MAX);
        if (said.includes("remote: listening")) resolve(true);
      });
  });
  const limit = setTimeout(() => qemu.kill("SIGKILL"), BOOT_MS);
  const end = await Promise.race([listening, closed]).finally(() => clearTimeout(limit));
  if (end !== true) throw new Error(`the guest did not boot:\n${said}`);

  const prefix = [...enter, join(image, "remote"), String(port)];
  const run = (name: string, args: readonly string[]): ChildProcessWithoutNullStreams => {
    const [first = "", ...rest] = [...prefix, name, ...args];
    const child = spawn(first, rest);
    const kill = child.kill.bind(child);
    // Killed itself, `remote` would be gone before its command.
    child.kill = (signal) => kill(signal === "SIGKILL" && passesSignals(child) ? "SIGUSR1" : signal);
    return child;
  };
  const shell = async (script: string): Promise<string> =>
    String(await childOutput(run("sh", ["-ec", script])));
  try {
    if (cable !== undefined)
      await shell(
        `hostname ${cable.hostName}; ip address add ${cable.address}/24 dev eth1; ip link set eth1 up`,
      );
  } catch (error) {
    await close();
    throw error;
  }
  return {
    prefix,
    run,
    shell,
    freeze: () => void qemu.kill("SIGSTOP"),
    thaw: () => void qemu.kill("SIGCONT"),
    close,
  };
}

/** `remote` blocks the signals that it passes on just before it starts its command. */
function passesSignals({ pid, exitCode, signalCode }: ChildProcessWithoutNullStreams): boolean {
  if (pid === undefined || exitCode !== null || signalCode !== null) return false;
  return !/^SigBlk:\s+0+$/m.test(readFileSync(`/proc/${pid}/status`, "utf8"));
}

/** A second processor would make short commands slower. Fixed addresses let qemu keep the code that it has translated. */
function qemuWords(image: string, mebibytes: number, port: number): readonly string[] {
  return [
    "qemu-system-x86_64 -accel tcg -cpu qemu64 -nodefaults -display none -no-reboot -serial stdio".split(" "),
    ["-m", String(mebibytes), "-kernel", join(image, "kernel"), "-initrd", join(image, "initrd")],
    [
      "-append",
      "console=ttyS0 quiet panic=-1 mitigations=off no_timer_check norandmaps init_on_alloc=0 tsc=reliable",
    ],
    ["-netdev", `user,id=net,restrict=on,hostfwd=tcp:127.0.0.1:${port}-:${REMOTE_PORT}`],
    ["-device", "virtio-net-pci,netdev=net,romfile="],
  ].flat();
}

/** The card keeps its hardware address over boots, so that the neighbours' tables stay right. */
function cableWords({ tap, address }: Cable): readonly string[] {
  const bytes = address.split(".").map((byte) => Number(byte).toString(16).padStart(2, "0"));
  return [
    ["-netdev", `tap,id=cable,ifname=${tap},script=no,downscript=no`],
    ["-device", `virtio-net-pci,netdev=cable,mac=52:54:${bytes.join(":")},romfile=`],
  ].flat();
}
