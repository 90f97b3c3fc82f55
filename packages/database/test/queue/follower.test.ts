/* A stream of one job that polls. Its feed is simulated, because a database polls only while hundreds of its queues are watched. */
import { expect, test } from "vitest";
import type { Sight } from "../../src/queue/feed.ts";
import { Follower } from "../../src/queue/follower.ts";

function running(serial: number, progress: string): Sight {
  return { serial, isKnown: true, event: { type: "progress", id: "a", atMs: 0, progress } };
}

function removed(serial: number): Sight {
  return { serial, isKnown: true, event: { type: "removed", id: "a", atMs: 0 } };
}

async function typesAfterPolls(sights: Sight[]): Promise<string[]> {
  const sight = async () => {
    setImmediate(() => follower.miss());
    return sights.shift() ?? Promise.reject(new Error("the job has ended"));
  };
  const follower = new Follower({
    scope: { isClosing: false, shared: { wallMs: () => 0 } },
    feed: { subscribe: () => () => {}, sight, catchUp: () => Promise.resolve() },
    job: { queue: "mail", id: "a" },
    signal: undefined,
    wasAdded: () => true,
  });
  const types = [];
  for await (const { type } of follower.events(JSON.parse)) types.push(type);
  return types;
}

test("a stream that polls does not repeat `missed` and the progress while nothing happens", async () => {
  const sights = [running(1, "10"), running(1, "10"), running(2, "20"), running(2, "20"), removed(3)];

  expect(await typesAfterPolls(sights)).toEqual(["progress", "missed", "progress", "missed", "removed"]);
});

test.each([
  [removed(1), ["progress", "missed", "removed"]],
  [{ serial: 1, isKnown: false }, ["progress", "missed"]],
])("a stream that polls notices an end that has left no event: %j", async (last, types) => {
  expect(await typesAfterPolls([running(1, "10"), last])).toEqual(types);
});
