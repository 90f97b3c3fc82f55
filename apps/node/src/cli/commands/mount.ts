/*
 * `holdfast mount`. The process that the user starts is the supervisor; it runs the same command line again with `--serving`.
 */
import { CancelledError, onAbort } from "@holdfast/environment/internal";
import { mountSupervised } from "@holdfast/fuse";
import { parseCount, requirePosix } from "@holdfast/text";
import { wordsForChild } from "../call-secrets.ts";
import { END_SIGNALS, SAME_REQUEST_MS, withEnding } from "../ending.ts";
import type { ServiceCommand } from "../reach/lasting-service.ts";
import { LogOutput } from "../output/log-output.ts";
import { makeLog } from "../output/make-log.ts";
import { type OriginFlags, withOrigin } from "../options/origin-flags.ts";
import { formatOutput } from "../output/output.ts";

/** What to mount where. */
export interface MountCommand extends ServiceCommand {
  readonly store: string;
  readonly directory: string;
}

/** The options of `holdfast mount` that other services lack. */
export interface MountFlags extends OriginFlags {
  readonly allowOther?: boolean;
  readonly executable?: boolean;
  readonly grace: string;
  readonly serving?: boolean;
}

/** Runs until a signal or `umount` ends the mount. */
export function runMount(command: MountCommand, flags: MountFlags): Promise<void> {
  requirePosix("holdfast mount", "it needs the FUSE of Linux; holdfast serve gives the objects over HTTP");
  // The supervisor opens the origin too, so that it reports mistakes in these options itself.
  return withOrigin(flags, async (origin) => {
    if (flags.serving !== true) return supervise(command, flags);
    const { serveStore } = await import("../mount/serve-store.ts");
    const log = makeLog(command.logLevel);
    await withEnding((signal) =>
      serveStore({ ...command, origin, isExecutable: flags.executable ?? false, log, signal }),
    );
  });
}

async function supervise(
  { store, directory: path, logLevel, isJson }: MountCommand,
  flags: MountFlags,
): Promise<void> {
  const graceMs = 1000 * parseCount("--grace", flags.grace, { least: 0, most: 86_400 });
  const { first, second } = watchSignals();
  try {
    const mounted = await mountSupervised(path, servingArguments(), {
      name: "holdfast",
      source: `holdfast:${store}`,
      allowsOthers: flags.allowOther ?? false,
      log: makeLog(logLevel),
      signal: first,
    });
    const { directory, servingPid } = mounted;
    const { pid } = process;
    new LogOutput(1).write(
      formatOutput(isJson, { directory, store, pid, servingPid }, [
        `store "${store}" is mounted at ${directory} by process ${pid}; unmount it with SIGTERM`,
      ]),
    );
    await Promise.race([mounted.ended, new Promise<void>((resolve) => onAbort(first, resolve))]);
    await mounted.unmount({ graceMs, signal: second });
  } catch (error) {
    if (!(first.aborted && error instanceof CancelledError)) throw error;
  }
}

/** Catches the signals: if a second signal or a closed terminal killed this process, a dead mount would remain. */
function watchSignals(): { readonly first: AbortSignal; readonly second: AbortSignal } {
  const [first, second] = [new AbortController(), new AbortController()];
  let firstAtMs: number | undefined;
  for (const signal of [...END_SIGNALS, "SIGHUP"])
    process.on(signal, () => {
      firstAtMs ??= performance.now();
      (performance.now() - firstAtMs > SAME_REQUEST_MS ? second : first).abort();
    });
  return { first: first.signal, second: second.signal };
}

function servingArguments(): readonly string[] {
  const [, program = "", ...words] = process.argv;
  const serving = wordsForChild(["mount", "--serving", ...words.slice(words.indexOf("mount") + 1)]);
  return [...process.execArgv, program, ...serving];
}
