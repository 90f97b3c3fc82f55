import { expect, test } from "vitest";
import { textOf } from "../world/member-world.ts";
import { gather, increment } from "./crowd.ts";

/** Three members that have written under `${prefix}0:`, `${prefix}1:` and `${prefix}2:` until the range was split. */
async function split(prefix = "user:"): ReturnType<typeof gather> {
  const gathered = await gather();
  const { crowd } = gathered;
  await crowd.each(({ items, number }) =>
    crowd.repeat(700, (index) => items.put(`${prefix}${number}:${index % 2}`, "0"), 40),
  );
  expect(await crowd.states()).toEqual([`${prefix.charAt(0)} in 3 parts`]);
  return gathered;
}

test.each(["user:", "https://example.org/a/long/common/path/"])(
  "neighbours under %s work without the server (D21)",
  async (prefix) => {
    const { crowd, server, one } = await split(prefix);
    server.loop.block();
    const sinceMs = crowd.world.clock.now();

    await crowd.finish(increment(one, `${prefix}1:new`));
    const own = await crowd.collect(one.items.scan({ prefix: `${prefix}1:` }));

    expect(own.map(({ value }) => textOf(value))).toEqual(["0", "0", "1"]);
    expect(crowd.world.clock.now() - sinceMs).toBeLessThan(20);
    expect(one.items.tryGet(`${prefix}2:0`)).toBeUndefined();
  },
);

test("parts outlive their server, and the next one revokes them for a reader of the whole (D22)", async () => {
  const { crowd, server, one, other } = await split();
  await crowd.finish(server.items.put("user:0:0", "last words"));
  server.host.kill();
  await crowd.finish(one.items.put("user:1:0", "in a part"));
  await crowd.finish(other.items.put("elsewhere", "after the recovery"));
  expect(await crowd.states()).toEqual(["u in 2 parts"]);

  expect(await crowd.read(other, "user:1:0")).toBe("in a part");
  expect(await crowd.read(other, "user:0:0")).toBe("last words");
  expect(await crowd.states()).toEqual([]);
});

test("a scan across parts sees them all, and ends the split (D23)", async () => {
  const { crowd, one } = await split();
  await crowd.each(({ items, number }) => items.delete(`user:${number}:0`));

  const entries = await crowd.collect(one.items.scan({ prefix: "user:" }));

  expect(entries.map(({ key }) => textOf(key))).toEqual(["user:0:1", "user:1:1", "user:2:1"]);
  expect(await crowd.states()).toEqual(["u served"]);
});

test("a member that gets its part again does not read what it had cached (D24)", async () => {
  const { crowd, one, other } = await split();
  expect(await crowd.read(one, "user:1:absent")).toBeUndefined();

  await crowd.finish(
    other.items.batch([
      { key: "user:1:absent", value: "here" },
      { key: "user:2:large", value: new Uint8Array(300_000) },
    ]),
  );

  expect(await crowd.read(one, "user:1:absent")).toBe("here");
  expect(await crowd.states()).toEqual(["u in 1 parts"]);
});
