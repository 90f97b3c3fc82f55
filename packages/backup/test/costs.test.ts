/* What questions cost at a bucket that charges for each PUT and LIST. */
import { SILENT_LOGGER } from "@holdfast/environment";
import { backgroundClock, nodeClock } from "@holdfast/platform-node/internal";
import { expect, onTestFinished, test, vi } from "vitest";
import type { Bucket } from "../src/buckets/bucket.ts";
import { mayHaveEnded } from "../src/history/claims.ts";
import { ask, Listener, TIMES } from "../src/history/questions.ts";
import { TALKS } from "../src/history/talk.ts";
import { Keeper } from "../src/sending/keeper.ts";
import { Ownership } from "../src/sending/ownership.ts";
import { seize } from "./address.ts";

/** A bucket in memory that counts its requests. A listing is one for each 1,000 keys. */
function countingBucket() {
  const [files, counts] = [new Map<string, Uint8Array>(), { paid: 0, gets: 0 }];
  const keysIn = (folder: string): string[] => {
    const keys = [...files.keys()].filter((key) => key.startsWith(folder)).sort();
    counts.paid += 1 + Math.floor(keys.length / 1000);
    return keys;
  };
  const bucket: Bucket = {
    address: "s3://bucket/app/",
    remembersMissing: false,
    prepare: async () => {},
    async put(key, bytes) {
      counts.paid += 1;
      return files.set(key, Buffer.concat(await Array.fromAsync(bytes))).get(key)?.length ?? 0;
    },
    read: async (key) => ((counts.gets += 1), files.get(key)),
    async *list(folder) {
      for (const key of keysIn(folder)) yield { key, sizeBytes: 1 };
    },
    folders: async (folder) => [
      ...new Set(keysIn(folder).map((key) => key.slice(folder.length).split("/")[0] ?? "")),
    ],
    delete: async (key) => void files.delete(key),
    close() {},
  };
  return { files, counts, access: { bucket, signal: new AbortController().signal, waitMs: TIMES.waitMs } };
}

/** Puts both clocks on virtual time. The result runs their timers until a time. */
function virtualTime(): (untilMs: number) => Promise<void> {
  const timers = new Set<{ atMs: number; action: () => void }>();
  let nowMs = 0;
  onTestFinished(() => void vi.restoreAllMocks());
  for (const clock of [nodeClock, backgroundClock]) {
    vi.spyOn(clock, "now").mockImplementation(() => nowMs);
    vi.spyOn(clock, "wallMs").mockImplementation(() => nowMs);
    vi.spyOn(clock, "at").mockImplementation((atMs, action) => {
      const timer = { atMs, action };
      timers.add(timer);
      return () => void timers.delete(timer);
    });
  }
  return async (untilMs) => {
    for (;;) {
      await new Promise(setImmediate);
      vi.clearAllMocks();
      const [next] = [...timers].sort((one, other) => one.atMs - other.atMs);
      if (next === undefined || next.atMs > untilMs) return;
      timers.delete(next);
      nowMs = Math.max(nowMs, next.atMs);
      next.action();
    }
  };
}

test(
  "a superseded database makes at most 10,000 paid requests on its first day, and asks within five minutes",
  { tags: "long" },
  async () => {
    const [{ access, counts, files }, runUntil] = [countingBucket(), virtualTime()];
    const [former, successor] = [await seize(access), await seize(access)];
    const state = JSON.stringify({ claim: former.name, supersededMs: 0, stop: "lost" });
    const [record, stop] = [{ target: "", everyMs: 1000, cut: 0, state }, new AbortController()];
    onTestFinished(() => stop.abort());
    void new Keeper({
      link: {
        look: async () => ({ record, turn: "again" }),
        record: async () => record,
        replace: async () => true,
      },
      access: { ...access, signal: stop.signal },
      ownership: new Ownership("memory:", former.name),
      offer: { target: "", everyMs: 1000 },
      lookMs: TIMES.lookMs,
      flush: async () => {},
      log: SILENT_LOGGER,
    });
    const listener = new Listener();
    const look = (): void => {
      nodeClock.at(nodeClock.now() + TIMES.lookMs, look);
      void listener.look(access, successor, async () => "busy");
    };
    look();
    const answersCount = (): number => [...files.keys()].filter((key) => key.includes("/busy-")).length;

    await runUntil(15 * 60_000);
    const earlyCount = answersCount();
    await runUntil(86_400_000);

    expect(counts.paid).toBeLessThanOrEqual(10_000);
    expect(earlyCount).toBeGreaterThanOrEqual((15 * 60) / 35);
    expect(answersCount() - earlyCount).toBeGreaterThanOrEqual((86_400 - 900) / 305);
  },
);

test("the look of an owner costs the same after 50,000 old questions, and still finds a new one", async () => {
  const costsAfter = async (oldCount: number) => {
    const { access, counts, files } = countingBucket();
    const claim = await seize(access);
    for (let bell = 1; bell <= oldCount; bell += 1)
      for (const name of [`bell-${bell}`, `status-q${bell}`, `busy-q${bell}`])
        files.set(`${TALKS}${claim.owner}/${name}`, Uint8Array.of(0));
    const listener = new Listener();
    const look = async () => {
      Object.assign(counts, { paid: 0, gets: 0 });
      await listener.look(access, claim, async () => "busy");
      return { ...counts };
    };
    const [first, idle] = [await look(), await look()];
    const question = {
      wish: "status",
      isHighest: async () => true,
      mayHaveEnded: () => mayHaveEnded(access, claim),
    } as const;
    const asked = ask(access, claim, question);
    await expect.poll(() => files.has(`${TALKS}${claim.owner}/bell-${oldCount + 1}`)).toBe(true);
    return { firstPaid: first.paid, idle, asked: await look(), answer: await asked };
  };

  const [few, many] = [await costsAfter(20), await costsAfter(50_000)];

  expect(many).toEqual(few);
  expect(many).toMatchObject({ firstPaid: 0, idle: { paid: 0, gets: 1 }, answer: "busy" });
});
