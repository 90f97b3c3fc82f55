/* `holdfast export`: a dataset as the JSON lines that `import` reads. */
import { devicePath } from "@holdfast/block-device/internal";
import { visibleJson } from "@holdfast/environment/internal";
import {
  type ChangedEntry,
  type DatasetInfo,
  type Entry,
  isCollection,
  type LostItems,
  temporarySnapshotName,
} from "@holdfast/item-store/internal";
import { type JournalLoss, PRESENT } from "@holdfast/member/internal";
import { isMemberAddress, needsDisk } from "@holdfast/remote/internal";
import {
  type CommandAccess,
  hasEarlierFormat,
  modeOfCopy,
  writeWholeFile,
} from "@holdfast/volume-node/light";
import { ExitCode } from "../exit-codes.ts";
import { nextIdOf } from "../import/next-id.ts";
import { pinnedSource } from "../options/find-moments.ts";
import { toExported } from "../options/record-format.ts";
import { hintAtOthers } from "../output/empty-dataset.ts";
import { journalDocument, journalLines, lostItemLines, lostItemsDocument } from "../output/loss-text.ts";
import { print, printWarning, writeOut } from "../output/output.ts";
import { type ReachOptions, withOwnVolume, withReadAccess } from "../reach/reach.ts";
import { isWithoutRoom, readsAloneText } from "../reach/read-alone.ts";
import { lostJournals, withSalvage } from "../reach/salvage.ts";
import type { ItemsTarget } from "./items.ts";
import { findCollection } from "../reach/with-items.ts";

/** How to export. */
export interface ExportOptions extends ReachOptions {
  readonly skipsDamage: boolean;
}

/** Resolves false once the reader has closed the output. */
type Write = (text: string) => Promise<boolean>;

/** Writes a new file, or standard output for `-`. Returns the exit code. */
export async function runExport(target: ItemsTarget, path: string, options: ExportOptions): Promise<number> {
  const { url, dataset, isJson } = target;
  if (options.skipsDamage && isMemberAddress(url)) throw needsDisk("an export that skips damage");
  const journals = options.skipsDamage ? await lostJournals(url) : [];
  const skipped: LostItems[] = [];
  const writeAll = (write: Write): Promise<number> =>
    options.skipsDamage
      ? writeSound(target, options, { write, journals, onDamage: (lost) => void skipped.push(lost) })
      : withReadAccess(url, options, (access) => writeWhole(access, target, write));
  const skippedLines = (): readonly string[] => [
    ...journals.flatMap((loss) => journalLines("skipped", loss)),
    ...skipped.flatMap((lost) => lostItemLines("skipped", dataset, lost)),
  ];
  if (path === "-") {
    await writeAll((text) => writeOut(process.stdout.isTTY ? visibleJson(text) : text));
    for (const line of skippedLines()) printWarning(isJson, line);
  } else {
    const mode = modeOfCopy({ source: devicePath(url), target: path });
    // A partial export would look like a complete one.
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

async function writeWhole(access: CommandAccess, target: ItemsTarget, write: Write): Promise<number> {
  const { dataset, isJson } = target;
  const nextId = (): Promise<bigint> => nextIdOf(access, dataset.replace(/@.*/, ""));
  const source = await pinnedSource(access, dataset);
  const pages = exportedPages(await findCollection(access, target), (range) => access.pages(source, range));
  const count = await writePages(pages, write, nextId);
  if (count > 0) return count;
  await hintAtOthers(access, dataset, isJson);
  const lostId = await nextId();
  if (lostId > 1n)
    printWarning(
      isJson,
      `an export without records cannot say that allocateIds goes on at ${lostId}: "holdfast backup" keeps that`,
    );
  return 0;
}

/** The output of an export that skips damage, and the damaged journals that keep it from joining. */
interface SoundOutput {
  readonly write: Write;
  readonly journals: readonly JournalLoss[];
  readonly onDamage: (lost: LostItems) => void;
}

/** Only a snapshot can be read with damage skipped. A temporary one ends with this member. Without one, the device is read directly. */
async function writeSound(
  { url, dataset: source }: ItemsTarget,
  reach: ReachOptions,
  { write, journals, onDamage }: SoundOutput,
): Promise<number> {
  const [name, given] = source.split("@");
  const alone = (): Promise<number> =>
    withSalvage(url, async ({ volume }, signal) => {
      const dataset = await volume.dataset(name, signal);
      return await writePages(
        exportedPages(await dataset.info(), (range) =>
          dataset.changePages({ ...range, to: given ?? PRESENT, onDamage, signal }),
        ),
        write,
        async () => (await dataset.info()).nextId,
      );
    });
  if (journals.length > 0 || (await hasEarlierFormat(url))) return await alone();
  const begun = { hasOutput: false };
  try {
    return await withOwnVolume(url, reach, async (volume, signal) => {
      const dataset = await volume.dataset(name, signal);
      const to = given ?? temporarySnapshotName("export", volume.rid, 1);
      if (given === undefined) await dataset.snapshot(to, { ephemeral: true });
      begun.hasOutput = true;
      return await writePages(
        exportedPages(await dataset.info(), (range) =>
          dataset.changePages({ ...range, to, onDamage, signal }),
        ),
        write,
        async () => (await dataset.info()).nextId,
      );
    });
  } catch (error) {
    if (begun.hasOutput || !isWithoutRoom(error)) throw error;
    printWarning(reach.isJson, readsAloneText(error));
    return await alone();
  }
}

/** All items of a plain dataset, or the records of a collection. */
async function* exportedPages(
  info: DatasetInfo | undefined,
  pages: (range: { readonly prefix?: Uint8Array }) => AsyncIterable<readonly ChangedEntry[]>,
): AsyncGenerator<readonly ChangedEntry[], void, void> {
  if (info === undefined || !isCollection(info)) yield* pages({});
  else yield* (await import("../collection/record-items.ts")).exportedRecords(pages);
}

/** Returns the number of lines. The next id is a field of the first record, because scripts take every line for an item. */
async function writePages(
  pages: AsyncIterable<readonly ChangedEntry[]>,
  write: Write,
  readNextId: () => Promise<bigint>,
): Promise<number> {
  let count = 0;
  for await (const page of pages) {
    // It is read after the scan has begun, so it is greater than every id in the items.
    const nextId = count === 0 ? await readNextId() : 1n;
    const ids = nextId > 1n ? { nextId: String(nextId) } : undefined;
    const lines = page
      // An ephemeral item would outlive its member if it were imported.
      .filter((entry): entry is Entry => entry.value !== undefined && entry.ephemeral !== true)
      .map(
        (entry, index) =>
          `${JSON.stringify({ ...toExported(entry), expiresAtMs: entry.expiresAtMs, ...(index === 0 && ids) })}\n`,
      );
    count += lines.length;
    if (!(await write(lines.join("")))) break;
  }
  return count;
}
