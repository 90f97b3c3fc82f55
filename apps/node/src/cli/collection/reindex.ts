/* `holdfast reindex`: makes indexes from the records, beside writers. */
import type { CollectionProgress } from "@holdfast/collection";
import { declaredOf, declareIndexes, readIndexes, rebuildIndexes } from "@holdfast/collection/internal";
import { hasCode } from "@holdfast/environment/internal";
import { type DatasetInfo, isCollection } from "@holdfast/item-store/internal";
import { describeDatasets } from "@holdfast/remote/internal";
import { UsageError } from "@holdfast/text";
import { type CommandAccess, counted, writtenDataset } from "@holdfast/volume-node/light";
import { print, printWarning, toJson } from "../output/output.ts";
import { Progress } from "../output/progress.ts";
import { type ReachOptions, withAccess } from "../reach/reach.ts";
import { collectionNamed } from "../reach/with-items.ts";
import { commandStore } from "./command-store.ts";
import { withPrintedWarnings } from "./printed-warnings.ts";

/** What to index. */
export interface ReindexCommand extends ReachOptions {
  readonly url: string;
  /** All collections by default. */
  readonly collection: string | undefined;
  /** NAME=FIELD,… of the one index to add. Without it, the existing ones are rebuilt. */
  readonly add: string | undefined;
  readonly isUnique: boolean;
  readonly isQuiet: boolean;
}

interface Built {
  readonly name: string;
  readonly indexes: readonly string[];
}

/** A collection that cannot be rebuilt fails the command, but only after the others are done. */
export function runReindex(command: ReindexCommand): Promise<void> {
  const { url, collection, isJson, isFolder = false } = command;
  const added = addedBy(command);
  // A member that `holdfast run` has started would not grow the volume.
  return withAccess(url, { ...command, worksAlone: isFolder }, async (access) => {
    const infos =
      collection === undefined
        ? (await access.call(describeDatasets, { name: undefined, recursive: true })).infos.filter(
            isCollection,
          )
        : [await collectionNamed(access, writtenDataset(collection).name)];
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
    for (const { message } of others) printWarning(isJson, message);
    if (failure !== undefined) throw failure;
  });
}

async function build(
  access: CommandAccess,
  info: DatasetInfo,
  { added, isJson, isQuiet }: ReindexCommand & { readonly added: ReturnType<typeof addedBy> },
): Promise<Built> {
  const [store, progress] = [
    withPrintedWarnings(commandStore(access, info), isJson),
    new Progress({ mayRedraw: !isJson }),
  ];
  const onProgress = ({ doneCount: records }: CollectionProgress): void => {
    if (isQuiet) return;
    progress.show(
      isJson
        ? toJson({ progress: { collection: info.name, records } })
        : `${info.name}: ${counted(records, "record")} so far`,
    );
  };
  const building =
    added === undefined
      ? rebuildIndexes(store, { onProgress })
      : declareIndexes(store, added, { onProgress });
  await building.finally(() => progress.end());
  return { name: info.name, indexes: (added ?? (await store.read(readIndexes))).map(({ name }) => name) };
}

function addedBy({ add, isUnique, collection }: ReindexCommand): ReturnType<typeof declaredOf> | undefined {
  if (add === undefined && isUnique) throw new UsageError("--unique needs --add");
  if (add === undefined) return undefined;
  if (collection === undefined) throw new UsageError("--add needs the name of a collection");
  const [name = "", fields = name] = add.split(/=(.*)/s);
  return declaredOf({ [name]: { fields: fields.split(",").map((field) => field.trim()), unique: isUnique } });
}

function lineOf({ name, indexes }: Built): string {
  return indexes.length === 0
    ? `"${name}" has no indexes: db.collection() builds those that it declares`
    : `indexed "${name}" by ${indexes.join(", ")}`;
}
