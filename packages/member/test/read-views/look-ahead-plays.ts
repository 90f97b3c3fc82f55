/* Transactions over items that keep expiring. Each play returns what a user could observe, so that a mutant can play it too. */
import type { Dataset, TransactionPart } from "../../src/index.ts";
import type { Contender, Crowd } from "../served/crowd.ts";
import { gatherIn, numbered, type STATES } from "./ranges.ts";

type State = (typeof STATES)[number];

const SESSIONS = "s1:session/";
const SESSIONS_COUNT = 600;

/** The time between two ends. */
const STEP_MS = 5;

const KEYS = numbered(SESSIONS, SESSIONS_COUNT);

/** How a body finds the number of living sessions. */
export const COUNTS = {
  count: (part: TransactionPart): Promise<number> => part.count({ prefix: SESSIONS }),
  gets: async (part: TransactionPart): Promise<number> =>
    (await part.getMany(KEYS)).filter((value) => value !== undefined).length,
  async first(part: TransactionPart): Promise<number> {
    for await (const { key } of part.scan({ prefix: SESSIONS, limit: 1 }))
      return SESSIONS_COUNT - KEYS.indexOf(String.fromCharCode(...key));
    return 0;
  },
};

/** Sessions that end one after the other. Resolves with the function that tells how many live now. */
export async function putSessions(crowd: Crowd, { items }: Contender): Promise<() => number> {
  const { clock } = crowd.world;
  const ends = KEYS.map((_key, index) => Math.floor(clock.wallMs()) + STEP_MS * index);
  await crowd.finish(items.batch(KEYS.map((key, index) => ({ key, value: "", expiresAtMs: ends[index] }))));
  return () => ends.filter((endMs) => endMs > clock.wallMs()).length;
}

/** Counts the sessions, takes its time, and writes. Resolves with the count. */
export function login(
  crowd: Crowd,
  items: Dataset,
  count: (part: TransactionPart) => Promise<number> = COUNTS.count,
): Promise<number> {
  return items.transaction(async (transaction) => {
    const found = await count(transaction);
    await crowd.sleep(30);
    transaction.put("s1:login", String(found));
    return found;
  });
}

/** The sessions that a committed transaction took for ended, and that still live when it has resolved. */
export async function endedEarly(state: State): Promise<number> {
  const { crowd, one } = await gatherIn(state);
  const living = await putSessions(crowd, one);
  const found = await crowd.finish(login(crowd, one.items));
  return Math.max(0, living() - found);
}

/** The sessions that a committed transaction took for ended, and that another transaction has renewed. */
export async function renewedAfterEnd(state: State): Promise<number> {
  const { crowd, one } = await gatherIn(state);
  await putSessions(crowd, one);
  const renewals: Promise<boolean>[] = [];
  const renew = (key: string): Promise<boolean> =>
    one.items.transaction(async (transaction) => {
      const isAlive = (await transaction.get(key)) !== undefined;
      await crowd.sleep(1);
      if (isAlive) transaction.put(key, "renewed");
      return isAlive;
    });
  const loggingIn = one.items.transaction(async (transaction) => {
    const found = await COUNTS.count(transaction);
    const lastEnded = KEYS[SESSIONS_COUNT - found - 1] ?? "";
    await crowd.sleep(30);
    transaction.put("s1:login", String(found));
    renewals.push(renew(lastEnded));
  });
  await crowd.finish(loggingIn);
  return Number(await crowd.finish(renewals.at(-1) ?? Promise.resolve(true)));
}
