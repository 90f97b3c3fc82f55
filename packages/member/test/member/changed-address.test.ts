/*
 * A member whose listener moves to another address keeps its membership.
 */
import type { Transport } from "@holdfast/environment";
import { expect, test } from "vitest";
import { MemberWorld, type TestMember } from "../world/member-world.ts";

/** A voter whose host can lose its address, and get another one. */
async function openMovable(world: MemberWorld) {
  const address: { lose: () => Promise<void>; gain: (next: string) => Promise<void> } = {
    lose: async () => {},
    gain: async () => {},
  };
  const transport: Transport = {
    dial: (to) => world.network.dial(to),
    async listen(first, accept) {
      let listener = await world.network.listen(first, accept);
      address.lose = () => listener.close();
      return {
        get address() {
          return listener.address;
        },
        close: address.lose,
        watchAddress(onChange) {
          address.gain = async (next) => {
            listener = await world.network.listen(next, accept);
            onChange();
          };
        },
      };
    },
  };
  return { ...(await world.open({ transport })), address };
}

function put({ member }: TestMember): Promise<void> {
  return member.dataset().then((dataset) => dataset.put("key", "value"));
}

test("others find an idle server at its new address, without an election", async () => {
  const world = await MemberWorld.format();
  const server = await openMovable(world);
  await world.clock.advance(2000);

  await server.address.lose();
  await server.address.gain("memory:new");
  await world.finish(put(await world.open({ listenAddress: undefined })));

  expect(server.host.events.filter((event) => event === "server.opened")).toHaveLength(1);
  const { members } = await world.finish(server.member.status());
  expect(members.map(({ address }) => address).toSorted()).toEqual(["", "memory:new"]);
});

test.each(["memory:new", "memory:2"])(
  "a survivor that had no address does not sit out its pause once it has %s",
  async (next) => {
    const world = await MemberWorld.format();
    const server = await world.open();
    const survivor = await openMovable(world);
    await survivor.address.lose();
    await world.close(server);
    await world.until(() => survivor.host.events.includes("server.ended"));
    await world.clock.advance(31_000);

    await survivor.address.gain(next);
    const sinceMs = world.clock.now();
    await world.finish(put(survivor));

    expect(world.clock.now() - sinceMs).toBeLessThan(5000);
    expect(survivor.losses).toEqual([]);
  },
);
