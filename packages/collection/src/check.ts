/*
 * Compares the indexes with the records, in both directions. Each small step reads a consistent state of its own, so
 * writers are not blocked.
 */
import type { SignalOptions } from "@holdfast/environment";
import { arrayMisfitOf } from "./array-paths.ts";
import { countIfBalanced } from "./balance.ts";
import { shownNameOf } from "./declared.ts";
import { type Index, readIndexes } from "./definitions.ts";
import { entriesOf, hasEntry } from "./entries.ts";
import { includedIn, includedOf, ownerOf } from "./included.ts";
import { decodeRecord, ENTRIES, GARBAGE, recordKeyOf, RECORDS } from "./layout.ts";
import type { CollectionStore, Item, Reads } from "./ports.ts";
import type { CollectionCheck, IndexProblem } from "./types.ts";
import { readRecords } from "./upkeep.ts";

const STEP_COUNT = 100;
const PROBLEMS_MAX = 100;

interface View {
  readonly items: Reads;
  readonly indexes: readonly Index[];
}

type Examiner = (view: View, item: Item) => Promise<readonly IndexProblem[]>;

export async function checkIndexes(
  store: Omit<CollectionStore, "transact">,
  options: SignalOptions,
): Promise<CollectionCheck> {
  const counts = await countIfBalanced(store, options);
  if (counts !== undefined) return { ...counts, problemsCount: 0, problems: [] };
  const problems: IndexProblem[] = [];
  let problemsCount = 0;
  const examineAll = async (prefix: string, examine: Examiner): Promise<number> => {
    for (let [count, position] = [0, prefix]; ;) {
      const after = position;
      const step = await store.read(async (items) => {
        const view = { items, indexes: await readIndexes(items) };
        const page = await items.page({ prefix, after, limit: STEP_COUNT });
        const examined = page.map(async (item) => {
          const found = await examine(view, item);
          // Problems found for an item that has expired by now are dropped: a record and its index entries may have
          // expired between the two reads that compared them.
          return { key: item.key, found: (item.expiresAtMs ?? Infinity) > store.wallMs() ? found : [] };
        });
        return await Promise.all(examined);
      }, options);
      for (const { key, found } of step) {
        [count, position] = [count + 1, key];
        problemsCount += found.length;
        problems.push(...found.slice(0, PROBLEMS_MAX - problems.length));
      }
      if (step.length < STEP_COUNT) return count;
    }
  };
  const recordsCount = await examineAll(RECORDS, examineRecord);
  const entriesCount = await examineAll(ENTRIES, examineEntry);
  return { recordsCount, entriesCount, problemsCount, problems };
}

async function examineRecord({ items, indexes }: View, item: Item): ReturnType<Examiner> {
  const key = recordKeyOf(item.key);
  const record = { key, value: decodeRecord(key, item.value) };
  const problems: IndexProblem[] = [];
  for (const index of indexes) {
    const entries =
      index.build === undefined ? (arrayMisfitOf(index, record.value) ?? entriesOf(index, record)) : [];
    if (!Array.isArray(entries)) problems.push({ index: shownNameOf(index), key, kind: "invalid" });
    else if ((await items.getMany(entries)).some((value) => (value && ownerOf(value)) !== key))
      problems.push({ index: shownNameOf(index), key, kind: "missing" });
  }
  return problems;
}

async function examineEntry({ items, indexes }: View, item: Item): ReturnType<Examiner> {
  const key = ownerOf(item.value);
  const index = indexes.find(({ id }) => item.key.startsWith(ENTRIES + id));
  // The entry belongs to no index. That is normal while the entries of a dropped index await deletion. Otherwise a
  // definition was lost.
  if (index === undefined)
    return (await items.get(GARBAGE)) === undefined ? [{ index: "", key, kind: "stray" }] : [];
  const [record] = await readRecords(items, [{ key }]);
  const isRight =
    record !== undefined &&
    hasEntry(index, record, item.key) &&
    record.expiresAtMs === item.expiresAtMs &&
    includedOf(index, record.value) === includedIn(item.value);
  return isRight ? [] : [{ index: shownNameOf(index), key, kind: "stray" }];
}
