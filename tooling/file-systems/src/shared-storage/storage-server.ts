/*
 * The process of a storage server, in the network namespace of its guests. It dies with the thread that started it.
 */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type Child, start } from "@holdfast/processes";

/** Time for a server to start, in milliseconds, on a machine that has other things to do. */
const START_MS = 120_000;
const POLL_MS = 100;

/** Where a storage server runs. */
export interface StoragePlace {
  /** Words before a command that make it run in the network namespace. */
  readonly enter: readonly string[];
  /** The server's own, in a network of 256 addresses, all of which it serves. */
  readonly address: string;
  /** For its log, its configuration and its state. */
  readonly folder: string;
}

/** How to start one. */
export interface StorageProgram {
  readonly words: readonly string[];
  /** True once it takes requests. */
  isReady(log: string): boolean | Promise<boolean>;
  /** Done after each start. */
  configure?(): Promise<void>;
}

/** A server that can be stalled, killed and started again. */
export class StorageServer {
  readonly #place: StoragePlace;
  readonly #program: StorageProgram;
  #child: Child | undefined;

  constructor(place: StoragePlace, program: StorageProgram) {
    this.#place = place;
    this.#program = program;
  }

  /** Resolves once it serves. */
  async start(): Promise<void> {
    const { words } = this.#program;
    const path = join(this.#place.folder, `${words[0]}.log`);
    const earlierLength = existsSync(path) ? readFileSync(path, "utf8").length : 0;
    const said = (): string => readFileSync(path, "utf8").slice(earlierLength);
    const child = start(["setpriv", "--pdeathsig", "KILL", ...this.#place.enter, ...words], {
      stdio: ["ignore", { path }, { path }],
    });
    this.#child = child;
    const untilMs = performance.now() + START_MS;
    while (!(await this.#program.isReady(said()))) {
      if (!child.isRunning || performance.now() > untilMs) {
        await this.kill();
        throw new Error(`${words[0]} did not start:\n${said()}`);
      }
      await sleep(POLL_MS);
    }
    await this.#program.configure?.();
  }

  /** It answers nothing, but its connections stay, and requests wait in them. */
  stall(): void {
    this.#child?.signal("SIGSTOP");
  }

  resume(): void {
    this.#child?.signal("SIGCONT");
  }

  /** It loses all that it keeps in memory. */
  async kill(): Promise<void> {
    await this.#child?.stop("SIGKILL");
  }
}
