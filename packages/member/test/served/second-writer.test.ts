import { expect, test } from "vitest";
import { MemberWorld } from "../world/member-world.ts";

test("D2: the first write of a second process waits for no hand-over if the server may start a thread", async () => {
  const world = await MemberWorld.format();
  const [first, second] = [await world.open({ onStanding: () => {} }), await world.open()];
  await world.finish((await first.member.dataset()).put("user/ada", "1815"));

  await world.finish((await second.member.dataset()).put("user/grace", "1906"));

  expect((await world.finish(second.member.status())).served).toMatchObject([{ operations: 1n }]);
});
