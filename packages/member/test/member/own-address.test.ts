/*
 * A server's own member connects in memory. The server checks its address when it opens, and when a voter cannot reach it.
 */
import { TransportError } from "@holdfast/environment";
import { expect, test } from "vitest";
import { MemberWorld, type TestMember, textOf } from "../world/member-world.ts";

/** From here on this process does not reach that address; others do. */
function hide({ host: { transport } }: Pick<TestMember, "host">, address: string): void {
  const dial = transport.dial.bind(transport);
  const failed = new TransportError("ERR_HOLDFAST_DIAL", "no route", address);
  Object.assign(transport, { dial: (to: string) => (to === address ? Promise.reject(failed) : dial(to)) });
}

test("an opening fails, and names the address, where a server cannot dial itself and nobody else serves", async () => {
  const world = await MemberWorld.format();
  const { opening, host } = world.begin();
  hide({ host }, "memory:1");

  await expect(world.finish(opening)).rejects.toMatchObject({
    code: "ERR_HOLDFAST_OWN_ADDRESS",
    facts: { address: "memory:1" },
  });

  expect(host.events).toContain("server.opened");
});

test("a server that cannot dial itself makes room for another one, and the locks of who died go on", async () => {
  const world = await MemberWorld.format();
  const first = await world.open();
  const hidden = await world.open();
  const sound = await world.open();
  const data = await first.member.dataset();
  await world.finish(data.put("k", "1"));
  hide(hidden, "memory:2");

  first.host.kill();
  const value = await world.finish((await sound.member.dataset()).get("k"));

  expect(textOf(value)).toBe("1");
  expect(hidden.host.lines).toContainEqual({
    level: "error",
    facts: expect.objectContaining({
      event: "server.ended",
      err: expect.objectContaining({
        code: "ERR_HOLDFAST_OWN_ADDRESS",
        message: expect.stringContaining("could not reach it at memory:2"),
      }),
    }),
  });
  expect(sound.host.events).toContain("server.opened");
  expect(hidden.losses).toEqual([]);
});

test("the server's own member needs no network once the address is checked", async () => {
  const world = await MemberWorld.format();
  const server = await world.open();
  const data = await server.member.dataset();
  await world.clock.advance(100);
  expect(world.network.streams.size).toBe(0);

  hide(server, "memory:1");
  await world.clock.advance(20_000);
  await world.finish(data.put("k", "1"));

  expect(server.host.events).not.toContain("server.ended");
  expect(server.host.events.filter((event) => event === "session.greeted")).toHaveLength(1);
});

test("a server whose address fails later steps down when a voter cannot reach it", async () => {
  const world = await MemberWorld.format();
  const server = await world.open();
  await world.finish((await server.member.dataset()).put("k", "1"));
  const newcomer = world.begin();
  hide(server, "memory:1");
  hide(newcomer, "memory:1");

  const member = await world.finish(newcomer.opening);

  expect(member.report().isServing).toBe(true);
  expect(textOf(await world.finish((await member.dataset()).get("k")))).toBe("1");
  expect(server.host.lines.find(({ facts }) => facts.event === "server.ended")?.facts).toMatchObject({
    err: { code: "ERR_HOLDFAST_OWN_ADDRESS", cause: { code: "ERR_HOLDFAST_DIAL" } },
  });
  expect(server.losses).toEqual([]);
});

test("a server that reaches its address stays, although a voter does not reach it", async () => {
  const world = await MemberWorld.format();
  const server = await world.open();

  hide(world.begin(), "memory:1");
  await world.clock.advance(20_000);

  expect(server.host.events).not.toContain("server.ended");
});

test("the hint of a dead voter does not make a server step down", async () => {
  const world = await MemberWorld.format();
  const server = await world.open();
  const newcomer = world.begin();
  hide(newcomer, "memory:1");
  await world.clock.advance(3000);

  newcomer.host.kill();
  hide(server, "memory:1");
  await world.clock.advance(20_000);

  expect(server.host.events).not.toContain("server.ended");
});
