import { SILENT_LOGGER } from "@holdfast/environment";
import { nodeClock } from "@holdfast/platform-node";
import { expect, test, vi } from "vitest";
import { putNote } from "../src/history/claims.ts";
import { ask, Listener } from "../src/history/questions.ts";
import { release, Talk, TALKS } from "../src/history/talk.ts";
import { emptyAddress, seize } from "./address.ts";

const HIGHEST = { isHighest: async () => true, mayHaveEnded: async () => false };

/** An owner that has looked once, and whose claim states this wait. */
async function listening(waitMs: number) {
  const access = { ...(await emptyAddress()), waitMs };
  const claim = await seize(access);
  const listener = new Listener();
  const answerTo = vi.fn<Parameters<Listener["look"]>[2]>().mockResolvedValue("wait");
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
  await new Talk(access, claim.owner).ring();
  using _clock = vi.spyOn(nodeClock, "wallMs").mockImplementation(() => Date.now() + pauseMs);

  await look();
  await new Talk(access, claim.owner).ring();
  await look();

  expect(answerTo.mock.calls).toEqual(calls);
});

test("a start that may wait for hours says so", async () => {
  const { access, claim } = await listening(3_600_000);
  const stop = new AbortController();
  const warn = vi.fn<(facts: object) => void>(() => stop.abort());
  const asker = { ...access, signal: stop.signal, log: { ...SILENT_LOGGER, warn } };

  await Promise.allSettled([ask(asker, claim, { wish: "status", ...HIGHEST })]);

  expect(warn.mock.calls[0]?.[0]).toEqual({ event: "backup.waiting", waitMs: 3_600_000 });
});

test("a deploy does not wait for silence if the owner has released a later claim", async () => {
  const { access, claim } = await listening(3_600_000);
  const next = seize(access, { wish: "stop" });
  await expect.poll(() => new Talk(access, claim.owner).lastBell()).toBe(1);

  await release(access, await seize(access, { owner: claim.owner }));

  expect((await next).number).toBe(3);
});

test("a deploy that is cancelled withdraws its question, which then stops nobody", async () => {
  const { access, claim, answerTo, look } = await listening(3_600_000);
  const stop = new AbortController();
  const asked = Promise.allSettled([
    ask({ ...access, signal: stop.signal }, claim, { wish: "stop", ...HIGHEST }),
  ]);
  await expect.poll(() => new Talk(access, claim.owner).lastBell()).toBe(1);

  stop.abort();
  expect(await asked).toMatchObject([{ status: "rejected" }]);
  await look();

  expect(answerTo).not.toHaveBeenCalled();
});

test("an asker waits as long as the claim of the owner states, and not as long as its own would", async () => {
  const { access, claim } = await listening(1);

  const answer = await ask({ ...access, waitMs: 3_600_000 }, claim, { wish: "status", ...HIGHEST });

  expect([answer, [...(await new Talk(access, claim.owner).names())]]).toEqual(["silent", ["bell-1"]]);
});
