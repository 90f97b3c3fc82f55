/* When a server calls its volume full. A health check that fails may restart a program, so it must not fail while writes succeed. */
import { MIB } from "@holdfast/environment/internal";
import { Command, EMPTY_BODY, TakeExtentRequest } from "@holdfast/volume/internal";
import { expect, test } from "vitest";
import { ServerRig, ServerWorld } from "./world/index.ts";

const A = 11n;
const LACKS_ROOM = true;
const NO_SPACE = { code: "ERR_HOLDFAST_NO_SPACE" };

async function joined(): Promise<ServerRig> {
  const rig = await ServerRig.start(await ServerWorld.format(64 * MIB), 1n);
  await rig.join(A);
  return rig;
}

test("a volume is not called full between two merges, while a writer gets its blocks", async () => {
  const rig = await joined();
  const verdicts: boolean[] = [];

  for (const pauseMs of [0, 4000, 4000, 6000]) {
    await rig.take(A, 64);
    await rig.world.clock.advance(pauseMs);
    verdicts.push(rig.compactor.isFull(LACKS_ROOM));
  }

  expect(verdicts).toEqual([false, false, false, true]);
});

test("a volume is not called full after a round that freed nothing, if the writer got blocks all the same", async () => {
  const rig = await joined();
  expect(await rig.compactor.reclaim(false)).toBe(false);

  await rig.take(A, 64);

  expect(rig.compactor.isFull(LACKS_ROOM)).toBe(false);
});

test("a volume is full as soon as a writer is refused, however recent its last blocks are", async () => {
  const rig = await joined();
  const fill = async (): Promise<never> => {
    for (;;) await rig.take(A, 100_000);
  };

  await expect(fill()).rejects.toMatchObject(NO_SPACE);

  expect(rig.compactor.isFull(LACKS_ROOM)).toBe(true);
});

test("a volume is full as soon as a journal cannot grow", async () => {
  const rig = await joined();
  const wish = { blocks: 256, leastBlocks: 256, isOptional: false, isWhole: true };
  const fill = async (): Promise<never> => {
    for (;;) await rig.space.take(A, TakeExtentRequest.encode({ ...rig.nextOperation(), ...wish }));
  };
  await rig.take(A, 64);

  await expect(fill()).rejects.toMatchObject(NO_SPACE);

  expect(rig.compactor.isFull(LACKS_ROOM)).toBe(true);
});

test("a volume is full as soon as a write gives up its wait for a slow member", async () => {
  const rig = await joined();
  const asked = Promise.withResolvers<void>();
  rig.workers = [A];
  rig.onRound = () => {
    asked.resolve();
    return Promise.withResolvers<void>().promise;
  };
  const fill = async (): Promise<never> => {
    for (;;) await rig.take(A, 100_000);
  };
  const filling = fill().catch((error: unknown) => error);
  await asked.promise;
  await rig.world.clock.advance(2500);
  expect(rig.compactor.isFull(LACKS_ROOM)).toBe(false);

  await expect(rig.space.commands.get(Command.checkShortage)?.(A, EMPTY_BODY)).rejects.toMatchObject(
    NO_SPACE,
  );

  expect(rig.compactor.isFull(LACKS_ROOM)).toBe(true);
  await rig.world.clock.advance(1000);
  expect(await filling).toMatchObject(NO_SPACE);
});

test("a new server calls a volume without room full at once", async () => {
  expect((await joined()).compactor.isFull(LACKS_ROOM)).toBe(true);
});
