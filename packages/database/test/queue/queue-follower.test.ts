/* The limits of a stream of all jobs. Its source is simulated, because a database needs minutes to reach them. */
import { expect, test } from "vitest";
import { QueueFollower } from "../../src/queue/queue-follower.ts";

/** @param positions - The serial numbers at which its watches begin. */
function followerOf(positions: number[]): QueueFollower {
  const source = {
    subscribe: () => () => {},
    position: () => Promise.resolve(positions.shift() ?? 0),
    catchUp: () => Promise.resolve(),
  };
  return new QueueFollower(
    { scope: { isClosing: false }, identity: { name: "queues/mail" } },
    source,
    undefined,
  );
}

test("a loop that is 64 MiB behind gets the events that were held, and then an error", async () => {
  const follower = followerOf([0]);
  const events = follower.events(JSON.parse);
  const event = { type: "failed", id: "a", atMs: 0, error: "x".repeat(2 ** 20) } as const;

  for (let serial = 1; serial <= 64; serial += 1) follower.receive(serial, event);

  for (let count = 0; count < 63; count += 1) await events.next();
  await expect(events.next()).rejects.toMatchObject({ code: "ERR_HOLDFAST_WATCH_EXPIRED" });
});

test("a stream outlasts the expiry of its watch only if no event was lost", async () => {
  const follower = followerOf([0, 0, 2]);
  const events = follower.events(JSON.parse);

  follower.miss(new Error("harmless"));
  follower.receive(1, { type: "removed", id: "a", atMs: 0 });
  follower.miss(new Error("a gap"));

  expect((await events.next()).value).toMatchObject({ id: "a" });
  await expect(events.next()).rejects.toThrow("a gap");
});
