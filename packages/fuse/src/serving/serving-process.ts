import { type ChildProcess, spawn } from "node:child_process";
import { HoldfastError } from "@holdfast/environment";
import {
  clearInterval,
  clearTimeout,
  setImmediate,
  setInterval,
  setTimeout,
} from "@holdfast/environment/real-time";
import type { Device } from "../kernel/device.ts";
import { MountError } from "../mount-error.ts";
import { type Answer, DEVICE_VARIABLE, LEAVING_MS, type Order, type Report } from "./messages.ts";

/** Silence is counted in pings, not by the clock, so a machine that was suspended kills no process. */
const MISSED_PINGS_MAX = 5;

/** A process is silent while it loads its modules, which takes long on a busy machine. */
const LOADING_MS = 30_000;

/** Signals that come from outside, and say nothing against the program or its calls. */
const OUTSIDE_SIGNALS: ReadonlySet<string | null> = new Set(["SIGKILL", "SIGTERM", "SIGINT"]);

/** How to start a serving process. */
export interface ProcessOptions {
  readonly nodeArguments: readonly string[];
  readonly device: Device;
  readonly silenceMs: number;
}

/** What a serving process tells its owner. */
export interface ProcessListener {
  ready(): void;
  answered(answer: Answer): void;
}

/** How a serving process ended. */
export interface ProcessEnd {
  readonly error: HoldfastError;
  readonly isFromOutside: boolean;
}

/** An error of the serving process, with the code that it had there. */
class ServingError extends HoldfastError {
  static override readonly name: string = "ServingError";
}

/** One serving process, as its supervisor sees it. */
export class ServingProcess {
  /** Resolves when the process is gone. */
  readonly ended: Promise<ProcessEnd>;
  readonly #child: ChildProcess;
  #failure: HoldfastError | undefined;
  #pingsLeft: number;

  constructor({ nodeArguments, device, silenceMs }: ProcessOptions, listener: ProcessListener) {
    const child = spawn(process.execPath, nodeArguments, {
      stdio: ["ignore", "inherit", "inherit", "ipc", device.descriptor],
      env: { ...process.env, [DEVICE_VARIABLE]: "4" },
      // Ctrl-C is for the supervisor, which needs this process until the mount is gone.
      detached: true,
    });
    const pingMs = silenceMs / MISSED_PINGS_MAX;
    const pings = setInterval(() => this.#ping(), pingMs);
    const ended = Promise.withResolvers<ProcessEnd>();
    this.#child = child;
    this.#pingsLeft = MISSED_PINGS_MAX + LOADING_MS / pingMs;
    this.ended = ended.promise.finally(() => clearInterval(pings));
    child.on("message", (report: Report) => this.#receive(report, listener));
    child.on("error", (cause) => ended.resolve(notStarted(cause)));
    child.once("exit", (code, signal) => {
      const settle = (): void =>
        ended.resolve({
          error: this.#failure ?? failure(`ended with ${signal ?? `exit code ${code}`}`),
          isFromOutside: this.#failure === undefined && OUTSIDE_SIGNALS.has(signal),
        });
      // Its last reports may still be in the channel.
      if (child.connected) child.once("disconnect", () => setImmediate(settle));
      else setImmediate(settle);
    });
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  /** An order to a process that is dying is lost; `ended` tells the owner. */
  send(order: Order): void {
    if (this.#child.connected) this.#child.send(order, () => {});
  }

  async stop(): Promise<void> {
    if (this.#child.connected) this.#child.disconnect();
    const timer = setTimeout(() => this.#child.kill("SIGKILL"), LEAVING_MS);
    await this.ended;
    clearTimeout(timer);
  }

  #receive(report: Report, listener: ProcessListener): void {
    this.#pingsLeft = MISSED_PINGS_MAX;
    switch (report.type) {
      case "pong":
        return;
      case "ready":
        return listener.ready();
      case "failed":
        this.#failure = new ServingError(report.code, report.category, report.message, {});
        return;
      case "result":
      case "refused":
        return listener.answered(report);
    }
  }

  #ping(): void {
    if (this.#pingsLeft-- > 0) return this.send({ type: "ping" });
    this.#failure ??= failure("stopped answering and was killed");
    this.#child.kill("SIGKILL");
  }
}

/** The end of a process that the system could not start. */
export function notStarted(cause: unknown): ProcessEnd {
  return { error: failure(`did not start: ${String(cause)}`), isFromOutside: false };
}

function failure(what: string): MountError {
  return new MountError("ERR_HOLDFAST_MOUNT_FAILED", `the serving process ${what}`);
}
