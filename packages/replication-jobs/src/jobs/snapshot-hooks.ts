/*
 * Commands that run before and after a job's snapshots, so that a database can make its files consistent.
 *
 * Without a successful first command there is no snapshot. Once that command has begun, the second one runs whatever happens, also when a
 * signal ends the run: it may have a database to unlock.
 */
import { spawn } from "node:child_process";
import type { Socket } from "node:net";
import { type Clock, HoldfastError, messageOf, onAbort, endsWithin } from "@holdfast/environment/internal";
import { killGroup } from "@holdfast/host/internal";
import type { ReplicationJob } from "./replication-job.ts";

/** The run whose snapshots are made. */
export interface HookRun {
  readonly job: ReplicationJob;
  readonly snapshot: string;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly warn: (message: string) => void;
}

type HookName = "before-snapshot" | "after-snapshot";

/** The default time limit of a hook, in milliseconds. */
const HOOK_TIMEOUT_MS = 60_000;

/** Time for a command to clean up before it is killed, in milliseconds. */
const TERMINATE_MS = 5000;

/** Time for the last output to arrive after the exit, in milliseconds. A background process may keep the pipe open. */
const OUTPUT_DRAIN_MS = 200;

/** The bytes that are kept from the end of a hook's standard error, to explain its failure. */
const STDERR_BYTES_MAX = 2048;

/** A hook has failed. The message leaves out the command, which may have a password. */
class HookError extends HoldfastError<"ERR_HOLDFAST_REPLICATION_HOOK", Record<string, never>> {
  static override readonly name: string = "HookError";

  constructor(message: string, options?: ErrorOptions) {
    super("ERR_HOLDFAST_REPLICATION_HOOK", "io", message, {}, options);
  }
}

/**
 * Makes snapshots between the job's hooks. If only the second hook fails, the snapshots are good: it resolves with that failure.
 *
 * @throws HookError, or what `make` throws.
 */
export async function withHooks(run: HookRun, make: () => Promise<void>): Promise<string | undefined> {
  const after = (made: "yes" | "no"): Promise<string | undefined> =>
    runHook("after-snapshot", run, { variables: { HOLDFAST_SNAPSHOT_MADE: made } });
  run.signal.throwIfAborted();
  try {
    const failure = await runHook("before-snapshot", run, { signal: run.signal });
    run.signal.throwIfAborted();
    if (failure !== undefined) throw new HookError(`no snapshot was made, because ${failure}`);
    await make();
  } catch (error) {
    const failure = await after("no");
    if (failure !== undefined) run.warn(failure);
    throw error;
  }
  return await after("yes");
}

/**
 * Runs the job's command before or after its snapshots, if there is one. Resolves with the reason if the command fails.
 */
async function runHook(
  name: HookName,
  { job, snapshot, clock, warn }: HookRun,
  { signal, variables }: { readonly signal?: AbortSignal; readonly variables?: NodeJS.ProcessEnv },
): Promise<string | undefined> {
  const { before, after, timeoutMs = HOOK_TIMEOUT_MS } = job.hooks;
  const command = name === "before-snapshot" ? before : after;
  if (command === undefined) return undefined;
  const facts = { HOLDFAST_JOB: job.name, HOLDFAST_SOURCE: job.source.text, HOLDFAST_SNAPSHOT: snapshot };
  const env = { ...process.env, ...facts, ...variables };
  const { failure, said } = await runShell(command, { env, clock, timeoutMs, signal }).catch(
    (error: unknown) => ({ failure: "could not start", said: messageOf(error) }),
  );
  if (failure !== undefined) return `the ${name} hook ${failure}${said === "" ? "" : `: ${said}`}`;
  if (said !== "") warn(`the ${name} hook says: ${said}`);
  return undefined;
}

interface ShellOptions {
  readonly env: NodeJS.ProcessEnv;
  readonly clock: Clock;
  readonly timeoutMs: number;
  readonly signal: AbortSignal | undefined;
}

async function runShell(
  command: string,
  { env, clock, timeoutMs, signal }: ShellOptions,
): Promise<{ readonly failure: string | undefined; readonly said: string }> {
  // The shell gets its own process group, so that Ctrl-C does not reach it, and so that it can be killed together with its children.
  const child = spawn("/bin/sh", ["-c", command], {
    env,
    detached: true,
    stdio: ["ignore", "ignore", "pipe"],
  });
  const [exit, close, late] = [
    Promise.withResolvers<string | undefined>(),
    Promise.withResolvers<void>(),
    Promise.withResolvers<string>(),
  ];
  child.once("error", (error) => exit.resolve(`could not start (${error.message})`));
  child.once("exit", (code, signalName) =>
    exit.resolve(code === 0 ? undefined : `ended with ${signalName ?? `exit code ${code}`}`),
  );
  child.once("close", () => close.resolve());
  let said = Buffer.alloc(0);
  child.stderr.on("data", (piece: Buffer) => {
    said = Buffer.concat([said, piece]).subarray(-STDERR_BYTES_MAX);
  });
  const cancelTimer = clock.at(clock.now() + timeoutMs, () =>
    late.resolve(`did not end within ${timeoutMs / 1000} s (hook-timeout)`),
  );
  const unwatch = onAbort(signal, () => late.resolve("was ended"));
  const failure = await Promise.race([exit.promise, late.promise]);
  cancelTimer();
  unwatch();
  const { pid } = child;
  if (pid !== undefined && child.exitCode === null && child.signalCode === null) {
    killGroup(pid, "SIGTERM");
    await endsWithin(close.promise, { clock, ms: TERMINATE_MS });
    killGroup(pid, "SIGKILL");
  }
  await endsWithin(close.promise, { clock, ms: OUTPUT_DRAIN_MS });
  child.unref();
  // The child's stderr is a socket. It is not closed, because a background process of the hook may still use it, such
  // as one that holds a lock until the second hook.
  (child.stderr as Socket).unref();
  return {
    failure,
    said: said
      .toString()
      .trim()
      .replaceAll(/\s*\n\s*/g, "; "),
  };
}
