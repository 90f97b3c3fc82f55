import { expect, test } from "vitest";
import type { Dataset } from "../../src/index.ts";
import { type PastRig, sleep, withPast } from "./past-rig.ts";

const ephemeral = true;

async function namesSoon({ world }: PastRig, dataset: Dataset): Promise<readonly string[]> {
  await sleep(world, 100);
  return (await dataset.snapshots()).map(({ name }) => name);
}

test.each([
  ["other", "leaves"],
  ["other", "is killed"],
  ["server", "leaves"],
  ["server", "is killed"],
] as const)("when the member '%s' %s, its ephemeral snapshots go, and no others (U12)", (who, how) =>
  withPast(async (rig) => {
    const [ending, staying] = who === "other" ? [rig.there, rig.here] : [rig.here, rig.there];
    await ending.snapshot("goes", { ephemeral });
    await ending.snapshot("named again", { ephemeral });
    await ending.destroySnapshot("named again");
    await ending.snapshot("named again");
    await staying.snapshot("of a member", { ephemeral });
    await ending.put("key", "its lock is needed below");

    if (how === "leaves") await rig[who].member.close();
    else rig[who].host.kill();
    await staying.put("key", "value");

    expect(await namesSoon(rig, staying)).toEqual(["named again", "of a member"]);
  }),
);

test("a hold keeps an ephemeral snapshot until it is released (U12)", () =>
  withPast(async (rig) => {
    await rig.there.snapshot("held", { ephemeral });
    await rig.here.hold("held", "audit");

    await rig.other.member.close();
    expect(await namesSoon(rig, rig.here)).toEqual(["held"]);
    await rig.here.release("held", "audit");
    expect(await namesSoon(rig, rig.here)).toEqual([]);
  }));

test("an ephemeral snapshot is marked in lists, and replication does not see it", () =>
  withPast(async ({ server, here, there }) => {
    const taken = [await there.snapshot("brief", { ephemeral }), await there.snapshot("lasting")];

    expect(taken.map(({ isEphemeral }) => isEphemeral)).toEqual([true, undefined]);
    expect(await here.snapshots()).toEqual(taken);
    const state = await (await server.member.endpoint()).dataset("main");
    expect(state?.versions.map(({ name }) => name)).toEqual(["lasting"]);
  }));
