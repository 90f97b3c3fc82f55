/*
 * The commands of one endpoint, and what to do when one is refused.
 */
import { access, constants, rename } from "node:fs/promises";

import { hasCode } from "@holdfast/environment/stable";

import { runCommand } from "../commands/run-command.ts";
import { CommandFailedError, type CommandOptions, type CommandResult } from "../commands/running-command.ts";
import type { StartCommand } from "../commands/start-command.ts";
import { Warnings } from "../commands/warnings.ts";
import { EndpointError, type EndpointErrorCode } from "../endpoint-error.ts";
import { byteWords, decodeNames } from "./byte-names.ts";

/** Exit code of `flock` when another process has the lock. Btrfs uses 1 and 2. */
const LOCKED = 75;

/** Number that btrfs gives to each folder in the place of a subvolume that is not there. */
const TRACE_INODE = 2;

const advices: readonly {
  readonly words: RegExp;
  readonly advice: string;
  readonly code?: EndpointErrorCode;
}[] = [
  {
    words: /No space left|Disk quota exceeded/,
    advice: "destroy old snapshots, or add space, and try again",
    code: "ERR_HOLDFAST_ENDPOINT_FULL",
  },
  { words: /Read-only file system/, advice: "it is mounted read-only, or the disk has failed; see dmesg" },
  {
    words: /Permission denied|Operation not permitted|must be root/,
    advice: "this takes root's rights, and a snapshot that is being sent can't be destroyed",
  },
  {
    words: /short read|unexpected EOF|empty stream/i,
    advice: "the stream ended too early; try again",
    code: "ERR_HOLDFAST_ENDPOINT_CUT",
  },
  {
    words: /cannot find parent subvolume/,
    advice: "the snapshot that the stream is built on is gone; plan anew",
    code: "ERR_HOLDFAST_ENDPOINT_MISSING",
  },
  {
    words: /not reachable from inside|remount this btrfs/,
    advice: "mount the file system so that the snapshot that the stream is built on can be seen",
  },
];

/** Runs the commands of one endpoint. */
export class BtrfsCommands {
  readonly warnings: Warnings = new Warnings();
  readonly #start: StartCommand | undefined;

  constructor(start: StartCommand | undefined) {
    this.#start = start;
  }

  optionsOf(signal: AbortSignal | undefined): CommandOptions {
    const warn = (line: string): void => {
      // Beside its warnings, btrfs says what it is about to do.
      if (/^(WARNING|ERROR):/.test(line)) this.warnings.add(`btrfs: ${line}`);
    };
    return { start: this.#start, signal, warn, decode: decodeNames };
  }

  /** Runs a command; a refusal says what to do about it. */
  run(words: readonly string[], signal?: AbortSignal): Promise<CommandResult> {
    return runCommand(byteWords(words), this.optionsOf(signal)).catch((error: unknown) => {
      throw advised(error);
    });
  }

  /** Gives a folder another name. On this machine that takes no command: starting one costs more than a small transfer. */
  async rename(from: string, to: string, signal: AbortSignal | undefined): Promise<void> {
    if (this.#start === undefined) await rename(from, to);
    else await this.run(["mv", "-T", "--", from, to], signal);
  }

  /** True for a subvolume that can't be written to, on a mount that can. Undefined where only a command could tell. */
  async isReadOnlyHere(path: string): Promise<boolean | undefined> {
    if (this.#start !== undefined) return undefined;
    try {
      await access(path, constants.W_OK);
      return false;
    } catch (error) {
      return hasCode(error, "EROFS");
    }
  }

  /** What btrfs says of one subvolume, by its own words. */
  async show(path: string, signal: AbortSignal | undefined): Promise<ReadonlyMap<string, string>> {
    const { stdout } = await this.run(["btrfs", "subvolume", "show", path], signal);
    const lines = stdout.matchAll(/^\t([^:\t]+):[ \t]*(\S.*)?$/gm);
    return new Map([...lines].map(([, key = "", value = ""]) => [key, value]));
  }

  async makeSubvolume(path: string, signal: AbortSignal | undefined): Promise<void> {
    if (!(await this.#createSubvolume(path, signal)) && (await this.#removeTrace(path, signal)))
      await this.#createSubvolume(path, signal);
  }

  /** False if the path is taken: somebody else was faster, or made a plain folder, which does as well. */
  async #createSubvolume(path: string, signal: AbortSignal | undefined): Promise<boolean> {
    try {
      await this.run(["btrfs", "subvolume", "create", path], signal);
      return true;
    } catch (error) {
      if (error instanceof EndpointError && /already exists|File exists/.test(error.message)) return false;
      throw error;
    }
  }

  /**
   * In a snapshot, an empty folder stands where a subvolume was, and nothing can be made in it. A subvolume that was restored from a
   * snapshot has such traces, too. Gives true if this was one.
   */
  async #removeTrace(path: string, signal: AbortSignal | undefined): Promise<boolean> {
    const words = ["find", path, "-maxdepth", "0", "-inum", String(TRACE_INODE), "-print", "-delete"];
    return (await this.run(words, signal)).stdout !== "";
  }
}

/** Words that run a command only if no other process receives into this folder. The lock ends with the command. */
export function lockedWords(folder: string, words: readonly string[]): readonly string[] {
  return ["flock", "-n", "-F", "-E", String(LOCKED), folder, ...words];
}

/** True for the failure of a command that another process kept from running. */
export function isLocked(error: unknown): boolean {
  const failure =
    error instanceof EndpointError && error.cause instanceof CommandFailedError ? error.cause : error;
  return failure instanceof CommandFailedError && failure.result.exitCode === LOCKED;
}

/** The same error, with the next step for whoever reads it. */
export function advised(error: unknown): unknown {
  if (!(error instanceof CommandFailedError)) return error;
  const { stderr } = error.result;
  const known = advices.find(({ words }) => words.test(stderr));
  // Beside its errors, btrfs says what it is about to do.
  const said = [...stderr.matchAll(/^ERROR: (.*)/gm)].map(([, text]) => text).join("; ");
  const message = said === "" ? error.message : `btrfs: ${said}`;
  return new EndpointError(
    known?.code ?? error.code,
    known === undefined ? message : `${message}; ${known.advice}`,
    error.facts,
    { cause: error },
  );
}
