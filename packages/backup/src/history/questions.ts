/*
 * How a database asks the owner of an address whether it still runs (docs/internals/protocols/continuous-backup.md#questions).
 *
 * An asker writes its question, and then rings the bell with the next number. The question and its answer have that number too. So an
 * idle owner needs one GET to learn that nobody has asked, and nobody lists old questions.
 */
import { sleep } from "@holdfast/environment/internal";
import { nodeClock } from "@holdfast/platform-node";
import type { AddressClaim } from "../format/claim-names.ts";
import type { BucketAccess } from "../format/piece-file.ts";
import { readClaim } from "./origins.ts";
import { hasReleased, releaseOf, Talk } from "./talk.ts";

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

/** The limit for withdrawing a question or an unused claim, which is done also after a cancellation. */
export const WITHDRAWAL_MS = 5000;

/** An owner answers this many of the newest bells. The askers of earlier ones have given up. */
const BELLS_MAX = 16;

const WISHES: readonly Wish[] = ["status", "stop"];

/** A question, and how to learn that its claim is no longer the one to ask about. */
export interface Question {
  readonly wish: Wish;
  /** A cheap look, which may give a false alarm. */
  readonly mayHaveEnded: () => Promise<boolean>;
  readonly isHighest: () => Promise<boolean>;
}

/** Asks the database of a claim, and waits for the time that the claim states. */
export async function ask(
  access: BucketAccess,
  claim: AddressClaim,
  { wish, mayHaveEnded, isHighest }: Question,
): Promise<Answer | "released" | "silent"> {
  if (await hasReleased(access, claim)) return "released";
  const { waitMs = TIMES.waitMs } = await readClaim(access, claim);
  if (waitMs > TIMES.waitMs)
    access.log?.warn(
      { event: "backup.waiting", waitMs },
      'the owner of the backup sends so seldom that its answer may take long; if it is gone, "holdfast restore" with --take-over does not wait',
    );
  const look = (): Talk => new Talk(access, claim.owner);
  const bell = (await look().lastBell()) + 1;
  const id = idOf(wish, bell);
  try {
    await look().say(`${wish}-${id}`);
    // If another asker has rung first, the owner may have looked before this question was there.
    if (await look().has(`bell-${bell}`)) return "wait";
    await look().say(`bell-${bell}`);
    for (const endMs = nodeClock.now() + waitMs; ;) {
      await sleep(nodeClock, TIMES.pollMs, access.signal);
      // The time is read first, so that a pause of this process never counts as silence of the owner.
      const [isLast, talk] = [nodeClock.now() >= endMs, look()];
      if (await talk.has(releaseOf(claim))) return "released";
      const answer = await answerIn(talk, id);
      if (answer !== undefined) return answer;
      // The owner's last round may have needed a new claim, which it releases in place of this one.
      if ((isLast || (await mayHaveEnded())) && !(await isHighest())) return "wait";
      // Two askers may share a question, and the other one may have withdrawn it before the owner looked.
      if (isLast) return (await talk.has(`${wish}-${id}`)) ? "silent" : "wait";
    }
  } finally {
    // A question that is left could stop the owner for nothing, so it is withdrawn also after a cancellation.
    await new Talk({ ...access, signal: AbortSignal.timeout(WITHDRAWAL_MS) }, claim.owner).erase([
      `${wish}-${id}`,
    ]);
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
   * Answers the open questions. Resolves with true if a bell has rung, or may have.
   *
   * @param answerTo - It is not asked about an expired question: one that may be older than the wait, so that its asker may be gone.
   */
  async look(
    access: BucketAccess,
    claim: AddressClaim,
    answerTo: (wish: Wish) => Promise<Answer>,
  ): Promise<boolean> {
    const [{ waitMs = TIMES.waitMs }, { owner }, atMs] = [access, claim, nodeClock.wallMs()];
    const [last, talk] = [this.#last?.owner === owner ? this.#last : undefined, new Talk(access, owner)];
    const bell = await talk.lastBell(last?.bell);
    const first = Math.max(last?.bell ?? 0, bell - BELLS_MAX) + 1;
    for (const [wish, id] of await openQuestions(talk, first, bell)) {
      const isExpired = last === undefined || Math.abs(nodeClock.wallMs() - last.atMs) > waitMs;
      await talk.say(`${wish === "stop" && isExpired ? "wait" : await answerTo(wish)}-${id}`);
    }
    this.#last = { owner, bell, atMs };
    if (bell === last?.bell) return false;
    await talk.prune({ bell: bell - BELLS_MAX, claim: claim.number });
    return true;
  }
}

/** The wishes and ids of the questions of these bells that have no answer. */
async function openQuestions(talk: Talk, first: number, last: number): Promise<readonly [Wish, string][]> {
  const asked: Map<string, Wish> = new Map();
  let isExplained = true;
  for (let bell = first; bell <= last; bell += 1) {
    let hasQuestion = false;
    for (const wish of WISHES) {
      const id = idOf(wish, bell);
      const isAnswered = (await answerIn(talk, id)) !== undefined;
      if (!isAnswered && (await talk.has(`${wish}-${id}`))) asked.set(id, wish);
      hasQuestion ||= isAnswered || asked.has(id);
    }
    isExplained &&= hasQuestion;
  }
  // The questions of release 0.7 have random ids, which only a listing shows.
  const names = isExplained ? new Set<string>() : await talk.names();
  for (const name of names) {
    const [, wish, id] = /^(status|stop)-([\da-f]+)$/.exec(name) ?? [];
    if (id !== undefined && !names.has(`busy-${id}`) && !names.has(`wait-${id}`)) asked.set(id, wish as Wish);
  }
  return Array.from(asked, ([id, wish]) => [wish, id]);
}

async function answerIn(talk: Talk, id: string): Promise<Answer | undefined> {
  for (const answer of ["busy", "wait"] as const) if (await talk.has(`${answer}-${id}`)) return answer;
  return undefined;
}

function idOf(wish: Wish, bell: number): string {
  return `${wish === "stop" ? "s" : "q"}${bell}`;
}
