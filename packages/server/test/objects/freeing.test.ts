import {
  LOCATED_EXTENTS_MAX,
  OBJECT_PINS_MAX,
  type ObjectPin,
  ObjectRefusal,
} from "@holdfast/object-store/internal";
import { DEFAULT_MEMBER_TIMING } from "@holdfast/volume/internal";
import { expect, test } from "vitest";
import { FAREWELL } from "../world/index.ts";
import { inlineByte, NO_OBJECTS, ObjectStage, refusalOf } from "./object-stage.ts";

test("a deleted object stays until its last reader lets go", async () => {
  const stage = await ObjectStage.start();
  const [own, reader] = [stage.own, await stage.join()];
  const { id } = await own.put("a", 70);
  await own.open("a", 1);
  await reader.open("a", 1);

  await own.delete("a");
  await own.unpin(1);

  expect((await reader.locate(id)).extents).toHaveLength(1);
  await reader.unpin(1);
  expect(await refusalOf(reader.locate(id))).toBe(ObjectRefusal.unknownObject);
  expect(await stage.audit()).toEqual(NO_OBJECTS);
});

test("a new server frees nothing until it knows all pins, and a late report revives none", async () => {
  const stage = await ObjectStage.start();
  const [own, reader] = [stage.own, await stage.join()];
  const heads = [await own.put("open", 1), await own.put("closed", 2)];
  const report = Promise.withResolvers<readonly ObjectPin[]>();
  reader.report = report.promise;
  await stage.failOver(reader);

  await own.dropStore("s");
  await reader.unpin(2);
  expect(await own.objectBlocks()).toBe(3);
  report.resolve(heads.map(({ id }, index) => ({ pin: index + 1, object: id })));
  await stage.world.clock.advance(30);

  expect(await own.objectBlocks()).toBe(1);
  await reader.unpin(1);
  expect(await stage.audit()).toEqual(["totals"]);
});

test.each(["leaves", "dies with the server"])(
  "a member that %s leaves neither pins nor drafts",
  async (fate) => {
    const stage = await ObjectStage.start();
    const [own, other] = [stage.own, await stage.join()];
    await other.put("a", 1);
    await other.open("a", 1);
    await other.record(0, [await other.extent(2)]);
    await own.delete("a");
    const { object: draft } = await own.record(0, [await own.extent(4)]);

    if (fate === "leaves") await stage.finish(other.peer.session.farewell(FAREWELL));
    other.peer.session.close();
    if (fate !== "leaves") await stage.failOver();
    await stage.world.clock.advance(2 * DEFAULT_MEMBER_TIMING.recoveryMs);

    expect(await own.objectBlocks()).toBe(4);
    expect(await own.abandon(draft)).toBe(true);
    expect(await stage.audit()).toEqual(NO_OBJECTS);
  },
);

test("a paused reader keeps a deleted object until its space is needed", async () => {
  const stage = await ObjectStage.start();
  const [own, reader] = [stage.own, await stage.join()];
  const { blocks } = await own.put("all", 16_384);
  await reader.open("all", 1);
  reader.peer.session.close();
  await own.delete("all");
  await stage.world.clock.advance(2 * DEFAULT_MEMBER_TIMING.memberTimeoutMs);
  expect(await own.objectBlocks()).toBe(blocks);

  await own.put("next", 64);

  expect(await own.objectBlocks()).toBe(64);
});

test("an object of many extents is located in pages, and freed in several commits", async () => {
  const stage = await ObjectStage.start();
  const { own } = stage;
  const { object: draft } = await own.record(0, []);
  const size = 560;
  for (let base = size - 16; base >= 0; base -= 16)
    await own.record(
      draft,
      Array.from({ length: 16 }, (_, index) => inlineByte(base + index)),
    );
  await own.publish("a", [], { draft, size });
  const { commits } = await own.status();

  expect((await own.locate(draft, 10)).end).toBe(10 + LOCATED_EXTENTS_MAX);
  await own.delete("a");

  expect((await own.status()).commits).toBe(commits + 2);
  expect(await stage.audit()).toEqual(NO_OBJECTS);
});

test("a pin beyond the limit is refused until another is given up", async () => {
  const stage = await ObjectStage.start();
  const { own } = stage;
  const { id: object } = await own.publish("a", []);
  own.report = Promise.resolve(
    Array.from({ length: OBJECT_PINS_MAX }, (_, index) => ({ pin: index + 2, object })),
  );
  await stage.failOver();

  expect(await refusalOf(own.open("a", 1))).toBe(ObjectRefusal.tooManyPins);
  await own.unpin(2);
  expect(await refusalOf(own.open("a", 1))).toBe(0);
});

test("a put on a full volume waits for space that a late report of pins holds back", async () => {
  const stage = await ObjectStage.start();
  const { own } = stage;
  await own.put("all", 16_384);
  const report = Promise.withResolvers<readonly ObjectPin[]>();
  own.report = report.promise;
  await stage.failOver();
  await own.delete("all");
  stage.world.clock.at(stage.world.clock.now() + 200, () => report.resolve([]));

  expect(await own.put("next", 64)).toMatchObject({ blocks: 64 });
});
