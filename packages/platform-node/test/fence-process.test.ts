import { type ChildProcess, fork, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { describe, expect, test } from "vitest";
import type { ProcessIdentity } from "@holdfast/environment";
import { hasKillPending } from "@holdfast/host/internal";
import { nodeProcesses, parseProcessStat, type ProcessStat } from "../src/internal.ts";

const { own } = nodeProcesses;

/** A process that runs until it is killed, and what its host knows of it. */
async function start(
  program = "sleep",
  words = ["60"],
): Promise<{ readonly identity: ProcessIdentity; readonly kill: () => Promise<void> }> {
  const child = spawn(program, words, { stdio: "ignore" });
  await once(child, "spawn");
  const pid = child.pid ?? 0;
  const { startTime } = parseProcessStat(readFileSync(`/proc/${pid}/stat`, "utf8"));
  return {
    identity: { ...own, pid, startTime },
    kill: async () => {
      const ended = once(child, "exit");
      child.kill("SIGKILL");
      await ended;
    },
  };
}

test("a process knows its host, the start of the host's kernel, its id and its own start", () => {
  expect(own.bootId).toMatch(/^[0-9a-f-]{36}$/);
  expect(own.pid).toBe(process.pid);
  expect(own.startTime).toBeGreaterThan(0n);
  expect(own.namespace).toBeGreaterThan(0n);
  expect(own.hostName).not.toBe("");
});

test("a process that runs is not gone; once it is killed it is", async () => {
  const { identity, kill } = await start();

  const before = await nodeProcesses.isGone(identity);
  await kill();

  expect(before).toBe(false);
  expect(await nodeProcesses.isGone(identity)).toBe(true);
});

test("a process id that another process has now is gone, and that other process goes on", async () => {
  const { identity, kill } = await start();

  expect(await nodeProcesses.isGone({ ...identity, startTime: identity.startTime - 1n })).toBe(true);

  expect(await nodeProcesses.isGone(identity)).toBe(false);
  await kill();
});

test.each([
  ["another boot", { bootId: "0fc4b2a8-0000-0000-0000-000000000000" }],
  ["an unknown boot", { bootId: "" }],
  ["another namespace of process ids", { namespace: own.namespace + 1n }],
  ["no process id", { pid: 0 }],
])("of a process of %s nothing is said", async (_, difference) => {
  expect(await nodeProcesses.isGone({ ...own, pid: 2 ** 22 + 1, ...difference })).toBe(false);
});

test("a dead process that its parent has not buried is gone when no thread of it is left", async () => {
  // What follows `exec` does not wait for its child.
  const parent = spawn("sh", ["-c", "sleep 600 & echo $!; exec sleep 600"], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  const [line]: unknown[] = await once(parent.stdout, "data");
  const pid = Number(String(line));
  const stat = (): ProcessStat => parseProcessStat(readFileSync(`/proc/${pid}/stat`, "utf8"));
  const { startTime } = stat();
  await expect.poll(() => readFileSync(`/proc/${parent.pid}/comm`, "utf8")).toBe("sleep\n");

  process.kill(pid, "SIGKILL");
  await expect.poll(() => stat().state).toBe("Z");

  expect(await nodeProcesses.isGone({ ...own, pid, startTime })).toBe(true);
  parent.kill("SIGKILL");
  await once(parent, "exit");
});

test.each([
  ["", own.bootId],
  ["0", own.bootId],
  ["1", ""],
])(
  "a process whose writes may outlive it (UV_USE_IO_URING=%s) says nothing of itself",
  async (setting, bootId) => {
    const script =
      'import { nodeProcesses } from "@holdfast/platform-node"; process.stdout.write(`<${nodeProcesses.own.bootId}>`);';
    const child = spawn(process.execPath, ["--input-type=module", "-e", script], {
      cwd: new URL("..", import.meta.url),
      stdio: ["ignore", "pipe", "inherit"],
      env: { ...process.env, ...(setting === "" ? {} : { UV_USE_IO_URING: setting }) },
    });

    const [said]: unknown[] = await once(child.stdout, "data");

    expect(String(said)).toBe(`<${bootId}>`);
  },
);

test.skipIf(process.getuid?.() !== 0)(
  "on a kernel without time namespaces a process is known all the same",
  async () => {
    const withoutThem =
      'mount -t tmpfs none /proc/$$/ns && ln -s "pid:[4026531836]" /proc/$$/ns/pid && exec "$@"';
    const script =
      'import { nodeProcesses } from "@holdfast/platform-node"; const { own } = nodeProcesses; process.stdout.write(`${own.bootId} ${own.namespace}`);';
    const command = [process.execPath, "--input-type=module", "-e", script];
    const child = spawn("unshare", ["--mount", "sh", "-c", withoutThem, "sh", ...command], {
      cwd: new URL("..", import.meta.url),
      stdio: ["ignore", "pipe", "inherit"],
    });

    const [said]: unknown[] = await once(child.stdout, "data");

    expect(String(said)).toBe(`${own.bootId} ${4_026_531_836n << 32n}`);
  },
);

test("a name with blanks and parentheses does not confuse what is read of a process", () => {
  const line = readFileSync("/proc/self/stat", "utf8").replace(/\(.*\)/, "(a) b (c) Z 1)");

  expect(parseProcessStat(line).startTime).toBe(own.startTime);
  expect(() => parseProcessStat("17 (x) R 1")).toThrow(RangeError);
});

describe("a member in a worker thread", () => {
  const program = fileURLToPath(new URL("thread-program.mjs", import.meta.url));

  async function startWithThread(): Promise<{
    readonly child: ChildProcess;
    readonly process: ProcessIdentity;
    readonly thread: ProcessIdentity;
  }> {
    const child = fork(program, { serialization: "advanced" });
    const [identities]: { readonly process: ProcessIdentity; readonly thread: ProcessIdentity }[] =
      await once(child, "message");
    if (identities === undefined) throw new Error("it said nothing");
    return { child, ...identities };
  }

  test("is gone when its thread was terminated, while the process goes on", async () => {
    const { child, process, thread } = await startWithThread();
    expect(await nodeProcesses.isGone(thread)).toBe(false);

    child.send("terminate");
    await once(child, "message");

    await expect.poll(() => nodeProcesses.isGone(thread)).toBe(true);
    expect(await nodeProcesses.isGone(process)).toBe(false);
    child.kill("SIGKILL");
    await once(child, "exit");
  });

  test("is gone when its process was killed", async () => {
    const { child, thread } = await startWithThread();

    child.kill("SIGKILL");
    await once(child, "exit");

    expect(await nodeProcesses.isGone(thread)).toBe(true);
  });

  test("is of another namespace to a release that knows processes only, and names its process to people", async () => {
    const { child, process, thread } = await startWithThread();
    child.kill("SIGKILL");
    await once(child, "exit");

    expect(thread.namespace).not.toBe(process.namespace);
    expect(thread.pid).toBe(process.pid);
  });
});

test("a thread that was killed and hangs in the kernel has its signal pending", () => {
  const status = readFileSync("/proc/self/status", "utf8");
  const killed = status.replace(/^SigPnd:.*$/m, "SigPnd:\t0000000000000100");

  expect(hasKillPending(status)).toBe(false);
  expect(hasKillPending(killed)).toBe(true);
  expect(() => hasKillPending("Name:\tnode\n")).toThrow(RangeError);
});

describe("the activity of a process", () => {
  const stateOf = (identity: ProcessIdentity): string | undefined =>
    nodeProcesses.activityOf?.(identity)?.state;

  test("tells a sleeping process from a stopped one, and nothing of one that has ended", async () => {
    const { identity, kill } = await start();

    await expect.poll(() => stateOf(identity)).toBe("waiting");
    process.kill(identity.pid, "SIGSTOP");
    await expect.poll(() => stateOf(identity)).toBe("stopped");
    await kill();

    expect(stateOf(identity)).toBeUndefined();
  });

  test("shows that a process computes, and how much processor time it has had", async () => {
    const { identity, kill } = await start("sh", ["-c", "while :; do :; done"]);

    try {
      await expect.poll(() => nodeProcesses.activityOf?.(identity)?.ranMs).toBeGreaterThan(0);
      expect(stateOf(identity)).toBe("runnable");
    } finally {
      await kill();
    }
  });

  const UNSHARE = ["--user", "--map-root-user", "--net"];

  test.for([true, false])(
    "excuses no process that a network may have cut off: %s",
    async (isOther, { skip }) => {
      skip(isOther && spawnSync("unshare", [...UNSHARE, "true"]).status !== 0, "no namespace can be made");
      const { identity, kill } = await (isOther ? start("unshare", [...UNSHARE, "sleep", "60"]) : start());

      try {
        await expect.poll(() => nodeProcesses.activityOf?.(identity) === undefined).toBe(isOther);
      } finally {
        await kill();
      }
    },
  );

  test("is unknown for the asking thread, another boot and an earlier process with that id", async () => {
    const { identity, kill } = await start();

    const states = [own, { ...identity, bootId: "other" }, { ...identity, startTime: 1n }].map(stateOf);
    await kill();

    expect(states).toEqual([undefined, undefined, undefined]);
  });
});
