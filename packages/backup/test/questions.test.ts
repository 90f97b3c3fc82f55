import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SILENT_LOGGER } from "@holdfast/environment";
import { nodeClock } from "@holdfast/platform-node";
import { expect, onTestFinished, test, vi } from "vitest";
import { newOwner } from "../src/format/claim-names.ts";
import { putNote, takeClaim } from "../src/history/claims.ts";
import {
  type Answer,
  ask,
  Listener,
  listTalk,
  release,
  ring,
  TALKS,
  type Wish,
} from "../src/history/questions.ts";
import { openBucket } from "../src/index.ts";

/** An owner that has looked once, and whose claim states this wait. */
async function listening(waitMs: number) {
  const folder = await mkdtemp(join(tmpdir(), "holdfast-questions-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  const access = { bucket: await openBucket(folder), signal: new AbortController().signal, waitMs };
  const claim = await takeClaim(access, { owner: newOwner(), above: 0, wish: undefined });
  const [listener, answerTo] = [
    new Listener(),
    vi.fn<(wish: Wish) => Promise<Answer>>().mockResolvedValue("wait"),
  ];
  const look = () => listener.look(access, claim, answerTo);
  await look();
  return { access, claim, answerTo, look };
}

test.each([
  ["stops an owner that has looked lately", 0, [["stop"]]],
  ["that may have expired during a pause stops nobody", 7_200_000, []],
])("a question %s", async (_, pauseMs, calls) => {
  const { access, claim, answerTo, look } = await listening(3_600_000);
  await putNote(access, `${TALKS}${claim.owner}/stop-0123456789ab`);
  await ring(access, claim.owner);
  const clock = vi.spyOn(nodeClock, "wallMs").mockImplementation(() => Date.now() + pauseMs);
  onTestFinished(() => clock.mockRestore());

  await look();
  await ring(access, claim.owner);
  await look();

  expect(answerTo.mock.calls).toEqual(calls);
});

test("a start that may wait for hours says so", async () => {
  const { access, claim } = await listening(3_600_000);
  const stop = new AbortController();
  const warn = vi.fn<(facts: object) => void>(() => stop.abort());
  const asker = { ...access, signal: stop.signal, log: { ...SILENT_LOGGER, warn } };

  await Promise.allSettled([ask(asker, claim, { wish: "status", isHighest: async () => true })]);

  expect(warn.mock.calls[0]?.[0]).toEqual({ event: "backup.waiting", waitMs: 3_600_000 });
});

test("a deploy does not wait for silence if the owner has released a later claim", async () => {
  const { access, claim } = await listening(3_600_000);
  const next = takeClaim(access, { owner: newOwner(), above: 0, wish: "stop" });
  await expect.poll(async () => (await listTalk(access, claim.owner)).bell).toBe(1);

  await release(access, await takeClaim(access, { owner: claim.owner, above: 0, wish: undefined }));

  expect((await next).number).toBe(3);
});

test("a deploy that is cancelled withdraws its question, which then stops nobody", async () => {
  const { access, claim, answerTo, look } = await listening(3_600_000);
  const stop = new AbortController();
  const asked = Promise.allSettled([
    ask({ ...access, signal: stop.signal }, claim, { wish: "stop", isHighest: async () => true }),
  ]);
  await expect.poll(async () => (await listTalk(access, claim.owner)).bell).toBe(1);

  stop.abort();
  expect(await asked).toMatchObject([{ status: "rejected" }]);
  await look();

  expect(answerTo).not.toHaveBeenCalled();
});

test("an asker waits as long as the claim of the owner states, and not as long as its own would", async () => {
  const { access, claim } = await listening(1);

  const answer = await ask({ ...access, waitMs: 3_600_000 }, claim, {
    wish: "status",
    isHighest: async () => true,
  });

  expect([answer, (await listTalk(access, claim.owner)).names]).toEqual(["silent", ["bell-1"]]);
});
