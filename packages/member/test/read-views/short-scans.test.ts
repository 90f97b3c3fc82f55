import type { Dataset } from "@holdfast/datasets";
import { expect, test } from "vitest";
import { followed } from "../served/followers.ts";
import { textOf } from "../world/member-world.ts";

const LONG = `c${"-".repeat(40)}`;

/** The items of a scan, as text. */
async function linesOf(items: Dataset, options: Parameters<Dataset["scan"]>[0]): Promise<string[]> {
  const lines: string[] = [];
  for await (const { key, value } of items.scan(options)) lines.push(`${textOf(key)}=${textOf(value)}`);
  return lines;
}

test("a short scan of a follower has each write that was answered, and needs no server (D33)", async () => {
  const { crowd, server, one, other } = await followed();
  await crowd.collect(one.items.scan({ prefix: "c" }));
  const changes = [
    { key: LONG, value: "1" },
    { key: "c2", value: "2" },
    { key: "c3", value: "3" },
    { key: "counter" },
  ];
  await crowd.finish(other.items.batch(changes));
  server.loop.block();

  expect(await linesOf(one.items, { from: "c", limit: 2 })).toEqual([`${LONG}=1`, "c2=2"]);
  expect(await linesOf(one.items, { to: "cz", limit: 2, reverse: true })).toEqual(["c3=3", "c2=2"]);
  expect(await linesOf(one.items, { from: "c3", to: "cz" })).toEqual(["c3=3"]);
});

test("a short scan goes on behind a followed range that has too few items", async () => {
  const { crowd, one, other } = await followed();
  await crowd.finish(other.items.put("d", "1"));
  await crowd.collect(one.items.scan({ prefix: "c" }));

  expect(await crowd.finish(linesOf(one.items, { from: "c", limit: 2 }))).toEqual(["counter=0", "d=1"]);
});

test("a short scan leaves out items that have ended, and tells when the others end", async () => {
  const { crowd, one, other } = await followed();
  await crowd.finish(other.items.put("c1", "1", { expiresMs: 5 }));
  await crowd.finish(other.items.put("c2", "2", { expiresMs: 60_000 }));
  await crowd.finish(crowd.sleep(10));

  const [first] = await crowd.collect(one.items.scan({ from: "c", limit: 1 }));

  expect([textOf(first?.value), first?.expiresAtMs]).toEqual(["2", expect.any(Number)]);
});

test("a short scan of a follower that wakes up after its lease gives nothing (D34)", async () => {
  const { crowd, server, one, other } = await followed();
  await crowd.collect(one.items.scan({ prefix: "c" }));
  one.loop.block();
  server.host.kill();
  await crowd.finish(other.items.put("counter", "1"));

  const scan = linesOf(one.items, { prefix: "c" }).catch(() => "failed");

  expect(await crowd.finish(Promise.race([scan, crowd.sleep(5).then(() => "waits")]))).toBe("waits");
});
