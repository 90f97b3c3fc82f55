/* `holdfast reindex`: rebuilds, adds or drops the indexes of collections, while other processes may go on writing. */
import {
  addIndexes,
  type CollectionProgress,
  declaredOf,
  dropIndexes,
  infosOf,
  readIndexes,
  rebuildIndexes,
  RecordError,
  RecordReader,
} from "@holdfast/collection";
import { hasCode, messageOf } from "@holdfast/environment/internal";
import { type DatasetInfo, isCollection } from "@holdfast/item-store/internal";
import { counted } from "@holdfast/monitoring";
import { describeDatasets } from "@holdfast/remote";
import { NotFoundError, UsageError } from "@holdfast/text";
import { type CommandAccess, writtenDataset } from "@holdfast/volume-node";
import { checkIncluded } from "../input/stored-format.ts";
import { print, printWarning, toJson } from "../output/output.ts";
import { Progress } from "../output/progress.ts";
import { type ReachOptions, withAccess } from "../reach/reach.ts";
import { collectionNamed } from "../reach/with-items.ts";
import { type CommandStore, commandStore } from "./command-store.ts";

/** What to index. */
export interface ReindexCommand extends ReachOptions {
  readonly url: string;
  /** The name of the collection to reindex. Undefined for all collections. */
  readonly collection: string | undefined;
  /** NAME=FIELD,… or NAME={…} of the one index to add. Without it or `drop`, the existing ones are rebuilt. */
  readonly add: string | undefined;
  /** The name of the one index to remove. */
  readonly drop: string | undefined;
  readonly isUnique: boolean;
  readonly isQuiet: boolean;
}

interface Built {
  readonly name: string;
  readonly indexes: readonly string[];
}

/** A collection that cannot be rebuilt fails the command, but only after the others are done. */
export function runReindex(command: ReindexCommand): Promise<void> {
  const { url, collection, drop, isJson, isFolder = false } = command;
  const added = addedBy(command);
  // In a folder the command joins the volume itself, because a member that `holdfast run` has started would not grow the
  // volume.
  return withAccess(url, { ...command, worksAlone: isFolder }, async (access) => {
    const infos =
      collection === undefined
        ? (await access.call(describeDatasets, { name: undefined, recursive: true })).infos.filter(
            isCollection,
          )
        : [await collectionNamed(access, writtenDataset(collection).name)];
    if (drop !== undefined && infos[0] !== undefined)
      return await remove(commandStore(access, infos[0]), drop, isJson);
    await checkIncluded(access, added ?? []);
    const collections: Built[] = [];
    const failures: Error[] = [];
    for (const info of infos)
      try {
        collections.push(await build(access, info, { ...command, added }));
      } catch (error) {
        if (
          !(error instanceof Error) ||
          !hasCode(
            error,
            "ERR_HOLDFAST_NOT_UNIQUE",
            "ERR_HOLDFAST_NOT_INDEXABLE",
            "ERR_HOLDFAST_DATASET_READ_ONLY",
          )
        )
          throw error;
        failures.push(error);
      }
    const [failure, ...others] = failures;
    if (failure === undefined || collections.length > 0)
      await print(
        isJson,
        { collections },
        infos.length === 0 ? [`${url} has no collections`] : collections.map(lineOf),
      );
    const problems = failures.flatMap((error) =>
      error instanceof RecordError ? (error.problems?.slice(1) ?? []) : [],
    );
    for (const { message } of [...others, ...problems]) printWarning(isJson, message);
    if (failure !== undefined) throw failure;
  });
}

async function build(
  access: CommandAccess,
  info: DatasetInfo,
  { added, isJson, isQuiet }: ReindexCommand & { readonly added: ReturnType<typeof addedBy> },
): Promise<Built> {
  const [store, progress] = [commandStore(access, info), new Progress({ mayRedraw: !isJson })];
  const onProgress = ({ task, doneCount: records }: CollectionProgress): void => {
    if (isQuiet || task === "rehearsal") return;
    progress.show(
      isJson
        ? toJson({ progress: { collection: info.name, records } })
        : `${info.name}: ${counted(records, "record")} so far`,
    );
  };
  const building =
    added === undefined ? rebuildIndexes(store, { onProgress }) : addIndexes(store, added, { onProgress });
  await building.finally(() => progress.end());
  for (const { name } of added ?? []) await warnIfEmpty(store, name, isJson);
  return { name: info.name, indexes: added?.map(({ name }) => name) ?? (await indexNamesOf(store)) };
}

async function indexNamesOf(store: CommandStore): Promise<string[]> {
  return infosOf(await store.read(readIndexes)).map(({ name }) => name);
}

/** Warns if an index has no entries although its collection has records, which is what a misspelt field name causes. */
async function warnIfEmpty(store: CommandStore, index: string, isJson: boolean): Promise<void> {
  const records = new RecordReader(store, []);
  if ((await records.by(index).count({ limit: 1 })) > 0 || (await records.count({ limit: 1 })) === 0) return;
  printWarning(
    isJson,
    `the index "${index}" is empty, because no record of "${store.name}" has its fields and meets its conditions: if it has a mistake, remove it with --drop ${index}`,
  );
}

async function remove(store: CommandStore, index: string, isJson: boolean): Promise<void> {
  const isKnown = (await indexNamesOf(store)).includes(index);
  if (!isKnown || !(await dropIndexes(store, ({ name }) => name === index, {})))
    throw new NotFoundError(`"${store.name}" has no index "${index}"`);
  const indexes = await indexNamesOf(store);
  await print(isJson, { collections: [{ name: store.name, indexes }], dropped: index }, [
    `removed the index "${index}" of "${store.name}"; a program that declares it builds it again`,
  ]);
}

function addedBy({
  add,
  drop,
  isUnique,
  collection,
}: ReindexCommand): ReturnType<typeof declaredOf> | undefined {
  if (add === undefined && isUnique) throw new UsageError("--unique needs --add");
  if (add !== undefined && drop !== undefined)
    throw new UsageError("--add and --drop cannot be used together");
  if ((add ?? drop) !== undefined && collection === undefined)
    throw new UsageError(`${add === undefined ? "--drop" : "--add"} needs the name of a collection`);
  if (add === undefined) return undefined;
  const [name = "", text = name] = add.split(/=(.*)/s);
  if (!/^\s*\{/.test(text))
    return declaredOf({ [name]: { fields: text.split(",").map((field) => field.trim()), unique: isUnique } });
  try {
    return declaredOf({ [name]: { ...JSON.parse(text), ...(isUnique && { unique: true }) } });
  } catch (cause) {
    throw new UsageError(
      `--add needs a declaration in JSON, such as '${name}={"fields":[{"path":"tags","each":true}]}': ${messageOf(cause)}`,
      { cause },
    );
  }
}

function lineOf({ name, indexes }: Built): string {
  return indexes.length === 0
    ? `"${name}" has no indexes: db.collection() builds those that it declares`
    : `indexed "${name}" by ${indexes.join(", ")}`;
}
