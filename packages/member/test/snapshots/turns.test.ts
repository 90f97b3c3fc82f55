/* What the members of a continuous backup need of each other across a change of the server. */
import { MIB } from "@holdfast/environment/internal";
import { expect, test } from "vitest";
import { type Contender, gather } from "../served/crowd.ts";

async function linkOf({ member }: Pick<Contender, "member">) {
  return (await member.backupParts()).continuous;
}

test.each(["ends", "dies"])(
  "a turn outlasts its server, and the next one begins when its holder %s",
  async (how) => {
    const { crowd, server, one, other } = await gather(3, 32 * MIB);
    const [first, second] = await crowd.finish(Promise.all([linkOf(one), linkOf(other)]));
    const [begun, end]: [string[], PromiseWithResolvers<void>] = [[], Promise.withResolvers()];
    void first.inTurn(() => (begun.push("first"), end.promise), undefined);
    await crowd.world.until(() => begun.length > 0);
    const waiting = second.inTurn(async () => begun.push("second"), undefined);

    server.host.kill();
    await crowd.finish(other.items.put("x", "1").then(() => crowd.sleep(5000)));

    expect(begun).toEqual(["first"]);
    if (how === "ends") end.resolve();
    else one.host.kill();
    await crowd.finish(waiting);
    expect(begun).toEqual(["first", "second"]);
  },
);

test("a wait for a turn that is cancelled keeps nobody waiting", async () => {
  const { crowd, server, one, other } = await gather(3, 32 * MIB);
  const [first, second, third] = await crowd.finish(
    Promise.all([linkOf(one), linkOf(other), linkOf(server)]),
  );
  const [held, aborter] = [first.inTurn(() => crowd.sleep(1000), undefined), new AbortController()];
  await crowd.finish(crowd.sleep(100));
  const cancelled = second.inTurn(async () => "second", aborter.signal).catch(() => "cancelled");
  await crowd.finish(crowd.sleep(100));
  const last = third.inTurn(async () => "third", undefined);

  aborter.abort();

  expect(await crowd.finish(Promise.all([cancelled, last, held]))).toEqual(["cancelled", "third", undefined]);
});

test.each(["one", "other"] as const)(
  "a sender (%s) that closes while the server changes does not release the address of one that stays",
  async (name) => {
    const { crowd, server, ...members } = await gather(3, 32 * MIB);
    const leaving = await crowd.finish(linkOf(members[name]));
    const staying = await crowd.finish(linkOf(members[name === "one" ? "other" : "one"]));
    staying.setSender({ offer: { target: "map", everyMs: 0 }, send: async () => ({}) });
    await crowd.finish(crowd.sleep(100));

    await crowd.finish(server.member.close());

    expect(await crowd.finish(leaving.withdraw(undefined))).toBe(false);
  },
);
