/*
 * Members that write hints only while somebody may need them (docs/internals/protocols/election.md).
 */
import { importMutant } from "@holdfast/mutants";
import { describe, expect, test } from "vitest";
import { DEFAULT_MEMBER_TIMING } from "@holdfast/volume/internal";
import { EventLoop } from "../world/event-loop.ts";
import { linesOf, partition } from "../world/hosts.ts";
import { textOf } from "../world/member-world.ts";
import { CALM_MS, RestingWorld } from "../world/resting-world.ts";

const { electionTimeoutMs, heartbeatMs } = DEFAULT_MEMBER_TIMING.quorum;

describe("at rest", () => {
  test("a lone member writes nothing, and wakes a few times a second", async () => {
    const place = await RestingWorld.of(1);

    const done = await place.doneIn(60_000);

    expect(done.writes).toBe(0);
    expect(done.timers).toBeLessThan(3 * 60);
    expect(done.reads).toBeLessThan(4 * 60);
  });

  test("members together write nothing, renew no lease, and read current values afterwards", async () => {
    const place = await RestingWorld.of(1);
    const { world } = place;
    const first = await world.finish((await place.open()).member.dataset());
    const second = await world.finish((await place.open()).member.dataset());
    await world.finish(first.put("key", "old"));
    await world.finish(second.get("key"));
    await world.clock.advance(60_000);

    const done = await place.doneIn(20_000);
    await world.finish(first.put("key", "new"));

    expect(done.writes).toBe(0);
    expect(done.reads).toBeLessThan(6 * 20);
    expect(textOf(await world.finish(second.get("key")))).toBe("new");
    expect(place.electionsCount).toBe(1);
  });

  test("a member without the option goes on writing hints", async () => {
    const place = await RestingWorld.of(1, () => ({ rests: false }));

    expect((await place.doneIn(1000)).writes).toBe(1000 / heartbeatMs);
  });

  test("a member whose socket was removed writes hints, since nobody could wake it", async () => {
    const place = await RestingWorld.of(1);

    place.folder.clear();
    await place.world.clock.advance(2000);

    expect(await place.livingRids()).toEqual(new Set([place.members[0]?.member.rid]));
  });

  test("a search for living voters finds all but the dead one, and they rest again", async () => {
    const place = await RestingWorld.of(3);
    place.members[2]?.host.kill();
    await place.world.clock.advance(CALM_MS);

    const living = await place.livingRids();
    await place.world.clock.advance(CALM_MS);

    expect(living).toEqual(new Set(place.members.slice(0, 2).map(({ member }) => member.rid)));
    expect((await place.doneIn(5000)).writes).toBe(0);
  });
});

describe("a server that rests stays", () => {
  async function electionsOfStranger(World: typeof RestingWorld, delayMs: number): Promise<number> {
    const place = await World.of(2);
    await place.world.clock.advance(delayMs);
    const stranger = place.beginStranger();
    await place.world.clock.advance(10_000);
    return linesOf([stranger], "election.started").length;
  }

  test("when a process joins", async () => {
    const place = await RestingWorld.of(1);

    await place.open();
    await place.world.clock.advance(CALM_MS);

    expect(place.electionsCount).toBe(1);
    expect((await place.doneIn(5000)).writes).toBe(0);
  });

  test.each([0, 250, 500, 750])(
    "when a voter comes that cannot reach it, %i ms into a second",
    async (ms) => {
      expect(await electionsOfStranger(RestingWorld, ms)).toBe(0);
    },
  );

  test("but not if that voter takes rest for death", async () => {
    const mutant = await importMutant<{ RestingWorld: typeof RestingWorld }>(
      new URL("../world/resting-world.ts", import.meta.url),
      ["resting-server-stays"],
    );

    const counts = [0, 500].map((ms) => electionsOfStranger(mutant.RestingWorld, ms));

    expect(Math.max(...(await Promise.all(counts)))).toBeGreaterThan(0);
  });

  test("when a member goes on after a long pause", async () => {
    const loop = new EventLoop();
    const place = await RestingWorld.of(2, (index) => (index === 1 ? { loop } : {}));
    loop.block();
    await place.world.clock.advance(CALM_MS);
    const paused = await place.doneIn(5000);

    await loop.unblock();
    await place.world.clock.advance(CALM_MS);

    expect(paused.writes).toBe(0);
    expect(place.electionsCount).toBe(1);
  });

  test("when no voter reaches another", async () => {
    const place = await RestingWorld.of(3);

    partition(place.world, place.members, () => false);
    for (const { member } of place.members) void member.status();
    await place.world.clock.advance(20_000);

    expect(place.electionsCount).toBe(1);
  });

  test("when two voters of other hosts lose it, and two that could rest do not", async () => {
    const place = await RestingWorld.of(5, (index) => ({ rests: index < 3 }));

    partition(place.world, place.members, (from, to) => from < 3 === to < 3);
    await place.world.clock.advance(10_000);

    expect(place.electionsCount).toBe(1);
  });
});

describe("a server that rests is replaced within the usual time after a call", () => {
  const FAULTS: readonly (readonly [string, (place: RestingWorld, loop: EventLoop) => void])[] = [
    ["dies", ({ members }) => members[0]?.host.kill()],
    ["stands still", (_, loop) => loop.block()],
    ["is cut off", ({ world, members }) => partition(world, members, (from, to) => from > 0 && to > 0)],
  ];

  test.each(FAULTS)("when it %s", async (_, fail) => {
    const loop = new EventLoop();
    const place = await RestingWorld.of(3, (index) => (index === 0 ? { loop } : {}));
    const { world } = place;
    const failedMs = world.clock.now();

    fail(place, loop);
    for (const { member } of place.members.slice(1)) void member.status();
    await world.until(() => place.electionsCount === 2);
    const tookMs = world.clock.now() - failedMs;
    await world.clock.advance(CALM_MS);

    expect(tookMs).toBeLessThanOrEqual(electionTimeoutMs + heartbeatMs);
    expect(place.electionsCount).toBe(2);
  });
});
