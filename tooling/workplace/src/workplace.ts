/*
 * Runs the compiled command in other processes, as a user would, in a directory of its own.
 */
import { type ChildProcess, execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { mkdtemp, open, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { createVolumeFile } from "@holdfast/block-device";
import { type Child, start, type StartOptions, Transcript } from "@holdfast/processes";
import { afterAll, beforeAll, beforeEach, expect, inject } from "vitest";
import { HOLDFAST } from "./installed-module.ts";
import { type Result, runInReusedProcess } from "./reused-process.ts";
import { timeArguments } from "./times.ts";
import { withoutProgress } from "./without-progress.ts";

export type { Result };

const COMMAND = inject("command");

/** An installation of the published package lacks the program that runs one command after another. */
const CAN_REUSE_PROCESSES = process.env["INSTALLED_PACKAGES"] === undefined;

/** Enough for the tests of one file, and soon written. */
export const VOLUME_BYTES: bigint = 64n << 20n;

/** These never run in a reused process: they take over its signals or descriptors, or pass them to other programs. */
const NEED_OWN_PROCESS = new Set(["run", "serve", "fill", "mount", "lock", "object"]);

/** How to run a command. */
export interface RunSettings {
  readonly input?: string | Uint8Array;
  readonly env?: NodeJS.ProcessEnv;
  /** For tests of how a process starts and ends, and of its standard input. Each setting below implies it. */
  readonly isNewProcess?: true;
  readonly uid?: number;
  /** Program and arguments that start the command, as `unshare` does. */
  readonly within?: readonly string[];
  /** File descriptor for stderr, which nobody reads here then. */
  readonly stderr?: number;
}

/** The packages that declare this call are tested here, so this one cannot depend on them. */
interface Installed {
  readonly makeVolume: (url: string, options: { sizeBytes: bigint; label: string }) => Promise<unknown>;
}

/** A place for volumes, files and sockets of one test file. */
export class Workplace {
  directory: string = "";
  readonly #children: Set<Child> = new Set();

  get #surroundings(): { readonly cwd: string; readonly env: NodeJS.ProcessEnv } {
    return { cwd: this.directory, env: { ...process.env, XDG_RUNTIME_DIR: this.directory } };
  }

  path(name: string): string {
    return join(this.directory, name);
  }

  /** Makes a volume and gives its path. */
  async volume(name: string, sizeBytes: bigint = VOLUME_BYTES): Promise<string> {
    const url = this.path(name);
    // Writing zeros all over would take longer than formatting.
    await createVolumeFile(url, sizeBytes, { sparse: true });
    const { makeVolume }: Installed = await import(HOLDFAST);
    await makeVolume(url, { sizeBytes, label: name });
    return url;
  }

  async open(): Promise<void> {
    this.directory = await mkdtemp(join(tmpdir(), "hf-"));
  }

  /** Gives a function that kills the processes which were started since this call. */
  watchProcesses(): () => Promise<void> {
    const former = new Set(this.#children);
    return () => kill([...this.#children].filter((child) => !former.has(child)));
  }

  async close(): Promise<void> {
    await kill([...this.#children]);
    await rm(this.directory, { recursive: true, force: true });
  }

  spawn(args: readonly string[], { uid, stderr, env, within = [] }: RunSettings = {}): ChildProcess {
    const { cwd, env: surroundings } = this.#surroundings;
    return this.#start([...within, process.execPath, COMMAND, ...args], {
      cwd,
      env: { ...surroundings, ...env },
      stdio: ["pipe", "pipe", stderr ?? "pipe"],
      ...(uid === undefined ? {} : { uid, gid: uid }),
    });
  }

  /** Runs a command to its end. Its lines of progress are left out. */
  async run(args: readonly string[], settings: RunSettings = {}): Promise<Result> {
    const { input = "", env, ...ofProcess } = settings;
    const { cwd, env: surroundings } = this.#surroundings;
    if (CAN_REUSE_PROCESSES && Object.keys(ofProcess).length === 0 && !NEED_OWN_PROCESS.has(args[0] ?? "")) {
      const result = await runInReusedProcess(
        { args, input, cwd, env: { ...surroundings, ...env } },
        this.#children,
      );
      return { ...result, stderr: withoutProgress(result.stderr) };
    }
    const child = this.spawn(args, settings);
    child.stdin?.end(input);
    return ended(child);
  }

  /** Runs a script of bash, in which `holdfast` is the command, and `$node` and `$main` are its parts. */
  async shell(script: string): Promise<Result> {
    const child = this.#start(["bash", "-c", `holdfast() { "$node" "$main" "$@"; }\n${script}`], {
      cwd: this.directory,
      env: { ...this.#surroundings.env, node: process.execPath, main: COMMAND },
      stdio: ["ignore", "pipe", "pipe"],
    });
    return ended(child);
  }

  /** Runs a command that must succeed and gives what it printed. */
  async succeed(args: readonly string[], settings: RunSettings = {}): Promise<string> {
    const result = await this.run(args, settings);
    expect({ args, ...result }).toMatchObject({ code: 0, stderr: "" });
    return result.stdout;
  }

  /** Runs a command to its end while this whole process stands still. */
  runSync(args: readonly string[]): string {
    return execFileSync(process.execPath, [COMMAND, ...args], { ...this.#surroundings, encoding: "utf8" });
  }

  /** Starts `holdfast run` with the times of the test, and resolves once it is a member. */
  async member(
    url: string,
    args: readonly string[] = [],
    settings: RunSettings = {},
  ): Promise<MemberProcess> {
    const times = args.includes("--timing") ? [] : timeArguments();
    const child = this.spawn(["run", url, "--json", ...times, ...args], settings);
    child.stdin?.end();
    const member = new MemberProcess(child);
    await member.started;
    return member;
  }

  #start(words: readonly string[], options: StartOptions): ChildProcess {
    const child = start(words, options);
    this.#children.add(child);
    void child.ended.then(() => this.#children.delete(child));
    return child.process;
  }
}

/** A running member. */
export class MemberProcess {
  readonly child: ChildProcess;
  readonly log: string[] = [];
  readonly result: Promise<Result>;
  /** Resolves with what it printed when it became a member. */
  readonly started: Promise<{ readonly rid: string; readonly socket: string }>;
  readonly #waiting: { readonly event: string; readonly found: (line: string) => void }[] = [];

  constructor(child: ChildProcess) {
    this.child = child;
    this.result = ended(child);
    if (child.stdout === null || child.stderr === null) throw new Error("the member has no output");
    const { stdout, stderr } = child;
    this.started = new Promise((resolve, reject) => {
      createInterface({ input: stdout }).once("line", (line) => resolve(JSON.parse(line)));
      this.result.then(
        ({ code }) => reject(new Error(`ended with ${code}:\n${this.log.join("\n")}`)),
        reject,
      );
    });
    createInterface({ input: stderr }).on("line", (line) => {
      this.log.push(line);
      for (const { event, found } of this.#waiting) if (line.includes(`"event":"${event}"`)) found(line);
    });
  }

  /** Resolves with the first log line of this event, past or to come. */
  logged(event: string): Promise<string> {
    const past = this.log.find((line) => line.includes(`"event":"${event}"`));
    if (past !== undefined) return Promise.resolve(past);
    return new Promise((resolve) => {
      this.#waiting.push({ event, found: resolve });
    });
  }

  /** Ends it and resolves with how it ended. */
  async end(signal: NodeJS.Signals): Promise<Result> {
    this.child.kill(signal);
    return this.result;
  }
}

/** Makes a workplace for the tests of a file, or of a `describe`. */
export function useWorkplace(): Workplace {
  const workplace = new Workplace();
  beforeAll(() => workplace.open());
  // A member that outlives its test would take processor time from the others.
  beforeEach(({ task }) => (task.concurrent === true ? undefined : workplace.watchProcesses()));
  afterAll(() => workplace.close());
  return workplace;
}

/** SHA-256 of a file: two that differ mean that something was written. */
export async function digestOf(path: string): Promise<string> {
  const hash = createHash("sha256");
  // In pieces: a whole volume in memory would slow each later fork of this process.
  const piece = Buffer.allocUnsafe(1 << 20);
  const file = await open(path);
  try {
    for (;;) {
      const { bytesRead } = await file.read(piece);
      if (bytesRead === 0) return hash.digest("hex");
      hash.update(piece.subarray(0, bytesRead));
    }
  } finally {
    await file.close();
  }
}

/** The error document that `--json` gives on stderr. */
export function errorOf({ stderr }: Result): { readonly code: string; readonly message: string } {
  const document: { readonly error: { readonly code: string; readonly message: string } } =
    JSON.parse(stderr);
  return document.error;
}

async function kill(children: readonly Child[]): Promise<void> {
  await Promise.all(children.map((child) => child.stop("SIGKILL")));
}

async function ended(child: ChildProcess): Promise<Result> {
  const [stdout, stderr] = [new Transcript(child.stdout), new Transcript(child.stderr)];
  await once(child, "close");
  return {
    code: child.exitCode,
    signal: child.signalCode,
    stdout: await stdout.whole,
    stderr: withoutProgress(await stderr.whole),
  };
}
