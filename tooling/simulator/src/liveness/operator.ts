/*
 * The operator of a run. It knows nothing but the errors that programs get, and runs nothing but the commands that these print.
 *
 * It keeps the promise that a command asks for: the processes concerned are ended first, and their last writes have landed. A command
 * that has to be run a second time has not worked.
 */
import { HoldfastError } from "@holdfast/environment";
import type { Cluster } from "../scenario/cluster.ts";
import type { Counters } from "../scenario/counters.ts";
import { describeError, type Fleet, type Host } from "../scenario/fleet.ts";
import { PROBE_KEY } from "../scenario/key-space.ts";
import type { Violation } from "../scenario/violation.ts";
import type { SimulatedDisk } from "../world/disk.ts";
import type { SimulatedNetwork } from "../world/network.ts";
import { type LogLine, portsOf, type SimulatedPorts } from "../world/ports.ts";
import type { SimulatedProcess } from "../world/process.ts";
import type { SimulatedWorld } from "../world/world.ts";
import { type OperatorCommand, printedCommand } from "./printed-command.ts";

/** What an operator works with. */
export interface OperatorOptions {
  readonly world: SimulatedWorld;
  readonly network: SimulatedNetwork;
  readonly disk: SimulatedDisk;
  readonly fleet: Fleet;
  readonly cluster: Cluster;
  readonly counters: Counters;
  readonly onViolation: (violation: Violation) => void;
  readonly onLog?: ((line: LogLine) => void) | undefined;
}

/** A renewal that is refused, the renewal that the refusal prints, and a fence. */
const COMMANDS_MAX = 3;

/** A member that has not answered a read by then counts as absent. */
const ANSWER_MS = 2000;

/** Follows the advice of errors. */
export class Operator {
  readonly #options: OperatorOptions;
  readonly #commands: OperatorCommand[] = [];
  #advice: OperatorCommand | undefined;
  #lastError: string | undefined;

  constructor(options: OperatorOptions) {
    this.#options = options;
  }

  /** True if an error has printed a command since the last one was run. */
  get hasAdvice(): boolean {
    return this.#advice !== undefined;
  }

  /** The commands that were run, in order. */
  get commands(): readonly OperatorCommand[] {
    return this.#commands;
  }

  /** What it has done and last seen, for the message of a violation. */
  get report(): string {
    const done = this.#commands.map(({ text }) => `; "${text}" was run`).join("");
    return `${done}; ${this.#lastError === undefined ? "no call has failed" : `last error: ${this.#lastError}`}`;
  }

  /** A program got this error. */
  told(error: Error): void {
    this.#lastError = error.message;
    this.#advice = printedCommand(error.message) ?? this.#advice;
  }

  /** Disregards the errors so far. */
  forget(): void {
    this.#advice = undefined;
    this.#lastError = undefined;
  }

  /** Runs the newest printed command, and those that its own errors print. False, with a violation, if that leads nowhere. */
  followAdvice(): Promise<boolean> {
    return this.#options.fleet.whileHeld(async () => {
      for (let command = this.#advice; command !== undefined;) {
        const isRepeated = this.#commands.some(({ text }) => text === command?.text);
        if (isRepeated || this.#commands.length === COMMANDS_MAX)
          return this.#giveUp(`the volume still asks for "${command.text}"`);
        const error = await this.#run(command);
        if (error === undefined) break;
        this.told(error);
        command = printedCommand(error.message);
        if (command === undefined) return this.#giveUp("a printed command has failed, and prints no other");
      }
      this.forget();
      return true;
    });
  }

  /** Does something in a process of its own, on the host `name`. */
  perform(
    name: string,
    action: (ports: SimulatedPorts, process: SimulatedProcess) => Promise<void> | undefined,
  ): Promise<void> {
    const { world, onLog } = this.#options;
    const process = world.startProcess(name);
    return new Promise<void>((resolve) => {
      process.post("message", () => resolve(action(portsOf(process, this.#options, onLog), process)));
    }).finally(() => process.kill());
  }

  /** Resolves with the error of the command, if it fails. */
  async #run(command: OperatorCommand): Promise<Error | undefined> {
    const { world, disk, fleet, cluster, counters, onViolation } = this.#options;
    const isRenewal = command.type === "renew";
    for (const host of isRenewal ? fleet.everybody : await this.#absent()) fleet.kill(host);
    while (world.processes.some((process) => process.isDead && !disk.isGone(process)))
      await world.sleep(disk.lastLandingMs - world.nowMs + 1);
    this.#commands.push(command);
    counters.add(`command ${command.type}`);
    world.note("", `the operator runs: ${command.text}`);
    try {
      await this.perform("operator", (ports, process) => cluster.runCommand?.(command, { ports, process }));
      return undefined;
    } catch (error) {
      if (error instanceof HoldfastError) return error;
      onViolation({ type: "failure", message: `${command.text}: ${describeError(error)}` });
      return new Error("the command has crashed", { cause: error });
    }
  }

  async #absent(): Promise<readonly Host[]> {
    const { world, fleet } = this.#options;
    const present = new Set<Host>();
    const asked = fleet.up().map(async (host) => {
      const end = await fleet.call(host, (member) => member.get(PROBE_KEY));
      if (end.type === "value") present.add(host);
    });
    await Promise.race([Promise.all(asked), world.sleep(ANSWER_MS)]);
    return fleet.everybody.filter((host) => !present.has(host) || fleet.hasFailed(host));
  }

  #giveUp(reason: string): false {
    this.#options.onViolation({ type: "no-progress", message: `${reason}${this.report}` });
    return false;
  }
}
