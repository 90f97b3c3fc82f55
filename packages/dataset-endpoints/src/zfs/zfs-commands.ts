/*
 * The commands of ZFS that endpoints need, with as few processes as possible: a `zfs` call takes 40 to 200 ms, whatever it does.
 */
import { signalWithin } from "@holdfast/environment/stable";

import { CombinedCommand } from "../commands/combined-command.ts";
import { commandLines, runCommand } from "../commands/run-command.ts";
import { CommandFailedError, type CommandOptions, type CommandResult } from "../commands/running-command.ts";
import { type StartCommand, startHere } from "../commands/start-command.ts";
import { Warnings } from "../commands/warnings.ts";
import type { EndpointError } from "../endpoint-error.ts";
import { isMissing, saidError, zfsError } from "./zfs-errors.ts";
import { parseFeatures, type ZfsFeatures } from "./zfs-features.ts";
import { type Properties, propertiesByName, readingWords } from "./zfs-listing.ts";

/** The most names in one command. Its error messages for all of them must fit into the part of stderr that is kept. */
const NAMES_MAX = 100;

/** Time for `zfs` to print its help, in milliseconds. */
const FEATURES_MS = 60_000;

/** A hold to place or to take away. */
interface Hold {
  readonly tag: string;
  readonly snapshot: string;
}

/** The features of each `zfs`, by the function that starts it, so that two endpoints on one machine share them. */
const featuresByStart: WeakMap<StartCommand, Promise<ZfsFeatures>> = new WeakMap();

/** Runs `zfs`. */
export class ZfsCommands {
  readonly warnings: Warnings = new Warnings();
  readonly #start: StartCommand | undefined;
  readonly #looks: CombinedCommand<string, Properties | undefined>;
  readonly #holds: CombinedCommand<Hold, void>;
  readonly #releases: CombinedCommand<Hold, void>;

  constructor(start: StartCommand | undefined) {
    this.#start = start;
    this.#looks = new CombinedCommand(NAMES_MAX, (names, signal) => this.#look(names, signal));
    this.#holds = new CombinedCommand(NAMES_MAX, (holds, signal) => this.#mark("hold", holds, signal));
    this.#releases = new CombinedCommand(NAMES_MAX, (holds, signal) => this.#mark("release", holds, signal));
  }

  /** What this `zfs` can do; asked once. */
  async features(): Promise<ZfsFeatures> {
    const start = this.#start ?? startHere;
    const known = featuresByStart.get(start);
    if (known !== undefined) return known;
    const asked = this.ask(["-?"], "", signalWithin(FEATURES_MS)).then(({ stdout, stderr }) =>
      parseFeatures(stdout + stderr),
    );
    featuresByStart.set(start, asked);
    // A failure is not cached, because ZFS may be available at the next call.
    asked.catch(() => featuresByStart.delete(start));
    return asked;
  }

  /** The options for running `zfs`, with which its warnings are collected in `warnings`. */
  optionsOf(signal: AbortSignal | undefined): CommandOptions {
    return { start: this.#start, signal, warn: (line) => this.warnings.add(`zfs: ${line}`) };
  }

  /** Runs `zfs` with these arguments; its failures are about `dataset`. */
  run(args: readonly string[], dataset: string, signal?: AbortSignal): Promise<CommandResult> {
    return runZfs(args, dataset, this.optionsOf(signal));
  }

  /** Like {@link run}, but stderr is not treated as warnings: older versions print the help and estimates there. */
  ask(args: readonly string[], dataset: string, signal?: AbortSignal): Promise<CommandResult> {
    return runZfs(args, dataset, { start: this.#start, signal });
  }

  /** The effective value of a dataset's property, whether it is set or inherited. */
  async property(property: string, dataset: string, signal?: AbortSignal): Promise<string | undefined> {
    const words = ["get", "-Hp", "-o", "name,property,value", property, dataset];
    return (await this.run(words, dataset, signal)).stdout.trimEnd().split("\t")[2];
  }

  /** Runs `zfs`. A failure counts as success if stderr matches `already`, such as "does not exist" for a `destroy`. */
  async runUnless(
    already: RegExp,
    args: readonly string[],
    dataset: string,
    signal?: AbortSignal,
  ): Promise<void> {
    try {
      await runCommand(["zfs", ...args], this.optionsOf(signal));
    } catch (error) {
      if (error instanceof CommandFailedError && already.test(error.result.stderr)) return;
      throw zfsError(error, dataset);
    }
  }

  /** Takes snapshots with one command. A failure is attributed to the first dataset that the error output names, or else to `root`. */
  async snapshot(snapshots: readonly string[], root: string, signal?: AbortSignal): Promise<void> {
    try {
      await runCommand(["zfs", "snapshot", ...snapshots], this.optionsOf(signal));
    } catch (error) {
      const said = error instanceof CommandFailedError ? error.result.stderr : "";
      const named = snapshots.find(
        (name) => said.includes(`'${name}'`) || said.includes(`'${datasetOf(name)}'`),
      );
      throw zfsError(error, named === undefined ? root : datasetOf(named));
    }
  }

  /** Properties of a dataset, snapshot or bookmark; undefined if there is none of this name. */
  look(name: string, signal?: AbortSignal): Promise<Properties | undefined> {
    return this.#looks.add(name, signal);
  }

  /** Holds a snapshot, or finds it held by the same tag. */
  hold(hold: Hold, signal?: AbortSignal): Promise<void> {
    return this.#holds.add(hold, signal);
  }

  /** Takes a hold away, if it is there. */
  release(hold: Hold, signal?: AbortSignal): Promise<void> {
    return this.#releases.add(hold, signal);
  }

  async #look(names: readonly string[], signal: AbortSignal): Promise<(Properties | undefined | Error)[]> {
    const features = await this.features();
    const words = ["zfs", "get", ...readingWords(features, ["readonly"]), ...new Set(names)];
    const found = new Map<string, Properties>();
    const complaints = await this.#complaints(names, async () => {
      for await (const [name, properties] of propertiesByName(commandLines(words, this.optionsOf(signal))))
        found.set(name, properties);
    });
    return names.map((name) => found.get(name) ?? unlessMissing(complaints(name)));
  }

  async #mark(
    command: "hold" | "release",
    holds: readonly Hold[],
    signal: AbortSignal,
  ): Promise<(void | Error)[]> {
    const outcomes = new Map<Hold, Error | undefined>();
    for (const tag of new Set(holds.map((hold) => hold.tag))) {
      const ofTag = holds.filter((hold) => hold.tag === tag);
      const names = [...new Set(ofTag.map(({ snapshot }) => snapshot))];
      const complaints = await this.#complaints(names, async () => {
        await runCommand(["zfs", command, tag, ...names], this.optionsOf(signal));
      });
      for (const hold of ofTag) outcomes.set(hold, complaints(hold.snapshot));
    }
    return holds.map((hold) => {
      const error = outcomes.get(hold);
      if (command === "release") return unlessMissing(error);
      return error !== undefined && /tag already exists/.test(error.message) ? undefined : error;
    });
  }

  /**
   * Runs a command on several names, which continues after a name that fails. Returns a lookup of each name's error,
   * parsed from lines such as "cannot hold 'tank/a@b': dataset does not exist". Throws if the command failed and its
   * output mentions none of the names.
   */
  async #complaints(
    names: readonly string[],
    work: () => Promise<void>,
  ): Promise<(name: string) => EndpointError | undefined> {
    try {
      await work();
      return () => undefined;
    } catch (error) {
      if (!(error instanceof CommandFailedError) || error.result.exitCode === undefined) throw error;
      const said = new Map<string, string>();
      for (const line of error.result.stderr.split("\n")) {
        const [, name] = /^.*'([^']+)': /.exec(line) ?? [];
        if (name !== undefined) said.set(name, line);
      }
      const isAboutThem = names.some((name) => said.has(name) || said.has(datasetOf(name)));
      if (!isAboutThem) throw zfsError(error, datasetOf(names[0] ?? ""));
      return (name) => {
        const line = said.get(name) ?? said.get(datasetOf(name));
        return line === undefined ? undefined : saidError(line, line, { dataset: datasetOf(name) }, error);
      };
    }
  }
}

function runZfs(args: readonly string[], dataset: string, options: CommandOptions): Promise<CommandResult> {
  return runCommand(["zfs", ...args], options).catch((error: unknown) => {
    throw zfsError(error, dataset);
  });
}

function unlessMissing(error: Error | undefined): Error | undefined {
  return isMissing(error) ? undefined : error;
}

function datasetOf(name: string): string {
  return name.replace(/[@#].*$/, "");
}
