/* A process is stopped at each step of an append from a stream until it is evicted. Another process appends meanwhile. */
import { KIB, sleep, UNKNOWN_PROCESS } from "@holdfast/environment/internal";
import type { ObjectInfo } from "@holdfast/object-store";
import { EvictedError } from "@holdfast/volume";
import { UploadTrail } from "../../src/internal.ts";
import { Stage } from "./stage.ts";

const objectLimits = { extentBytesMax: 64 * KIB, writeBytes: 64 * KIB };
const BYTES = Uint8Array.from({ length: 200 * KIB }, (_, index) => index % 251);

/** The faults of the first step that has any, and the offsets at which the source was read again. */
export async function stopUploadAtEachStep(
  subject: "serves" | "follows",
): Promise<{ readonly faults: readonly string[]; readonly offsets: readonly number[] }> {
  const offsets = new Set<number>();
  for (let step = 1; ; step += 1) {
    const faults = await stopAt(await openStage(subject), step, offsets);
    if (faults === undefined || faults.length > 0)
      return { faults: faults ?? [], offsets: [...offsets].toSorted((a, b) => a - b) };
  }
}

/** The blocks of objects when a writer is evicted, and `laterMs` after its process has exited, if a server can see that. */
export async function blocksOfLostWriter(isSeen: boolean, laterMs: number): Promise<readonly bigint[]> {
  let hasExited = false;
  const stage = await openStage("follows", () => hasExited);
  const { world } = stage;
  const { member } = await stage.subject();
  const blocksLater = async (ms: number): Promise<bigint> => {
    await world.clock.advance(ms);
    return (await world.finish(otherOf(stage).status())).objectBlocks;
  };
  const trail = new UploadTrail(stage.receipts, () => stage.stop());
  const store = await world.finish(member.objects("s"));
  void Promise.allSettled([
    store.put(
      "a",
      trail.attempt(async () => BYTES),
    ),
  ]);
  await stage.removal(member.rid);
  const before = await blocksLater(2000);
  hasExited = isSeen;
  return [before, await blocksLater(laterMs)];
}

async function openStage(subject: "serves" | "follows", hasExited = (): boolean => false): Promise<Stage> {
  const processes = { own: UNKNOWN_PROCESS, isGone: async () => false, hasExited: async () => hasExited() };
  return await Stage.open(subject, { objectLimits, processes });
}

function otherOf({ others: [, other] }: Stage): Stage["others"][number]["member"] {
  if (other === undefined) throw new Error("the stage has two other members");
  return other.member;
}

/** Undefined if the append has fewer steps. */
async function stopAt(stage: Stage, step: number, offsets: Set<number>): Promise<string[] | undefined> {
  const { world } = stage;
  const { member } = await stage.subject();
  const store = await world.finish(otherOf(stage).objects("s"));
  const state = { stepCount: 0, isStopped: false, isDone: false };
  stage.onStep = () => {
    if (state.isDone || (state.stepCount += 1) !== step) return;
    state.isStopped = true;
    stage.stop();
  };
  const appended = append(stage, offsets).then(
    ({ size }) => size,
    (error: unknown) => String(error),
  );
  void appended.then(() => (state.isDone = true));
  await world.until(() => state.isStopped || state.isDone);
  if (!state.isStopped) return undefined;
  await stage.removal(member.rid);
  const isFirst = (await world.finish(store.append("log", "x"))).size > 1;
  await world.finish(stage.resume());

  const size = await world.finish(appended);
  const found = await world.finish(store.read("log"));
  const faults = size === BYTES.length + (isFirst ? 0 : 1) ? [] : [`the call gave ${size}`];
  const own = isFirst ? found.subarray(0, -1) : found.subarray(1);
  if (own.length !== BYTES.length || own.some((byte, index) => byte !== BYTES[index]))
    faults.push("the object has other bytes");
  await world.finish(store.delete("log"));
  await world.finish(sleep(world.clock, 500));
  if ((await world.finish(otherOf(stage).status())).objectBlocks > 0n) faults.push("a draft has stayed");
  return faults.map((fault) => `step ${step}: ${fault}`);
}

async function append(stage: Stage, offsets: Set<number>): Promise<ObjectInfo> {
  let keptFrom = 0;
  const trail = new UploadTrail(stage.receipts, (offset) => void (keptFrom = offset));
  const from = async (offset: number): Promise<Uint8Array> => {
    if (offset < keptFrom) throw new Error(`byte ${offset} is not kept`);
    offsets.add(offset);
    return BYTES.subarray(offset);
  };
  try {
    for (;;) {
      const { member } = await stage.subject();
      try {
        return await (await member.objects("s")).append("log", trail.attempt(from));
      } catch (error) {
        if (!(error instanceof EvictedError)) throw error;
        await sleep(stage.world.clock, 10);
      }
    }
  } finally {
    trail.end();
  }
}
