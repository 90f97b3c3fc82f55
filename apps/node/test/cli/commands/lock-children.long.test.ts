/* `holdfast lock` and the processes that its command starts. */
import { type ChildProcess, execFile, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { basename, dirname } from "node:path";
import { promisify } from "node:util";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { useWorkplace } from "@holdfast/workplace";
import { afterAll, beforeAll, beforeEach, describe, expect, inject, onTestFinished, test } from "vitest";
import type { Volume } from "../../../src/index.ts";

const workplace = useWorkplace();
const PATIENTLY = { interval: 20 };
const HAS_TERMINALS = spawnSync("script", ["--version"]).status === 0;
const WITHOUT_PROC = [
  "unshare",
  "--map-root-user",
  "--mount",
  "sh",
  "-c",
  'mount -t tmpfs none /proc && exec "$@"',
  "sh",
] as const;
const CAN_HIDE_PROC = spawnSync(WITHOUT_PROC[0], [...WITHOUT_PROC.slice(1), "true"]).status === 0;
let url = "";
let volume: Volume;
let jobCount = 0;

/** Tells its process number, notes SIGTERM without ending, and ends when the test allows it or its folder is gone. */
const WORKER = `trap 'echo > $1.term' TERM
echo $$ > $1.new && mv $1.new $1.pid
while [ ! -e $1.end ] && [ -e $1.pid ]; do sleep 0.05; done`;

/** Starts the worker as a program that closes descriptors does. */
const CLOSING = `bash -c 'exec sh worker.sh $0 40>&- 41>&-' $JOB`;

/** Prints the command's process number, gives the command time to begin, and kills holdfast before `spawn` returns. */
const DIES_AT_THE_START = `const { prototype } = require("node:child_process").ChildProcess;
const { spawn } = prototype;
prototype.spawn = function (options) {
  const result = spawn.call(this, options);
  if (!options.args.at(-1).includes("worker.sh")) return result;
  require("node:fs").writeSync(1, String(this.pid));
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300);
  process.kill(process.pid, "SIGKILL");
};`;

/** Opens files before the command starts, so that the pipes of `spawn` would get the numbers of the marks. */
const OPENS_FILES = `const { prototype } = require("node:child_process").ChildProcess;
const { spawn } = prototype;
prototype.spawn = function (options) {
  if (options.file === "./worker.sh") while (require("node:fs").openSync("/dev/null") < 36);
  return spawn.call(this, options);
};`;

/** A shell would change or drop most of these. */
const VARIABLES = [
  `PATH=${dirname(process.execPath)}:/usr/bin:/bin`,
  "odd.name= 'a'  \\n $PATH #",
  "SHELLOPTS=errexit",
  "IFS=x",
  "PWD=/nowhere",
  "V0=",
];

/** Scripts that leave the worker behind. */
const LEAVING = {
  "in the background": "sh worker.sh $JOB &",
  "in a session of its own, without variables": "env -i PATH=$PATH setsid sh worker.sh $JOB &",
  "without the descriptors": `${CLOSING} &`,
};

beforeAll(async () => {
  url = await workplace.volume("children.hf");
  volume = await openPatientVolume(url);
  writeFileSync(workplace.path("worker.sh"), WORKER);
  writeFileSync(workplace.path("no-interpreter"), "#!/no/such/shell\n", { mode: 0o755 });
});

afterAll(() => volume.close());

/** Runs a script under a new lock. With `terminal`, that is its input, and the words of `within` start holdfast. */
function start(
  script: string,
  { flags = [] as string[], terminal = false, within = [] as readonly string[] } = {},
) {
  const name = `job${(jobCount += 1)}`;
  const path = (kind: string): string => workplace.path(`${name}.${kind}`);
  writeFileSync(path("sh"), `echo $PPID > $JOB.holdfast\n${script}\n`);
  const words = ["lock", url, name, "--lease", "20", ...flags, "--", "sh", path("sh")];
  const child = terminal
    ? inTerminal([...within, process.execPath, inject("command"), ...words], name)
    : workplace.spawn(words, { env: { JOB: name } });
  const exited = once(child, "exit");
  let output = "";
  for (const stream of [child.stdout, child.stderr]) stream?.on("data", (bytes) => (output += String(bytes)));
  const pidOf = (kind: string): number => Number(readFileSync(path(kind), "utf8"));
  const appeared = (kind: string) => expect.poll(() => existsSync(path(kind)), PATIENTLY).toBe(true);
  const endWorker = (): void => writeFileSync(path("end"), "");
  onTestFinished(endWorker);
  return {
    name,
    child,
    exited,
    appeared,
    endWorker,
    output: () => output,
    code: () => (terminal ? Number.parseInt(readFileSync(path("code"), "utf8"), 10) : child.exitCode),
    signal: (signal: NodeJS.Signals) => process.kill(pidOf("holdfast"), signal),
    runs: (kind: "pid" | "holdfast") => isRunning(pidOf(kind)),
    gone: (kind: "pid" | "holdfast") => expect.poll(() => isRunning(pidOf(kind)), PATIENTLY).toBe(false),
    /** Holdfast says that it waits only after the command has ended. */
    waiting: () => expect.poll(() => output, PATIENTLY).toContain(`until its children have ended (process `),
    isHeld: async () => (await volume.locks({ prefix: name })).locks.some((lock) => lock.name === name),
  };
}

/** The shell stays as the leader of the terminal's session, like that of a user. */
function inTerminal(words: readonly string[], name: string): ChildProcess {
  const line = words.map((word) => `'${word}'`).join(" ");
  const child = spawn(
    "script",
    [
      "-qec",
      `trap : INT HUP; ${line}; code=$?; echo $code > $JOB.code; echo "code $code"; read -r _`,
      "/dev/null",
    ],
    {
      cwd: workplace.directory,
      env: { ...process.env, JOB: name, SHELL: "/bin/sh", XDG_RUNTIME_DIR: workplace.directory },
    },
  );
  onTestFinished(() => void child.kill("SIGKILL"));
  return child;
}

function isRunning(pid: number): boolean {
  const { stdout } = spawnSync("cat", [`/proc/${pid}/stat`], { encoding: "utf8" });
  return /\) [^ZX] /.test(stdout);
}

describe.each([
  { input: "a pipe", terminal: false },
  { input: "a terminal", terminal: true },
])("with $input as input", ({ terminal }) => {
  beforeEach(({ skip }) => skip(terminal && !HAS_TERMINALS, "needs script"));

  describe.each(Object.entries(LEAVING))("a child %s", (_, leaving) => {
    test("keeps the lock after the command's exit, and gets its signals", async () => {
      const job = start(`${leaving}\nexit 7`, { terminal });
      await Promise.all([job.appeared("pid"), job.waiting()]);

      job.signal("SIGTERM");
      await job.appeared("term");
      expect(await job.isHeld()).toBe(true);
      job.endWorker();

      await expect.poll(job.code, PATIENTLY).toBe(7);
      expect([job.runs("pid"), await job.isHeld()]).toEqual([false, false]);
    });

    test("does not outlive a holdfast that is killed", async () => {
      const job = start(leaving, { terminal });
      await job.appeared("pid");

      job.signal("SIGKILL");

      expect([(await volume.lock(job.name)).isHeld, job.runs("pid")]).toEqual([true, false]);
    });
  });

  test("a lost lock stops children that the command has left behind", async () => {
    const job = start(LEAVING["in a session of its own, without variables"], { terminal });
    await job.appeared("pid");
    const { locks } = await volume.locks({ prefix: job.name });

    await volume.fence(locks[0]?.holders[0]?.rid ?? 0n, { operator: "test", force: true });

    await Promise.all([job.appeared("term"), job.gone("pid")]);
    await expect.poll(job.code, PATIENTLY).toBe(5);
  });

  test("the next job does not begin while a worker of a terminated script still runs", async () => {
    const job = start("sh worker.sh $JOB\necho done", { terminal });
    await job.appeared("pid");
    const wasRunning = volume.lock(job.name).then(() => job.runs("pid"));

    job.signal("SIGTERM");
    await Promise.all([job.appeared("term"), job.waiting()]);
    job.endWorker();

    expect(await wasRunning).toBe(false);
  });
});

test("the next holder does not start beside the job of a killed holdfast whose watchdog is slow", async () => {
  const job = start("sh worker.sh $JOB");
  await job.appeared("pid");
  const children = readFileSync(`/proc/${job.child.pid}/task/${job.child.pid}/children`, "utf8")
    .trim()
    .split(" ");
  const watchdog = Number(
    children.find((pid) => readFileSync(`/proc/${pid}/cmdline`).includes("holdfast-watchdog")),
  );
  process.kill(watchdog, "SIGSTOP");
  job.signal("SIGKILL");
  await job.exited;

  const early = await volume
    .lock(job.name, { timeoutMs: 1000 })
    .catch((error: unknown) => error)
    .finally(() => process.kill(watchdog, "SIGCONT"));

  expect(early).toMatchObject({ code: "ERR_HOLDFAST_LOCK_TIMEOUT" });
  expect([(await volume.lock(job.name)).isHeld, job.runs("pid")]).toEqual([true, false]);
});

describe.each([
  { system: "with /proc", within: [] },
  { system: "without /proc", within: WITHOUT_PROC },
])("$system", ({ within }) => {
  beforeEach(({ skip }) => skip(within.length > 0 && !CAN_HIDE_PROC, "needs user namespaces"));

  const lock = (words: readonly string[], flags: readonly string[] = []) => {
    const holdfast = [
      ...within,
      "env",
      "-i",
      ...VARIABLES,
      basename(process.execPath),
      ...flags,
      inject("command"),
    ];
    const line = [...holdfast, "lock", url, `job${(jobCount += 1)}`, "--", ...words];
    return promisify(execFile)("env", line, { cwd: workplace.directory });
  };

  test("a command does not outlive a holdfast that is killed while it starts the command", async () => {
    const name = `early${jobCount}`;
    writeFileSync(workplace.path("dies.cjs"), DIES_AT_THE_START);
    onTestFinished(() => writeFileSync(workplace.path(`${name}.end`), ""));
    const script = `exec sh worker.sh ${name} 40>&- 41>&- > /dev/null 2>&1`;

    const ended = await lock(["bash", "-c", script], ["-r", "./dies.cjs"]).catch((error) => error);

    expect(ended).toMatchObject({ signal: "SIGKILL", stdout: expect.stringMatching(/^\d+$/) });
    await expect.poll(() => isRunning(Number(ended.stdout)), PATIENTLY).toBe(false);
  });

  test("a holdfast whose Node.js was found in PATH starts, and passes on words unchanged", async () => {
    expect((await lock(["printf", "[%s]", " $HOME *", "", "-i"])).stdout).toBe("[ $HOME *][][-i]");
  });

  test("the command gets its variables unchanged", async () => {
    const lines = (await lock(["env"])).stdout.trim().split("\n");

    expect(lines.filter((line) => !line.startsWith("HOLDFAST_"))).toEqual(VARIABLES);
  });

  test("a command that cannot run does not end with 127 in silence when many files are open", async () => {
    writeFileSync(workplace.path("opens.cjs"), OPENS_FILES);

    await expect(lock(["./worker.sh"], ["-r", "./opens.cjs"])).rejects.toMatchObject({
      code: 126,
      stderr: expect.stringContaining("it cannot be executed"),
    });
  });

  test.each([
    ["no-such-program", 127, "there is no such program"],
    ["./no-interpreter", 127, 'its interpreter "/no/such/shell" does not exist'],
    ["./worker.sh", 126, "it cannot be executed"],
    ["/", 126, "it cannot be executed"],
  ])("%s is refused with the code %i and the cause", async (program, code, cause) => {
    await expect(lock([program])).rejects.toMatchObject({
      code,
      stderr: expect.stringContaining(`cannot run ${program}: ${cause}`),
    });
  });
});

test("the command gets the caller's descriptors from 3 on, and none of Node.js or of the volume", async () => {
  writeFileSync(workplace.path("list"), "from a file\n");
  const script = "cat <&3; cat <&5; echo written >&9; ls -l /proc/$$/fd";
  const line = `echo from a pipe | "$@" lock ${url} descriptors -- sh -c '${script}' 3<list 5<&0 9>out`;

  const shell = ["-c", line, "sh", process.execPath, inject("command")];
  const { stdout } = await promisify(execFile)("sh", shell, { cwd: workplace.directory });

  // The runner of the tests may pass on high descriptors of its own.
  // Some builds of OpenSSL do so with /dev/urandom.
  const lines = stdout
    .trim()
    .split("\n")
    .filter((each) => !/^total |-> \/dev\/urandom$/.test(each))
    .map((each) => / (\d+) -> /.exec(each)?.[1] ?? each);
  expect(lines.filter((each) => !(Number(each) > 41))).toEqual([
    "from a file",
    "from a pipe",
    "0",
    "1",
    "2",
    "3",
    "40",
    "41",
    "5",
    "9",
  ]);
  expect(readFileSync(workplace.path("out"), "utf8")).toBe("written\n");
});

test("--leave-children frees the lock when the command exits, and its daemon goes on", async () => {
  const job = start(LEAVING["in the background"], { flags: ["--leave-children"] });

  expect(await job.exited).toEqual([0, null]);
  await job.appeared("pid");

  expect([await job.isHeld(), job.runs("pid")]).toEqual([false, true]);
});

test("a daemon that closes its descriptors and starts a session does not keep the lock", async () => {
  const job = start(`setsid ${CLOSING} &`);

  expect(await job.exited).toEqual([0, null]);
  await job.appeared("pid");

  expect([await job.isHeld(), job.runs("pid")]).toEqual([false, true]);
});

test("the children of a nested lock do not outlive an outer holdfast that is killed", async () => {
  const inner = `'${process.execPath}' '${inject("command")}' lock '${url}' inner`;
  const job = start(`${inner} -- setsid sh worker.sh $JOB`);
  await job.appeared("pid");

  job.signal("SIGKILL");

  expect([(await volume.lock(job.name)).isHeld, job.runs("pid")]).toEqual([true, false]);
  expect((await volume.lock("inner")).isHeld).toBe(true);
});

test.each([
  [[], 129],
  [["--ignore-hangup"], 0],
])("after SIGHUP, a command with the options %j ends with %i", async (flags, code) => {
  const job = start(`trap 'echo > $JOB.later' USR1\nsh worker.sh $JOB & wait; wait`, { flags });
  await job.appeared("pid");

  job.signal("SIGHUP");
  if (code === 0) {
    // Signals are passed on in their order. The worker ends of this one.
    job.signal("SIGUSR1");
    await job.appeared("later");
  }

  expect(await job.exited).toEqual([code, null]);
});

describe.runIf(HAS_TERMINALS)("in a terminal", () => {
  test.runIf(CAN_HIDE_PROC)(
    "without /proc, as on macOS, a child does not outlive a holdfast that is killed",
    async () => {
      const job = start("sh worker.sh $JOB\necho done", { terminal: true, within: WITHOUT_PROC });
      await job.appeared("pid");

      job.signal("SIGKILL");

      await job.gone("pid");
      expect(job.output()).not.toContain("done");
    },
  );

  test("the command reads /dev/tty, and Ctrl-C ends it", async () => {
    const job = start('read -r word < /dev/tty; echo "got $word"; exec sh worker.sh $JOB', {
      terminal: true,
    });
    job.child.stdin?.write("yes\n");
    await job.appeared("pid");

    job.child.stdin?.write("\u0003");

    await expect.poll(job.output, PATIENTLY).toMatch(/got yes.*code 130/s);
  });

  test("--ignore-hangup keeps the lock and the command when the terminal goes away", async () => {
    const job = start("exec sh worker.sh $JOB 2> /dev/null", { terminal: true, flags: ["--ignore-hangup"] });
    await job.appeared("pid");

    job.child.kill("SIGKILL");
    await job.exited;
    job.signal("SIGHUP");
    job.signal("SIGTERM");
    await job.appeared("term");

    expect([await job.isHeld(), job.runs("pid")]).toEqual([true, true]);
    job.endWorker();
    await expect.poll(job.code, PATIENTLY).toBe(0);
    expect(await job.isHeld()).toBe(false);
  });
});
