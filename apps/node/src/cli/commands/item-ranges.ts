/* `holdfast count`, and `del` of a range. The member does one stretch for each call, so the work ends with the command. */
import type { CommandAccess } from "../../access.ts";
import { countRange, deleteRange, type StretchCall } from "../../calls/item-calls.ts";
import { checkItem } from "../../check-item.ts";
import { pinnedSource } from "../find-moments.ts";
import type { Bounds } from "../item-flags.ts";
import { print, printWarning, standardError, textOf } from "../output.ts";
import { type ReachOptions, withAccess, withReadAccess } from "../reach.ts";
import type { ItemsTarget } from "./items.ts";

interface RangeCommand extends ItemsTarget {
  readonly isQuiet: boolean;
}

const PROGRESS_EVERY_MS = 5000;

/** Prints the number of items in a range. */
export function runCount(command: RangeCommand, bounds: Bounds, reach: ReachOptions): Promise<void> {
  const { url, dataset, isJson } = command;
  return withReadAccess(url, reach, async (access) => {
    const range = { ...command, ...bounds, dataset: await pinnedSource(access, dataset) };
    let count = 0;
    for await (const total of totals(access, countRange, range)) count = total;
    await print(isJson, { count, dataset }, [String(count)]);
  });
}

/** Deletes the items of a range, and prints their number. */
export function runDeleteRange(command: RangeCommand, bounds: Bounds, reach: ReachOptions): Promise<void> {
  const { url, dataset, isJson } = command;
  return withAccess(url, reach, async (access) => {
    let deleted = 0;
    try {
      for await (const total of totals(access, deleteRange, { ...command, ...bounds })) deleted = total;
    } catch (error) {
      if (deleted > 0)
        printWarning(isJson, `at least ${deleted} items are deleted; repeat the command for the rest`);
      throw error;
    }
    await print(isJson, { deleted, dataset }, [`deleted ${deleted} ${deleted === 1 ? "item" : "items"}`]);
  });
}

/** Makes the call for each stretch, and gives the number of items so far. */
async function* totals(
  access: CommandAccess,
  call: StretchCall,
  range: RangeCommand & Bounds,
): AsyncGenerator<number, void, void> {
  const { dataset, to, prefix, isJson, isQuiet } = range;
  let { from } = range;
  for (const bound of [from, to, prefix])
    if (bound !== undefined && bound.length > 0) checkItem(bound, undefined);
  let [items, toldMs] = [0, performance.now()];
  do {
    const { count, next } = await access.call(call, { dataset, from, to, prefix });
    [items, from] = [items + count, next];
    yield items;
    if (isQuiet || performance.now() < toldMs + PROGRESS_EVERY_MS) continue;
    toldMs = performance.now();
    standardError().write(textOf(isJson, { progress: { items } }, [`${items} items so far`]));
  } while (from !== undefined);
}
