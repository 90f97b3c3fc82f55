/*
 * The serving process's side of a supervised mount.
 */
import {
  checkFunction,
  checkSignal,
  HoldfastError,
  type Logger,
  objectWith,
  onAbort,
  type OptionChecks,
  optionsOf,
  SILENT_LOGGER,
} from "@holdfast/environment/internal";
import { setTimeout } from "@holdfast/environment/real-time";
import type { Backend } from "../backend.ts";
import { errnoOf } from "../errno.ts";
import type { CallOptions, FileSystem } from "../file-system.ts";
import { Device } from "../kernel/device.ts";
import { MountError } from "../mount-error.ts";
import { checkFileSystem, LocalBackend } from "./local-backend.ts";
import { type Answer, DEVICE_VARIABLE, LEAVING_MS, type Order, type Report } from "./messages.ts";

/** How to serve. */
export interface ServeOptions {
  readonly log?: Logger;
  /** Stops serving. Unanswered calls are passed to the next serving process, even if they later fail in this process. */
  readonly signal?: AbortSignal;
}

const SERVE_OPTIONS: OptionChecks<ServeOptions> = {
  log: objectWith("debug", "info", "warn", "error"),
  signal: checkSignal,
};

/**
 * Serves the mount of the `mountSupervised` call that started this process. Resolves when the process should clean up and exit; it has 10 s for that.
 *
 * @param start - Creates the file system. If it throws, the error is reported to the supervisor, and `serveMount` does not reject.
 */
export async function serveMount(
  start: (options: CallOptions) => FileSystem | Promise<FileSystem>,
  given?: ServeOptions,
): Promise<void> {
  checkFunction("start", start);
  const options = optionsOf(given, SERVE_OPTIONS);
  const device = inheritedDevice();
  const ending = new AbortController();
  const { signal } = ending;
  const calls = new RunningCalls();
  const obey = (order: Order): void => calls.obey(order);
  const end = (): void => {
    if (signal.aborted) return;
    process.off("message", obey).off("disconnect", end);
    calls.abandon();
    device.close();
    ending.abort();
    // The supervisor may be dead, and then nobody else would end this process.
    setTimeout(() => process.kill(process.pid, "SIGKILL"), LEAVING_MS).unref();
  };
  process.on("message", obey).on("disconnect", end);
  const unwatch = onAbort(options.signal, end);
  if (!process.connected) end();
  try {
    const fileSystem = await start({ signal });
    checkFileSystem("the result of start", fileSystem);
    calls.backend = new LocalBackend(fileSystem, device, options.log ?? SILENT_LOGGER);
    if (!signal.aborted) await report({ type: "ready" });
    await new Promise<void>((resolve) => onAbort(signal, resolve));
  } catch (error) {
    if (!signal.aborted) await report(failureOf(error));
  }
  unwatch();
  end();
  await calls.backend?.stop();
}

/** The supervisor's calls that have no answer yet. */
class RunningCalls {
  /** Set before the process reports that it is ready; no call comes earlier. */
  backend: Backend | undefined;
  readonly #aborters: Map<number, AbortController> = new Map();

  obey(order: Order): void {
    switch (order.type) {
      case "ping":
        return void report({ type: "pong" });
      case "cancel":
        return this.#aborters.get(order.id)?.abort();
      case "call":
        return void this.#run(order);
    }
  }

  abandon(): void {
    for (const aborter of this.#aborters.values()) aborter.abort();
  }

  async #run({ id, call }: Extract<Order, { type: "call" }>): Promise<void> {
    const aborter = new AbortController();
    this.#aborters.set(id, aborter);
    const answer = await this.backend?.call(call, aborter.signal).then<Answer, Answer>(
      (result) => ({ type: "result", id, result }),
      (error: unknown) => ({ type: "refused", id, errno: errnoOf(error) }),
    );
    this.#aborters.delete(id);
    if (answer !== undefined && !aborter.signal.aborted) await report(answer);
  }
}

function inheritedDevice(): Device {
  const descriptor = process.env[DEVICE_VARIABLE];
  if (descriptor === undefined || process.send === undefined)
    throw new MountError(
      "ERR_HOLDFAST_MOUNT_FAILED",
      "this process cannot serve a mount: no supervisor has started it",
    );
  // Children of this process do not inherit the descriptor.
  delete process.env[DEVICE_VARIABLE];
  return new Device(Number(descriptor));
}

/** Sending fails only when the channel has closed, and "disconnect" handles that. */
function report(message: Report): Promise<void> {
  return new Promise((resolve) => process.send?.(message, undefined, undefined, () => resolve()));
}

function failureOf(error: unknown): Report {
  const { code, category, message } =
    error instanceof HoldfastError
      ? error
      : new MountError("ERR_HOLDFAST_MOUNT_FAILED", `the file system did not start: ${String(error)}`);
  return { type: "failed", code, category, message };
}
