import { expect, test } from "vitest";
import { MemberWorld } from "../world/member-world.ts";

test("the first batch over all 256 locks does not wait for one check of the server per lock", async () => {
  const world = await MemberWorld.format();
  const { member } = await world.open();
  const data = await world.finish(member.dataset());
  const changes = Array.from({ length: 256 }, (_, byte) => ({ key: Uint8Array.of(byte), value: "v" }));
  let readCount = 0;
  world.device.onRead = () => {
    readCount += 1;
  };

  await world.finish(data.batch(changes));

  expect(readCount).toBeLessThan(64);
});
