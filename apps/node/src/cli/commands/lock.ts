/*
 * `holdfast lock`: runs a command under a named lock. The process is a member or a client itself, so that the lock ends with it.
 */
import { hexId } from "@holdfast/environment/internal";
import { checkLockName, type Lock } from "@holdfast/lock-client/internal";
import { LockTimeoutError, type NamedLockMode } from "@holdfast/lock-protocol";
import { isMemberAddress } from "@holdfast/remote";
import type { Volume } from "@holdfast/volume-node";
import { CommandStartError, runGuarded } from "../command-tree/guarded-command.ts";
import { withEnding } from "../ending.ts";
import { printError, printWarning } from "../output/output.ts";
import { joinVolume, type ReachOptions, reachRemote, superForCommand } from "../reach/reach.ts";

/** What to run under which lock. */
export interface LockCommand {
  readonly url: string;
  readonly name: string;
  readonly words: readonly string[];
  readonly mode: NamedLockMode;
  readonly timeoutMs: number | undefined;
  /** The exit code if the lock is not granted in time. */
  readonly busyCode: number;
  readonly leaseMs: number;
  /** Display name of this process. */
  readonly member: string | undefined;
  readonly leavesChildren: boolean;
  readonly ignoresHangup: boolean;
}

/** Lists the locks of enclosing commands as words `FSID:TOKEN`, so that nested commands can detect a deadlock. */
const HELD_VARIABLE = "HOLDFAST_LOCKS_HELD";

/** A lost lock is granted to others a fifth of a lease later. The command has half of that time to exit by itself. */
const GRACE_PER_LEASE = 0.1;

/** Resolves with the exit code. */
export function runLock(command: LockCommand, reach: ReachOptions): Promise<number> {
  const { url, name, mode, timeoutMs, busyCode, leaseMs, member, leavesChildren, ignoresHangup } = command;
  const warn = (message: string): void => printWarning(reach.isJson, message);
  checkLockName(name);
  return withEnding(async (ending) => {
    const own = { lockLeaseMs: leaseMs, ...(member === undefined ? {} : { name: member }) };
    const volume = isMemberAddress(url)
      ? (await reachRemote(url, { ...reach, own }, ending)).volume
      : await joinVolume(url, await superForCommand(url, reach), { ...reach, purpose: "any", own }, ending);
    try {
      const lock = await volume
        .lock(name, { mode, timeoutMs, signal: ending, holding: enclosingTokens(volume) })
        .catch((error: unknown) => {
          throw ending.aborted ? ending.reason : error;
        });
      lock.signal.throwIfAborted();
      const env = environmentOf(volume, lock);
      const code = await runGuarded({
        words: command.words,
        env,
        signal: lock.signal,
        graceMs: GRACE_PER_LEASE * leaseMs,
        leavesChildren,
        ignoresHangup,
        warn,
      });
      lock.signal.throwIfAborted();
      await lock.release();
      return code;
    } catch (error) {
      if (!(error instanceof LockTimeoutError || error instanceof CommandStartError)) throw error;
      // If no server has answered `--try`, the lock is not known to be taken.
      if (timeoutMs === 0 && error instanceof LockTimeoutError && error.facts.timeoutMs > 0) throw error;
      const code = error instanceof LockTimeoutError ? busyCode : error.facts.exitCode;
      if (code !== 0) printError(reach.isJson, error);
      return code;
    } finally {
      // This member has written nothing, so a failure here must not hide the outcome of the command.
      await volume
        .close()
        .catch((error: unknown) => warn(`cannot close the volume cleanly: ${String(error)}`));
    }
  });
}

function enclosingTokens({ fsid }: Pick<Volume, "fsid">): readonly bigint[] {
  const words = (process.env[HELD_VARIABLE] ?? "").matchAll(
    new RegExp(String.raw`${hexId(fsid)}:(\d{1,20})\b`, "g"),
  );
  return Array.from(words, ([, token = ""]) => BigInt(token));
}

function environmentOf({ fsid }: Pick<Volume, "fsid">, { name, token }: Lock): NodeJS.ProcessEnv {
  return {
    ...process.env,
    HOLDFAST_LOCK_NAME: name,
    HOLDFAST_LOCK_TOKEN: String(token),
    [HELD_VARIABLE]: `${process.env[HELD_VARIABLE] ?? ""} ${hexId(fsid)}:${token}`.trim(),
  };
}
