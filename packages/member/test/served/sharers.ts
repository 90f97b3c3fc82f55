/* Transactions of one member that end together. */
import { textOf } from "../world/member-world.ts";
import type { Contender } from "./crowd.ts";
import { followed } from "./followers.ts";

/** Writes to `target` one more than `source` holds. */
function addOne({ items }: Contender, source: string, target: string): Promise<void> {
  return items.transaction(async (transaction) => {
    transaction.put(target, String(Number(textOf(await transaction.get(source)) ?? 0) + 1));
  });
}

/** What two keys hold after two transactions, each of which reads the key that the other one writes. */
export async function crossKeys(): Promise<readonly number[]> {
  const { crowd, one, other } = await followed();
  await crowd.finish(Promise.all([addOne(one, "c1", "c2"), addOne(one, "c2", "c1")]));
  const values = [await crowd.read(other, "c1"), await crowd.read(other, "c2")];
  return values.map(Number).toSorted((a, b) => a - b);
}
