import { deviceWith, MIB } from "@holdfast/environment/internal";
import { expect, test } from "vitest";
import { textOf } from "../world/member-world.ts";
import { ABSENT, confirm, SMALL, withAda } from "./ruin-rig.ts";

test("closing does not report a refusal after a deletion that has taken effect", async () => {
  // With some sizes, the room ends at an opening instead of a deletion.
  const world = await withAda({ ...SMALL, sizeBytes: 18 * MIB });
  const device = { ...deviceWith(world.device, {}), isLocal: false };

  // Each death takes room, until a deletion can no longer leave the journal. An opening that is refused fails the test.
  for (;;) {
    const { host, member } = await world.open({ device });
    await world.finish(member.dataset().then((main) => main.delete("ada")));
    await world.finish(member.close());
    if (host.events.includes("member.left-journal")) break;
    (await world.open({ device })).host.kill();
  }

  await confirm(world, ABSENT);
  const { member } = await world.open();
  expect(textOf(await world.finish(member.dataset().then((main) => main.get("ada"))))).toBeUndefined();
});
