/* `holdfast count`, and `del` of a range. The member does one step for each request, so the work ends with the command. */
import { boundsOf, checkItem, deleteItems, firstRange } from "@holdfast/remote";
import { nameOfKey } from "@holdfast/text";
import { type CommandAccess, writtenDataset } from "@holdfast/volume-node";
import { pinnedSource } from "../options/find-moments.ts";
import type { Bounds } from "../options/item-flags.ts";
import { print, printWarning, toJson } from "../output/output.ts";
import { Progress } from "../output/progress.ts";
import { countPresent, firstItems } from "../reach/present-items.ts";
import type { ReachOptions } from "../reach/reach.ts";
import { withItems } from "../reach/with-items.ts";
import type { ItemsTarget } from "./items.ts";

interface RangeCommand extends ItemsTarget {
  readonly isQuiet: boolean;
}

/** Prints the number of items in a range. */
export function runCount(command: RangeCommand, bounds: Bounds, reach: ReachOptions): Promise<void> {
  const { dataset, isJson } = command;
  return withItems(command, { ...reach, use: "reading" }, async (access) => {
    checkBounds(bounds);
    const source = await pinnedSource(access, dataset);
    const count = await access.count(source, bounds, progressOf(command));
    await print(isJson, { count, dataset }, [String(count)]);
  });
}

/** Deletes the items of a range, and prints their number. */
export function runDeleteRange(command: RangeCommand, bounds: Bounds, reach: ReachOptions): Promise<void> {
  const { dataset, isJson } = command;
  return withItems(command, { ...reach, use: "changing" }, async (access) => {
    let deleted = 0;
    try {
      for await (const total of deletions(access, { ...command, ...bounds })) deleted = total;
    } catch (error) {
      if (deleted > 0)
        printWarning(isJson, `at least ${deleted} items are deleted; repeat the command for the rest`);
      throw error;
    }
    await print(isJson, { deleted, dataset }, [`deleted ${deleted} ${deleted === 1 ? "item" : "items"}`]);
  });
}

/** Prints what `del` would delete: these keys, or without keys the range. */
export function rehearseDelete(
  command: RangeCommand,
  { keys, ...bounds }: Bounds & { readonly keys: readonly Buffer[] },
  reach: ReachOptions,
): Promise<void> {
  const { name: dataset } = writtenDataset(command.dataset);
  checkBounds(bounds);
  const distinct = [...new Map(keys.map((key) => [key.toString("latin1"), key])).values()];
  return withItems(command, { ...reach, use: "reading" }, async (access) => {
    const isRange = keys.length === 0;
    const deleted = await (isRange
      ? access.count(dataset, bounds, progressOf(command))
      : countPresent(access, dataset, distinct));
    const parts = [`would delete ${deleted} ${deleted === 1 ? "item" : "items"}`];
    for (const isReverse of isRange ? [false, true] : [])
      for (const { key } of (await firstItems(access, dataset, {
        ...bounds,
        reverse: isReverse,
        limit: 1,
      })) ?? [])
        parts.push(`${isReverse ? "to" : "from"} ${nameOfKey(Buffer.from(key))}`);
    await print(command.isJson, { deleted, dataset, isDryRun: true }, [parts.join(" ")]);
  });
}

/** Deletes the range in steps, and reports the number of items deleted so far. */
async function* deletions(
  access: CommandAccess,
  given: RangeCommand & Bounds,
): AsyncGenerator<number, void, void> {
  checkBounds(given);
  const { from, to, prefix } = given;
  const dataset = writtenDataset(given.dataset);
  const tell = progressOf(given);
  let items = 0;
  let range = firstRange(boundsOf({ from, to, prefix }));
  do {
    const { count, after } = await access.call(deleteItems, { dataset, range });
    [items, range] = [items + count, { ...range, after }];
    yield items;
    tell(items);
  } while (range.after !== undefined);
}

function checkBounds({ from, to, prefix }: Bounds): void {
  for (const bound of [from, to, prefix])
    if (bound !== undefined && bound.length > 0) checkItem(bound, undefined);
}

function progressOf({ isJson, isQuiet }: RangeCommand): (items: number) => void {
  const progress = new Progress({ mayRedraw: false });
  return (items) => {
    if (!isQuiet) progress.show(isJson ? toJson({ progress: { items } }) : `${items} items so far`);
  };
}
