/*
 * Lets the processes that find a folder empty create its volume one at a time. A restore claims its backup's address, so a second one
 * would contest the volume of the first.
 *
 * A process announces itself with an empty draft, and has the turn if it then finds no other living draft. Of two that see each other,
 * the later one withdraws. A draft lives while it is touched or locked: the lock shows a paused process, where files can be locked.
 */
import { utimes, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import { deferAsync, sleep, VOLUME_MODE } from "@holdfast/environment/internal";
import { clearInterval, setInterval } from "@holdfast/environment/real-time";
import { rm } from "@holdfast/host/internal";
import { nodeClock } from "@holdfast/platform-node";
import { draftsIn, newDraftPath, statOf, tryLockFile } from "@holdfast/volume-node";

/** A draft without a lock counts as abandoned when it has not been modified for this long. */
const DRAFT_SILENCE_MS = 3000;

/** Bounds of the growing pause between polls. Many processes that poll often would take the processor from the one that writes. */
const POLL_MS_MIN = 20;
const POLL_MS_MAX = 500;

/** What a process does in its turn. */
export interface Turn {
  /** True if it may restore. Otherwise its turn is short and harmless, and not worth the child process that a lock costs. */
  readonly restores: boolean;
  /** Makes the empty draft the volume. False if another process was first. */
  readonly create: (draft: string) => Promise<boolean>;
  readonly signal: AbortSignal | undefined;
}

/** Waits for the turn, and creates the volume `file`. False if another process has created it. */
export async function createInTurn(file: string, turn: Turn): Promise<boolean> {
  const draft = newDraftPath(dirname(file));
  // Touching fails while the draft is withdrawn.
  const touching = turn.restores
    ? setInterval(() => void Promise.allSettled([touch(draft)]), DRAFT_SILENCE_MS / 6)
    : undefined;
  try {
    for (
      let [ms, isBehind] = [POLL_MS_MIN, false];
      !(await exists(file));
      ms = Math.min(POLL_MS_MAX, 1.5 * ms)
    ) {
      // Sets the final mode at once: a later change does not affect descriptors that are already open.
      if (!isBehind) await writeFile(draft, "", { mode: VOLUME_MODE });
      const rivals = await rivalsOf(draft, turn);
      const isNew = isBehind || rivals.length > 0 ? undefined : await useTurn(file, draft, turn);
      if (isNew !== undefined) return isNew;
      isBehind = rivals.some((rival) => rival < draft);
      if (isBehind) await rm(draft, { force: true });
      await sleep(nodeClock, ms, turn.signal);
    }
    return false;
  } finally {
    clearInterval(touching);
    await rm(draft, { force: true });
  }
}

/** Undefined if this process was silent for so long that another one has removed its draft. */
async function useTurn(
  file: string,
  draft: string,
  { restores, create }: Turn,
): Promise<boolean | undefined> {
  const lock = restores ? await tryLockFile(draft, { isAbsent: false }) : undefined;
  if (lock === "taken") return undefined;
  try {
    if (await exists(file)) return false;
    return (await exists(draft)) ? await create(draft) : undefined;
  } catch (error) {
    if (await exists(file)) return false;
    if (await exists(draft)) throw error;
    return undefined;
  } finally {
    await lock?.release();
  }
}

async function rivalsOf(own: string, turn: Turn): Promise<readonly string[]> {
  const rivals: string[] = [];
  for (const draft of await draftsIn(dirname(own)))
    if (draft !== own && (await survives(draft, turn))) rivals.push(draft);
  return rivals;
}

/** True for a living draft. A restore removes an abandoned one, because it may need that space. */
async function survives(draft: string, { restores }: Turn): Promise<boolean> {
  const facts = await statOf(draft);
  if (facts === undefined) return false;
  if (Math.abs(nodeClock.wallMs() - facts.mtimeMs) < DRAFT_SILENCE_MS) return true;
  const lock = await tryLockFile(draft, { isAbsent: false });
  if (lock === "taken") return true;
  await using _ = deferAsync(() => lock?.release());
  if (restores) await rm(draft, { force: true, recursive: true });
  return false;
}

async function exists(path: string): Promise<boolean> {
  return (await statOf(path)) !== undefined;
}

function touch(path: string): Promise<void> {
  const seconds = nodeClock.wallMs() / 1000;
  return utimes(path, seconds, seconds);
}
