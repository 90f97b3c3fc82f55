/*
 * A fence agent of ClusterLabs, such as fence_aws. It reads lines of NAME=VALUE from its standard input, so no secret stands in a command
 * line. The exit code of `status` is 0 for on and 2 for off.
 */
import { readFile, stat } from "node:fs/promises";
import { type ProgramResult, runProgram } from "@holdfast/host/internal";
import { advising, FenceSetupError } from "../fence-setup-error.ts";

/** Files of options and of plugs are a few lines. */
const FILE_BYTES_MAX = 64 * 1024;

/** Shorter values are no secrets, and hiding them would garble messages. */
const SECRET_LENGTH_MIN = 4;

/** An agent with the options that all hosts share. */
export class AgentProgram {
  readonly name: string;
  readonly #optionsPath: string | undefined;

  constructor(program: { readonly name: string; readonly optionsPath: string | undefined }) {
    this.name = program.name;
    this.#optionsPath = program.optionsPath;
  }

  /** The options in the file. It is read each time, because keys are rotated. @throws {@link FenceSetupError} */
  async options(): Promise<ReadonlyMap<string, string>> {
    const path = this.#optionsPath;
    const options = new Map<string, string>();
    const lines = path === undefined ? [] : (await readSmallFile(path)).split("\n");
    for (const [index, line] of lines.map((text) => text.trim()).entries()) {
      if (line === "" || line.startsWith("#")) continue;
      const [, name, value = ""] = /^(\w[\w-]*)=(\P{Cc}*)$/u.exec(line) ?? [];
      if (name === undefined)
        throw new FenceSetupError({
          problem: `line ${index + 1} of ${path} is not an option`,
          remedy: "write NAME=VALUE, as the agent's manual lists them for its standard input",
        });
      options.set(name, value);
    }
    return options;
  }

  /** The agent's description of itself, in XML. It contacts nothing for that. @throws {@link FenceSetupError} */
  async metadata(signal: AbortSignal): Promise<string> {
    return String((await this.#run(new Map([["action", "metadata"]]), signal)).output);
  }

  /** Runs an action. `said` is the end of its output, without the values of the file. The file overrides `defaults`. */
  async act(
    lines: Readonly<Record<"defaults" | "own", Readonly<Record<string, string>>>>,
    signal: AbortSignal,
  ): Promise<{ readonly code: number; readonly isOff: boolean; readonly said: string }> {
    const options = await this.options();
    const all = new Map([...Object.entries(lines.defaults), ...options, ...Object.entries(lines.own)]);
    const { code, output, errors } = await this.#run(all, signal);
    // An agent repeats a line that it does not know, with its value.
    const secrets = [...options.values()].map((value) => value.replace(/^"(.*)"$/, "$1"));
    const said = secrets
      .filter((secret) => secret.length >= SECRET_LENGTH_MIN)
      .toSorted((first, second) => second.length - first.length)
      .reduce((text, secret) => text.replaceAll(secret, "…"), `${String(output)}\n${errors}`);
    const last = said.split("\n").filter((line) => line.trim() !== "" && !line.includes("'-h'"));
    // Shells and Python also exit with 2 after a wrong call.
    const isOff = code === 2 && /^Status: OFF$/m.test(String(output));
    return { code, isOff, said: last.at(-1)?.trim() ?? `exit code ${code}` };
  }

  #run(lines: ReadonlyMap<string, string>, signal: AbortSignal): Promise<ProgramResult> {
    const input = [...lines].map(([name, value]) => `${name}=${value}\n`).join("");
    const remedy = "install fence-agents, and give the agent's whole path if PATH lacks /usr/sbin";
    return runProgram([this.name], { signal, input, cannotStart: advising(remedy) });
  }
}

/** The text of a file that the user has named. @throws {@link FenceSetupError} */
export async function readSmallFile(path: string): Promise<string> {
  try {
    const facts = await stat(path);
    if (!facts.isFile() || facts.size > FILE_BYTES_MAX)
      throw new RangeError("it is not a file of up to 64 KiB");
    return await readFile(path, "utf8");
  } catch (cause) {
    const remedy = "name a file of up to 64 KiB that this process may read";
    throw new FenceSetupError({ problem: `${path} cannot be read`, remedy }, { cause });
  }
}
