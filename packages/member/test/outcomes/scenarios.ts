/* A process is stopped at each step of its writes until it is evicted. Each write must then count once, with its own result. */
import { sleep } from "@holdfast/environment";
import { planOf } from "@holdfast/item-store/internal";
import { portOf } from "@holdfast/datasets/internal";
import type { Dataset } from "../../src/index.ts";
import { textOf } from "../world/member-world.ts";
import { Stage } from "./stage.ts";

/** Where the writes go, and what else happens. */
export interface Story {
  readonly subject: "serves" | "follows";
  readonly range: "own" | "served";
  /** The server dies at the same step. */
  readonly killsServer?: boolean;
  /** The process goes on as soon as the replay of its journal begins. */
  readonly wakesEarly?: boolean;
}

/** What the steps of a story have shown. */
export interface Findings {
  readonly faults: readonly string[];
  /** How the calls under way have ended: by the receipt, or by a second attempt. */
  readonly ends: readonly ("found" | "repeated")[];
}

const KEYS = ["c1", "c2", "c3"];

/** Plays a story once for each step, up to the first fault. */
export async function stopAtEachStep(story: Story): Promise<Findings> {
  const ends = new Set<Findings["ends"][number]>();
  for (let step = 1; ; step += 1) {
    const found = await stopAt(step, story);
    for (const end of found?.ends ?? []) ends.add(end);
    if (found === undefined || found.faults.length > 0)
      return {
        faults: found?.faults.map((fault) => `step ${step}: ${fault}`) ?? [],
        ends: [...ends].toSorted(),
      };
  }
}

/** Undefined if the writes have fewer steps. */
async function stopAt(step: number, story: Story): Promise<Findings | undefined> {
  const stage = await Stage.open(story.subject);
  const { world, others } = stage;
  const first = await stage.subject();
  await world.finish(prepare(stage, story));
  const state = { stepCount: 0, isStopped: false, isDone: false, isReplayed: false };
  stage.onStep = () => {
    if (state.isDone || (state.stepCount += 1) !== step) return;
    state.isStopped = true;
    stage.stop();
    if (story.killsServer === true) others[0]?.host.kill();
  };
  stage.onReplay = () => void (state.isReplayed = true);
  const ends: Findings["ends"][number][] = [];
  const call = <R>(work: (items: Dataset) => Promise<R>): Promise<R> =>
    stage.write(async (items) => {
      const result = await work(items);
      if (items !== first.items) ends.push("repeated");
      else if (first.member.ending.aborted) ends.push("found");
      return result;
    });
  const results = Promise.all([
    call((items) => items.increment("c1")),
    call((items) => items.increment("c1", 10)),
    call((items) => items.compareAndSet("c2", "0", "1")),
    // It begins later, so it may be queued behind the others.
    sleep(world.clock, 1).then(() => call(addByTransaction)),
  ]).finally(() => (state.isDone = true));
  results.catch(() => {});

  await world.until(() => state.isStopped || state.isDone);
  if (!state.isStopped) return undefined;
  await world.until(
    () => (story.wakesEarly === true && state.isReplayed) || stage.isRemoved(first.member.rid),
  );
  await world.finish(stage.resume());
  const seen = await world.finish(results).then(String, String);

  const values = await world.finish(stage.write((items) => items.getMany(KEYS)));
  await world.finish(sleep(world.clock, 100));
  const leftOver = await world.finish(Promise.all([stage.keptReceipts(), stage.slotOwners()]));
  // A server that has stored no slot sweeps none (D8).
  const [receipts, slots] = [leftOver[0], story.subject === "serves" || story.killsServer ? [] : leftOver[1]];
  const faults = [
    seen === "1,11,true,1" ? [] : [`the calls gave ${seen}`],
    values.map(textOf).join() === "11,1,1" ? [] : [`the items are ${values.map(textOf).join()}`],
    [...receipts, ...slots].includes(first.member.rid) ? ["the volume keeps a receipt or a slot"] : [],
  ];
  return { faults: faults.flat(), ends };
}

async function prepare(stage: Stage, { range }: Story): Promise<void> {
  const subject = await stage.subject();
  const writers = range === "own" ? [subject] : [subject, ...stage.others];
  await Promise.all(
    writers.map(async ({ items }) => {
      for (const key of [...KEYS, ...KEYS]) await items.put(key, "0");
    }),
  );
  const { served } = await subject.member.status();
  if (served.length > 0 !== (range === "served")) throw new Error(`the range is not ${range}`);
}

function addByTransaction(items: Dataset): Promise<number> {
  return items.transaction(async (transaction) => {
    const sum = Number(textOf(await transaction.get("c3"))) + 1;
    transaction.put("c3", String(sum));
    return sum;
  });
}

/** A scan shows one page, its member is evicted, and another member replaces all items. Resolves with what the scan has shown in all. */
export async function scanThroughEviction(options: {
  readonly reverse?: boolean;
  readonly limit?: number;
}): Promise<readonly string[]> {
  const stage = await Stage.open("follows");
  const { world, others } = stage;
  const first = await stage.subject();
  const changes = (value: string, from: number, count: number): { key: string; value: string }[] =>
    Array.from({ length: count }, (_, index) => ({ key: `k${1000 + from + index}`, value }));
  // Half of the moment is in a segment, and half in the memory of the member.
  await world.finish(first.items.batch(changes("old", 0, 50)).then(() => first.member.store.flush()));
  await world.finish(first.items.batch(changes("old", 50, 50)));
  const plan = planOf(portOf(first.items).keys, { ...options, expectedItems: 10 }, "copied");
  const shown: string[] = [];
  const take = async (items: Dataset, pagesMax: number): Promise<void> => {
    const pages = portOf(items).pages(plan);
    for (let count = 0; count < pagesMax; count += 1) {
      const page = await pages.next();
      if (page.done === true) return;
      shown.push(...page.value.map(({ key, value }) => `${textOf(key)}=${textOf(value)}`));
    }
  };
  await world.finish(take(first.items, 1));

  stage.stop();
  await world.finish(Promise.all(others.slice(1).map(({ items }) => items.batch(changes("new", 0, 120)))));
  await world.finish(stage.resume());
  await world.until(() => first.member.ending.aborted);
  const next = await world.finish(stage.subject());
  await world.finish(take(next.items, Infinity));

  // The moment must not have entered the cache of the next member.
  return [...shown, `then ${textOf(await world.finish(next.items.get("k1040")))}`];
}
