/*
 * Real mounts for tests. Only child processes touch them, each with a time limit, and every mount ends with its test.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Logger } from "@holdfast/environment";
import { beforeEach, onTestFinished } from "vitest";
import { type FileSystem, type Mount, mount, type MountOptions, whyNoMounts } from "../src/index.ts";

const LIMIT_MS = 120_000;

/** A running script of bash. */
export interface Script {
  /** Standard output and standard error. */
  readonly output: Promise<string>;
  /** Resolves when the script has reached `pause`. */
  readonly paused: Promise<unknown>;
  resume(): Promise<string>;
  kill(signal: NodeJS.Signals): void;
}

/** A folder with an empty mount point, and a log. */
export class MountRig {
  readonly folder: string = realpathSync(mkdtempSync(join(tmpdir(), "hf-fuse-")));
  readonly directory: string = join(this.folder, "mount point");
  readonly logged: object[] = [];
  readonly log: Logger;

  constructor() {
    const keep = (facts: object): void => void this.logged.push(facts);
    this.log = { debug: () => {}, info: keep, warn: keep, error: keep };
    mkdirSync(this.directory);
    onTestFinished(() => {
      if (this.isMounted) throw new Error(`${this.directory} is still mounted`);
      rmSync(this.folder, { recursive: true });
    });
  }

  get isMounted(): boolean {
    return readFileSync("/proc/self/mountinfo", "utf8").includes(this.folder);
  }

  async mount(fileSystem: FileSystem, options: MountOptions = {}): Promise<Mount> {
    return this.own(await mount(this.directory, fileSystem, { log: this.log, ...options }));
  }

  own(mounted: Mount): Mount {
    onTestFinished(() => mounted.unmount({ graceMs: 0 }));
    return mounted;
  }

  /** Starts a script in the mount. */
  start(script: string): Script {
    const child = spawn(
      "bash",
      ["-c", `exec 9>&2 2>&1; pause() { echo >&9; read; }; cd "$0" || exit; ${script}`, this.directory],
      {
        env: { ...process.env, LC_ALL: "C", TZ: "UTC" },
        timeout: LIMIT_MS,
        killSignal: "SIGKILL",
      },
    );
    let text = "";
    child.stdout.setEncoding("utf8").on("data", (chunk: string) => (text += chunk));
    const output = once(child, "close").then(() => text.trim());
    onTestFinished(() => void child.kill("SIGKILL"));
    const resume = (): Promise<string> => {
      child.stdin.end("\n");
      return output;
    };
    return { output, paused: once(child.stderr, "data"), resume, kill: (signal) => void child.kill(signal) };
  }

  run(script: string): Promise<string> {
    return this.start(script).output;
  }
}

/** Skips the tests of a file, with the reason, where mounting is impossible. */
export function needMounts(): void {
  const reason = whyNoMounts();
  beforeEach(({ skip }) => skip(reason !== undefined, reason));
}

/** One folder of files. A test may change `files`; the beginning of a file is its version. */
export function flatFiles(files: Record<string, string | Buffer>): FileSystem {
  const fileContent = (name: string) => Buffer.from(files[name] ?? "");
  const attributesOf = (name: string) =>
    ({
      type: "file",
      size: fileContent(name).length,
      version: fileContent(name).toString("hex", 0, 8),
      modifiedMs: 86_400_500,
    }) as const;
  return {
    stat: async (name) => (name in files ? attributesOf(name) : undefined),
    *list(_path, { after }) {
      for (const name of Object.keys(files).sort())
        if (after === undefined || name > after) yield { name, attributes: attributesOf(name) };
    },
    async open(name, { version }) {
      const bytes = fileContent(name);
      if (attributesOf(name).version !== version) return undefined;
      // Short reads are allowed.
      return { read: async (offset, into) => bytes.copy(into, 0, offset, offset + 100_000) };
    },
  };
}
