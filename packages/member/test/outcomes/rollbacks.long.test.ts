/* A process is stopped at each step of a rollback until it is evicted. Another process writes meanwhile. */
import { sleep } from "@holdfast/environment";
import { expect, test } from "vitest";
import { textOf } from "../world/member-world.ts";
import { Stage } from "./stage.ts";

/** What the other process has seen before its write, and what the item is in the end. Undefined if the rollback has fewer steps. */
async function stopAt(step: number): Promise<string | undefined> {
  const stage = await Stage.open("follows");
  const { world } = stage;
  const { member, items } = await stage.subject();
  const other = stage.others[1]?.items ?? items;
  await world.finish(items.put("a", "old"));
  await world.finish(items.snapshot("s"));
  await world.finish(items.put("a", "new"));
  const state = { stepCount: 0, isStopped: false, isDone: false };
  stage.onStep = () => {
    if (state.isDone || (state.stepCount += 1) !== step) return;
    state.isStopped = true;
    stage.stop();
  };
  const done = stage.write((dataset) => dataset.rollback("s")).finally(() => (state.isDone = true));
  await world.until(() => state.isStopped || state.isDone);
  if (!state.isStopped) return await done.then(() => undefined);
  await stage.removal(member.rid);
  await world.finish(sleep(world.clock, 500));
  const seen = textOf(await world.finish(other.get("a")));
  await world.finish(other.put("a", "later"));
  await world.finish(stage.resume());
  await world.finish(done);
  return `${seen}, then ${textOf(await world.finish(other.get("a")))}`;
}

test("a rollback that meets an eviction does not undo a write that has followed it (W20)", async () => {
  const stories = new Set<string>();

  for (let step = 1, story = await stopAt(step); story !== undefined; story = await stopAt((step += 3)))
    stories.add(story);

  expect([...stories]).toEqual(["new, then old", "old, then later"]);
});
