import { DatasetService, Services } from "../src/internal.ts";
import {
  Command,
  ConfirmReignRequest,
  DropSegmentsReply,
  DropSegmentsRequest,
  Refusal,
} from "@holdfast/volume/internal";
import { expect, test } from "vitest";
import { ServerRig, ServerWorld } from "./world/index.ts";

const A = 11n;

/** A server with one segment for each of these datasets. */
async function stage(datasets: readonly bigint[]): Promise<{
  rig: ServerRig;
  term: bigint;
  ask: (command: number, body: Uint8Array) => Promise<Uint8Array>;
}> {
  const rig = await ServerRig.start(await ServerWorld.format(), 1n);
  await rig.join(A);
  for (const dataset of datasets) await rig.record(A, [await rig.write(A, ["a", "z"], "v", dataset)]);
  const services: Services = new Services([
    new DatasetService({ ...rig.server, compactor: rig.compactor, hooks: () => services }),
  ]);
  return { rig, term: rig.server.leadership.term, ask: (command, body) => services.handle(A, command, body) };
}

test("more segments than one commit takes are freed, and those of the neighbours stay", async () => {
  const { rig, term, ask } = await stage([1n, 3n, ...Array.from({ length: 40 }, () => 2n)]);
  const missingBlocks = await rig.missingBlocks();

  await ask(Command.dropSegments, DropSegmentsRequest.encode({ term, dataset: 2n }));

  expect((await rig.levels())[0]).toBe(2);
  expect(await rig.missingBlocks()).toBe(missingBlocks);
});

test("segments that a compaction reads stay, and are counted", async () => {
  const { rig, term, ask } = await stage([2n, 2n, 2n, 2n, 2n]);
  rig.workers = [A];
  rig.compactor.lookForWork();
  await rig.world.clock.advance(1);

  const reply = await ask(Command.dropSegments, DropSegmentsRequest.encode({ term, dataset: 2n }));

  expect(DropSegmentsReply.decode(reply).busyCount).toBe(rig.jobs[0]?.job.upper.length);
});

test("the sweep of an earlier term is refused, and so is one of main (X4)", async () => {
  const { rig, term, ask } = await stage([1n, 2n]);
  const [earlier, refused] = [{ term: term - 1n }, { facts: { refusal: Refusal.otherReign } }];

  await expect(
    ask(Command.dropSegments, DropSegmentsRequest.encode({ ...earlier, dataset: 2n })),
  ).rejects.toMatchObject(refused);
  await expect(ask(Command.confirmReign, ConfirmReignRequest.encode(earlier))).rejects.toMatchObject(refused);
  await expect(ask(Command.dropSegments, DropSegmentsRequest.encode({ term, dataset: 1n }))).rejects.toThrow(
    "never destroyed",
  );
  expect((await rig.levels())[0]).toBe(2);
});
