/* `holdfast export`: a dataset as the JSON lines that `import` restores, or as a table. */
import { isDeepStrictEqual } from "node:util";
import { devicePath } from "@holdfast/block-device/internal";
import { visible, visibleJson } from "@holdfast/environment/internal";
import type { Dataset } from "@holdfast/datasets/internal";
import {
  type DatasetInfo,
  type Entry,
  isCollection,
  type LostItems,
  temporarySnapshotName,
} from "@holdfast/item-store/internal";
import { type JournalLoss, PRESENT } from "@holdfast/member/internal";
import { DESCRIPTION_FIELD, ENCODING_FIELD, ENCODINGS, MIGRATED_FIELD, PLACEHOLDER } from "@holdfast/records";
import { isMemberAddress, needsDisk } from "@holdfast/remote";
import { boundEncodingOf } from "@holdfast/values";
import { type AccessScan, hasEarlierFormat, modeOfCopy, writeWholeFile } from "@holdfast/volume-node";
import type { ExportedPage, Pages } from "../collection/exported-collection.ts";
import { PassedMigrations } from "../collection/passed-migrations.ts";
import { ExitCode } from "../exit-codes.ts";
import { nextIdOf } from "../import/next-id.ts";
import { pinnedSource } from "../options/find-moments.ts";
import type { IndexQuery } from "../options/item-flags.ts";
import { toExported } from "../options/record-format.ts";
import { hintAtOthers } from "../output/empty-dataset.ts";
import { journalDocument, journalLines, lostItemLines, lostItemsDocument } from "../output/loss-text.ts";
import { print, printWarning, writeOut } from "../output/output.ts";
import { infoOf, JSON_READER, readerFor } from "../output/structured-text.ts";
import type { TableForm } from "../output/table-export.ts";
import { type ReachOptions, withOwnVolume, withReadAccess } from "../reach/reach.ts";
import { isWithoutRoom, readsAloneText } from "../reach/read-alone.ts";
import { lostJournals, withSalvage } from "../reach/salvage.ts";
import type { ItemsTarget } from "./items.ts";
import { findCollection } from "../reach/with-items.ts";

/** How to export. */
export interface ExportOptions extends ReachOptions {
  readonly skipsDamage: boolean;
  /** Undefined for JSON lines. */
  readonly table: TableForm | undefined;
  /** Undefined for the whole dataset. */
  readonly range: AccessScan | undefined;
  /** The range of an index, which takes the place of `range` in a table. */
  readonly query: IndexQuery | undefined;
}

/** Resolves false once the reader has closed the output. */
type Write = (text: string) => Promise<boolean>;

/** Where an export goes, and in which form. */
interface Output {
  readonly write: Write;
  readonly table: TableForm | undefined;
  readonly isFile: boolean;
  readonly warn: (text: string) => void;
}

/** What an export reads. */
interface Source {
  readonly info: DatasetInfo | undefined;
  readonly pages: () => AsyncIterable<ExportedPage>;
  /** The same pages without reports of damage, for a pass that comes before. */
  readonly quietPages?: () => AsyncIterable<ExportedPage>;
  readonly readNextId: () => Promise<bigint>;
}

/** Writes a new file, or standard output for `-`. Returns the exit code. */
export async function runExport(target: ItemsTarget, path: string, options: ExportOptions): Promise<number> {
  const { url, dataset, isJson } = target;
  if (options.skipsDamage && isMemberAddress(url)) throw needsDisk("an export that skips damage");
  const journals = options.skipsDamage ? await lostJournals(url) : [];
  const skipped: LostItems[] = [];
  const { table } = options;
  const form = { table, isFile: path !== "-", warn: (text: string): void => printWarning(isJson, text) };
  const writeAll = (write: Write): Promise<number> =>
    options.skipsDamage
      ? writeSound(target, options, { ...form, write, journals, onDamage: (lost) => void skipped.push(lost) })
      : writeRange(target, options, { ...form, write });
  const skippedLines = (): readonly string[] => [
    ...journals.flatMap((loss) => journalLines("skipped", loss)),
    ...skipped.flatMap((lost) => lostItemLines("skipped", dataset, lost)),
  ];
  if (path === "-") {
    await writeAll((text) => writeOut(process.stdout.isTTY ? onTerminal(text, table) : text));
    for (const line of skippedLines()) printWarning(isJson, line);
  } else {
    const mode = modeOfCopy({ source: devicePath(url), target: path });
    // The export file appears only once it is complete, because a partial export would look like a complete one.
    const records = await writeWholeFile({ path, mode, replaces: false, source: devicePath(url) }, (write) =>
      writeAll((text) => write(text).then(() => true)),
    );
    const listed = options.skipsDamage && {
      skipped: skipped.map(lostItemsDocument),
      journals: journals.map(journalDocument),
    };
    await print(isJson, { records, dataset, path, ...listed }, [
      ...skippedLines(),
      `exported ${records} records of "${dataset}" to ${path}${skipped.length + journals.length === 0 ? "" : ", without what is listed above"}`,
    ]);
  }
  return skipped.length + journals.length === 0 ? ExitCode.ok : ExitCode.damaged;
}

async function writeRange(target: ItemsTarget, options: ExportOptions, output: Output): Promise<number> {
  const [{ url, dataset, isJson }, { range, query, table }] = [target, options];
  if (query !== undefined && table !== undefined) {
    const { withIndexPages } = await import("../collection/index-query.ts");
    const { writeTable } = await import("../output/table-export.ts");
    return await withIndexPages(url, query, (pages) =>
      writeTable({ header: pages(), rows: pages() }, { ...output, table, read: JSON_READER }),
    );
  }
  return await withReadAccess(url, options, async (access) => {
    const readNextId = (): Promise<bigint> => nextIdOf(access, dataset.replace(/@.*/, ""));
    const source = await pinnedSource(access, dataset);
    const info = (await findCollection(access, target)) ?? (await infoOf(access, dataset));
    const whole: Pages = ({ after, ...rest }) =>
      access.pages(source, { ...rest, ...(after && { from: after }) });
    async function* pages(): AsyncGenerator<ExportedPage, void, void> {
      if (range === undefined) yield* exportedPages(info, whole);
      else if (info === undefined || !isCollection(info))
        yield* exportedPages(info, () => access.pages(source, range));
      else {
        const { innerScan, outerItem } = await import("../collection/record-items.ts");
        const scan = access.pages(source, innerScan(range));
        if (table === undefined)
          yield* (await import("../collection/exported-collection.ts")).exportedRange(whole, scan);
        else for await (const page of scan) yield { items: page.map((item) => outerItem(item)) };
      }
    }
    const count = await writeItems({ info, pages, readNextId }, output);
    if (count === 0 && range === undefined) await hintAtOthers(access, dataset, isJson);
    return count;
  });
}

/**
 * The callbacks through which an export that skips damage writes its output and reports lost items. `journals` lists
 * the damaged journals; if there is one, the export cannot join the volume.
 */
interface SoundOutput extends Output {
  readonly journals: readonly JournalLoss[];
  readonly onDamage: (lost: LostItems) => void;
}

/**
 * Exports with damage skipped, which works only on a snapshot. Unless one is named, it takes a temporary snapshot that
 * ends with this member. If it cannot join the volume or has no space, it reads the device directly.
 */
async function writeSound(
  { url, dataset: source }: ItemsTarget,
  reach: ReachOptions,
  { journals, onDamage, ...output }: SoundOutput,
): Promise<number> {
  const [name, given] = source.split("@");
  const writeFrom = async (
    dataset: Pick<Dataset, "info" | "changePages">,
    to: string,
    signal: AbortSignal,
  ): Promise<number> => {
    const info = await dataset.info();
    const losses: LostItems[] = [];
    const note = (lost: LostItems): void => {
      // The export of a collection makes several scans, which may report the same damage twice.
      if (isDeepStrictEqual(losses[0], lost)) return;
      losses.push(lost);
      onDamage(lost);
    };
    const count = await writeItems(
      {
        info,
        pages: () =>
          exportedPages(info, (range) => dataset.changePages({ ...range, to, onDamage: note, signal })),
        quietPages: () =>
          exportedPages(info, (range) => dataset.changePages({ ...range, to, onDamage: () => {}, signal })),
        readNextId: async () => (await dataset.info()).nextId,
      },
      output,
    );
    if (
      isCollection(info) &&
      losses.some((await import("../collection/exported-collection.ts")).mayHitDescription)
    )
      printWarning(
        reach.isJson,
        "the export may lack indexes or migrations: a lost migration runs again on the imported records",
      );
    return count;
  };
  const alone = (): Promise<number> =>
    withSalvage(url, async ({ volume }, signal) =>
      writeFrom(await volume.dataset(name, { signal }), given ?? PRESENT, signal),
    );
  if (journals.length > 0 || (await hasEarlierFormat(url))) return await alone();
  const begun = { hasOutput: false };
  try {
    return await withOwnVolume(url, reach, async (volume, signal) => {
      const dataset = await volume.dataset(name, { signal });
      const to = given ?? temporarySnapshotName("export", volume.rid, 1);
      if (given === undefined) await dataset.snapshot(to, { ephemeral: true });
      begun.hasOutput = true;
      return await writeFrom(dataset, to, signal);
    });
  } catch (error) {
    if (begun.hasOutput || !isWithoutRoom(error)) throw error;
    printWarning(reach.isJson, readsAloneText(error));
    return await alone();
  }
}

/** Writes the items, and returns their number. */
async function writeItems(source: Source, { table, ...output }: Output): Promise<number> {
  const { info, pages, quietPages = pages } = source;
  if (table === undefined) return await writeLines(source, output.write);
  const { writeTable } = await import("../output/table-export.ts");
  return await writeTable(
    { header: itemsIn(quietPages), rows: itemsIn(pages) },
    { ...output, table, read: readerFor(info) },
  );
}

async function* itemsIn(pages: Source["pages"]): AsyncGenerator<readonly Entry[], void, void> {
  for await (const page of pages()) yield lastingItems(page);
}

/** An ephemeral item would outlive its member if it were imported. */
function lastingItems({ items }: ExportedPage): readonly Entry[] {
  return items.filter((entry): entry is Entry => entry.value !== undefined && entry.ephemeral !== true);
}

function onTerminal(text: string, table: Output["table"]): string {
  return table === undefined
    ? visibleJson(text)
    : text.replaceAll("\r\n", "\n").replaceAll(/[^\t\n]+/g, visible);
}

/** All items of a plain dataset, or the records of a collection. */
async function* exportedPages(
  info: DatasetInfo | undefined,
  pages: Pages,
): AsyncGenerator<ExportedPage, void, void> {
  if (info !== undefined && isCollection(info))
    yield* (await import("../collection/exported-collection.ts")).exportedCollection(pages);
  else for await (const items of pages({})) yield { items };
}

/**
 * Writes an export as JSON lines, and returns the number of items. The dataset's next id and encoding, and a collection's description,
 * are extra fields of the first line, because scripts take every line for an item.
 */
async function writeLines({ info, pages, readNextId }: Source, write: Write): Promise<number> {
  const read = readerFor(info);
  const recorded =
    info === undefined || isCollection(info) ? undefined : boundEncodingOf(info.name, info.user);
  const encoding = ENCODINGS.find((name) => name === recorded);
  let count = 0;
  let description: ExportedPage["description"];
  for await (const page of pages()) {
    ({ description } = page);
    // The dataset's id counter is read after the scan has begun, so it is greater than every id in the exported items.
    const facts = count === 0 && { ...factsOf(await readNextId(), description), [ENCODING_FIELD]: encoding };
    const positions = Object.entries(description?.migrations ?? {});
    const passed = positions.length === 0 ? undefined : new PassedMigrations(positions);
    const lines = lastingItems(page).map(
      (entry, index) =>
        `${JSON.stringify({ ...toExported(entry, read), expiresAtMs: entry.expiresAtMs, [MIGRATED_FIELD]: passed?.of(entry.key), ...(index === 0 && facts) })}\n`,
    );
    count += lines.length;
    if (!(await write(lines.join("")))) break;
  }
  if (count > 0) return count;
  const nextId = await readNextId();
  const isDescribed = Object.values(description ?? {}).some((part) => Object.keys(part).length > 0);
  if (isDescribed || nextId > 1n)
    await write(`${JSON.stringify({ ...PLACEHOLDER, ...factsOf(nextId, description) })}\n`);
  return count;
}

function factsOf(nextId: bigint, description: ExportedPage["description"]): object {
  return { nextId: nextId > 1n ? String(nextId) : undefined, [DESCRIPTION_FIELD]: description };
}
