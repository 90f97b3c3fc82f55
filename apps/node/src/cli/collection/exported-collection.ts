/*
 * Reads the records of a collection for an export, with the indexes and migrations of the same point in time.
 *
 * One scan reads the migrations and the records. It cannot include the index definitions, because all index entries lie
 * between. So the definitions are read before the scan, and compared after it has begun.
 */
import { DEFINITIONS, describeIndexes, describeMigrations, MIGRATIONS, RECORDS } from "@holdfast/collection";
import type { ChangedEntry, LostItems } from "@holdfast/item-store/internal";
import { UsageError } from "@holdfast/text";
import { outerItem } from "./record-items.ts";

/** Scans a range at one moment. */
export type Pages = (range: {
  readonly prefix?: Uint8Array;
  readonly after?: Uint8Array;
}) => AsyncIterable<readonly ChangedEntry[]>;

/** The indexes and the migrations, as JSON shows them. */
export type ExportedDescription = Readonly<Record<"indexes" | "migrations", object>>;

/** Some items of an export. */
export interface ExportedPage {
  readonly items: readonly ChangedEntry[];
  /** Present on each page of a collection. */
  readonly description?: ExportedDescription;
}

/**
 * A longer record keeps its stored form, which an export marks with a note of types. An import checks the length of that form, and the
 * longer JSON might exceed the limit of a volume.
 */
const JSON_BYTES_MAX = 16 * 1024;

/** The pages of a collection's export. There is at least one page, even for an empty collection. */
export async function* exportedCollection(pages: Pages): AsyncGenerator<ExportedPage, void, void> {
  for (;;) {
    const indexes = await indexesIn(pages);
    const migrations: { readonly key: string; readonly value: Uint8Array }[] = [];
    let [isChecked, isStale] = [false, false];
    let description: ExportedDescription | undefined;
    const describe = (): ExportedDescription =>
      (description ??= { indexes, migrations: describeMigrations(migrations) });
    const hasChanged = async (): Promise<boolean> =>
      JSON.stringify(await indexesIn(pages)) !== JSON.stringify(indexes);
    for await (const page of pages({ after: Buffer.from(MIGRATIONS) })) {
      for (const { key, value } of page)
        if (value !== undefined && isOf(MIGRATIONS, key))
          migrations.push({ key: Buffer.from(key).toString(), value: Buffer.from(value) });
      const records = page.filter(({ key }) => isOf(RECORDS, key));
      if (records.length === 0) continue;
      isStale = !isChecked && (await hasChanged());
      if (isStale) break;
      isChecked = true;
      yield { items: records.map((item) => outerItem(item, JSON_BYTES_MAX)), description: describe() };
    }
    if (isChecked || (!isStale && !(await hasChanged()))) return yield { items: [], description: describe() };
  }
}

/**
 * The pages of a range of records. Its scan cannot include the migrations, so they too are read before, and compared after it has begun.
 *
 * @param scan - The stored items of that range.
 */
export async function* exportedRange(
  pages: Pages,
  scan: AsyncIterable<readonly ChangedEntry[]>,
): AsyncGenerator<ExportedPage, void, void> {
  const description = await descriptionIn(pages);
  let isChecked = false;
  for await (const page of scan) {
    if (!isChecked && JSON.stringify(await descriptionIn(pages)) !== JSON.stringify(description))
      throw new UsageError(
        "an index or a migration has changed as the export began: repeat it, or export a snapshot with --at",
      );
    isChecked = true;
    yield { items: page.map((item) => outerItem(item, JSON_BYTES_MAX)), description };
  }
  yield { items: [], description };
}

/**
 * True if the items that were lost to damage may include a collection's index definitions or its records of migrations.
 */
export function mayHitDescription({ keys, unknownCount, isWholeRange, from }: LostItems): boolean {
  if (keys.some((key) => isOf(DEFINITIONS, key) || isOf(MIGRATIONS, key))) return true;
  return (unknownCount > 0 || isWholeRange === true) && (from === undefined || !isOf(RECORDS, from));
}

async function descriptionIn(pages: Pages): Promise<ExportedDescription> {
  const migrations = (await Array.fromAsync(pages({ prefix: Buffer.from(MIGRATIONS) })))
    .flat()
    .flatMap(({ key, value }) => (value === undefined ? [] : { key: Buffer.from(key).toString(), value }));
  return { indexes: await indexesIn(pages), migrations: describeMigrations(migrations) };
}

async function indexesIn(pages: Pages): Promise<object> {
  let definitions: Uint8Array | undefined;
  for await (const [item] of pages({ prefix: Buffer.from(DEFINITIONS) }))
    definitions ??= item?.value && Buffer.from(item.value);
  return describeIndexes(definitions);
}

function isOf(kind: string, key: Uint8Array): boolean {
  return key[0] === kind.charCodeAt(0);
}
