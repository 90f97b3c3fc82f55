/*
 * How a database asks the owner of an address whether it still runs (docs/internals/protocols/continuous-backup.md#questions).
 *
 * All is said by the names of empty files in a folder of the owner. An asker writes its question, and then rings the bell with the next
 * number. So an idle owner needs one GET to learn that nobody has asked.
 */
import { randomBytes } from "node:crypto";
import { sleep } from "@holdfast/environment/internal";
import { BackupError } from "@holdfast/member";
import { nodeClock } from "@holdfast/platform-node";
import type { AddressClaim } from "../format/claim-names.ts";
import { type BucketAccess, putText } from "../format/piece-file.ts";
import { readClaim } from "./origins.ts";

/** How often an owner looks for questions, and how long an asker waits for an answer, unless the owner's claim states a longer time. */
export const TIMES: Readonly<Record<"lookMs" | "waitMs" | "pollMs", number>> = {
  lookMs: 5000,
  waitMs: 15_000,
  pollMs: 250,
};

/** What an asker wants: only to know whether the owner runs, or that it stops. */
export type Wish = "status" | "stop";

/** With "wait", the owner runs and may yet stop, so the asker asks again. */
export type Answer = "busy" | "wait";

/** The files in an owner's folder. */
export interface Talk {
  readonly names: readonly string[];
  /** The number of the last bell; 0 if nobody has rung. */
  readonly bell: number;
}

/** The limit for withdrawing a question or an unused claim, which is done also after a cancellation. */
export const WITHDRAWAL_MS = 5000;

export const TALKS = "talks/";

const TEXT = "Databases ask the owner of this backup by the names of these files.\n";

export async function listTalk({ bucket, signal }: BucketAccess, owner: string): Promise<Talk> {
  const folder = talkKey(owner, "");
  const names = await Array.fromAsync(bucket.list(folder, { signal }), ({ key }) => key.slice(folder.length));
  return { names, bell: Math.max(0, ...names.map(bellOf)) };
}

export function isReleased({ names }: Talk, claim: AddressClaim): boolean {
  return names.includes(releaseOf(claim));
}

export async function hasReleased(access: BucketAccess, claim: AddressClaim): Promise<boolean> {
  return isReleased(await listTalk(access, claim.owner), claim);
}

/** Tells later claimants that they need not ask. */
export function release(access: BucketAccess, claim: AddressClaim): Promise<void> {
  return say(access, claim.owner, releaseOf(claim));
}

/** Makes an owner look at its questions and at the claims. */
export async function ring(access: BucketAccess, owner: string): Promise<void> {
  await say(access, owner, `bell-${(await listTalk(access, owner)).bell + 1}`);
}

/**
 * Asks the database of a claim, and waits for the time that the claim states.
 *
 * @param isHighest - Tells whether the claim is still the one to ask about.
 */
export async function ask(
  access: BucketAccess,
  claim: AddressClaim,
  { wish, isHighest }: { readonly wish: Wish; readonly isHighest: () => Promise<boolean> },
): Promise<Answer | "released" | "silent"> {
  const { owner } = claim;
  if (await hasReleased(access, claim)) return "released";
  const [id, { waitMs = TIMES.waitMs }] = [randomBytes(6).toString("hex"), await readClaim(access, claim)];
  if (waitMs > TIMES.waitMs)
    access.log?.warn(
      { event: "backup.waiting", waitMs },
      'the owner of the backup sends so seldom that its answer may take long; if it is gone, "holdfast restore" with --take-over does not wait',
    );
  try {
    await say(access, owner, `${wish}-${id}`);
    await ring(access, owner);
    for (const endMs = nodeClock.now() + waitMs; ;) {
      await sleep(nodeClock, TIMES.pollMs, access.signal);
      // The time is read first, so that a pause of this process never counts as silence of the owner.
      const isLast = nodeClock.now() >= endMs;
      const talk = await listTalk(access, owner);
      if (isReleased(talk, claim)) return "released";
      if (talk.names.includes(`busy-${id}`)) return "busy";
      // The owner's last round may have needed a new claim, which it has released in place of this one.
      if (talk.names.some((name) => name === `wait-${id}` || releasedBy(name) > claim.number)) return "wait";
      if (isLast) return (await isHighest()) ? "silent" : "wait";
    }
  } finally {
    // A question that is left could stop the owner for nothing, so it is withdrawn also after a cancellation.
    const lasting = { ...access, signal: AbortSignal.timeout(WITHDRAWAL_MS) };
    await erase(lasting, owner, [`${wish}-${id}`, `busy-${id}`, `wait-${id}`]);
  }
}

/** The looks of one thread for questions. */
export class Listener {
  #last: { readonly owner: string; readonly bell: number; readonly atMs: number } | undefined;

  /** Call it if another thread may have looked meanwhile, and so have deleted the bell that this one expects. */
  forget(): void {
    this.#last = undefined;
  }

  /**
   * Answers the open questions. Resolves with the files if a bell has rung, or may have.
   *
   * @param answerTo - It is not asked about an expired question: one that may be older than the wait, so that its asker may be gone.
   */
  async look(
    access: BucketAccess,
    claim: AddressClaim,
    answerTo: (wish: Wish) => Promise<Answer>,
  ): Promise<Talk | undefined> {
    const [{ bucket, signal, waitMs = TIMES.waitMs }, { owner }, atMs] = [access, claim, nodeClock.wallMs()];
    const last = this.#last?.owner === owner ? this.#last : undefined;
    const isQuiet =
      last !== undefined &&
      !bucket.remembersMissing &&
      (await bucket.read(talkKey(owner, `bell-${last.bell + 1}`), { start: 0, length: 1 }, signal)) ===
        undefined;
    const talk = isQuiet ? undefined : await listTalk(access, owner);
    const isExpired = last === undefined || Math.abs(nodeClock.wallMs() - last.atMs) > waitMs;
    for (const name of talk?.names ?? []) {
      const [, wish, id] = /^(status|stop)-(\w+)$/.exec(name) ?? [];
      if (id === undefined || talk?.names.some((other) => other !== name && other.endsWith(id)) === true)
        continue;
      const answer =
        wish === "status" ? await answerTo("status") : isExpired ? "wait" : await answerTo("stop");
      await say(access, owner, `${answer}-${id}`);
    }
    this.#last = { owner, bell: talk?.bell ?? last?.bell ?? 0, atMs };
    if (talk === undefined || talk.bell === last?.bell) return undefined;
    const isOld = (name: string): boolean =>
      name.startsWith("bell-") ? bellOf(name) < talk.bell : releasedBy(name) < claim.number;
    await erase(access, owner, talk.names.filter(isOld));
    return talk;
  }
}

function talkKey(owner: string, name: string): string {
  return `${TALKS}${owner}/${name}`;
}

function releaseOf({ number, name }: AddressClaim): string {
  return `released-${number}-${name.slice(-8)}`;
}

/** The number of the claim that a file releases; NaN for any other file. */
function releasedBy(name: string): number {
  return Number(/^released-(\d+)-/.exec(name)?.[1]);
}

function bellOf(name: string): number {
  return Number(/^bell-(\d+)$/.exec(name)?.[1] ?? 0);
}

function say(access: BucketAccess, owner: string, name: string): Promise<void> {
  return putText(access, talkKey(owner, name), TEXT);
}

/** Deletes files in their order. A bucket may forbid that, and then they stay: an answered question and an old bell mean nothing. */
async function erase(
  { bucket, signal }: BucketAccess,
  owner: string,
  names: readonly string[],
): Promise<void> {
  try {
    for (const name of names) await bucket.delete(talkKey(owner, name), signal);
  } catch (error) {
    if (!(error instanceof BackupError) && !signal.aborted) throw error;
  }
}
