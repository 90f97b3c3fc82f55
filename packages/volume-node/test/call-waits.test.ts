import { SILENT_LOGGER } from "@holdfast/environment/internal";
import type { Obstacle } from "@holdfast/member/internal";
import { expect, onTestFinished, test } from "vitest";
import { CallWaits } from "../src/lasting/call-waits.ts";

test("a status does not take a busy process for one that stands still", async () => {
  const waits = new CallWaits({ patienceMs: 10_000, loss: () => undefined, onOverdue: () => undefined });
  let looksCount = 0;
  const obstacles = (): Obstacle[] => [
    { text: "the disk, which is slow", mark: "slow", isMoving: true },
    looksCount < 6
      ? { text: "a quick answer", mark: `${looksCount}` }
      : { text: "the server", mark: "server" },
  ];
  const member = {
    log: SILENT_LOGGER,
    closeMs: 0,
    slowWritesCount: () => 0,
    hasJoined: () => true,
    isMember: () => true,
    giveUp() {},
  };
  // Each look asks for the failure once.
  waits.attach({ ...member, obstacles, failure: () => void (looksCount += 1) });
  const told = Promise.withResolvers<string>();

  onTestFinished(waits.whenHeldUp(1000, (reason) => told.resolve(reason)));

  expect(await told.promise).toBe("Calls wait for the server.");
  waits.close();
});

test("closing waits for one answer while a slow disk makes progress, and gives up when that ends", async () => {
  const waits = new CallWaits({ patienceMs: 10_000, loss: () => undefined, onOverdue: () => undefined });
  let looksCount = 0;
  waits.attach({
    log: SILENT_LOGGER,
    closeMs: 250,
    slowWritesCount: () => Math.min(looksCount, 4),
    hasJoined: () => true,
    isMember: () => true,
    giveUp() {},
    obstacles: () => [{ text: "an answer of the server", mark: "answer 1" }],
    failure: () => void (looksCount += 1),
  });

  const closing = waits.limitClosing(undefined, () => Promise.withResolvers<void>().promise);

  await expect(closing).rejects.toMatchObject({ code: "ERR_HOLDFAST_CLOSE_TIMEOUT" });
  expect(looksCount).toBe(5);
  waits.close();
});
