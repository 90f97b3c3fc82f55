/*
 * Lists the datasets of a tree in pages. Pages follow the datasets' numbers, so a rename neither repeats a dataset nor hides one.
 */
import { utf8 } from "@holdfast/environment";
import type { DatasetInfo } from "@holdfast/item-store";
import {
  type DatasetPage,
  DATASETS_PER_PAGE,
  type FindDatasetRequest,
  type ListDatasetsRequest,
  type ListedDataset,
  type UserProperty,
} from "./dataset-messages.ts";
import type { DatasetTree, NamedDataset } from "./dataset-tree.ts";

/** A page ends after this many characters of names and properties. With 3 bytes for each it still fits a frame. */
const PAGE_CHARACTERS = 200_000;

/** Times that a list begins again because names have changed between its pages. */
const RESTARTS_MAX = 3;

/** The question for the dataset of a name or a number. */
export function findRequestOf(which: string | bigint): FindDatasetRequest {
  return typeof which === "string" ? { name: which, id: 0n } : { name: undefined, id: which };
}

/** A page with one dataset, or none. */
export async function findPage(tree: DatasetTree, { name, id }: FindDatasetRequest): Promise<DatasetPage> {
  const found = await (name === undefined ? tree.get(id) : tree.find(name));
  return await pageOf(tree, found === undefined ? [] : [found]);
}

/** One page of a list. */
export async function listPage(
  tree: DatasetTree,
  { under, after }: ListDatasetsRequest,
): Promise<DatasetPage> {
  if (under === undefined) return await pageOf(tree, tree.all(after));
  const top = await tree.find(under);
  if (top === undefined) return await pageOf(tree, []);
  const few: NamedDataset[] = [];
  for await (const dataset of tree.subtree(top)) {
    // Walking a large subtree for each of its pages would take quadratic time.
    if (few.push(dataset) > DATASETS_PER_PAGE) return await pageOf(tree, within(under, tree.all(after)));
  }
  return await pageOf(
    tree,
    few.filter(({ id }) => id > after).sort((a, b) => (a.id < b.id ? -1 : 1)),
  );
}

/** The datasets of all pages. */
export async function joinPages(
  pageAfter: (after: bigint) => Promise<DatasetPage>,
): Promise<readonly DatasetInfo[]> {
  let infos: DatasetInfo[] = [];
  for (let restartCount = 0, version = 0; ;) {
    const { datasets, isLast, namesVersion } = await pageAfter(infos.at(-1)?.id ?? 0n);
    if (infos.length > 0 && namesVersion !== version && restartCount < RESTARTS_MAX) {
      infos = [];
      restartCount += 1;
      continue;
    }
    version = namesVersion;
    infos.push(...datasets.map(infoOf));
    if (isLast) return infos;
  }
}

/** The user's properties of a dataset, by name. */
export async function userPropertiesOf(tree: DatasetTree, dataset: bigint): Promise<readonly UserProperty[]> {
  const user: UserProperty[] = [];
  for await (const entry of tree.properties.scan([dataset]))
    user.push({ name: entry.text(1), value: utf8.decode(entry.value) });
  return user;
}

async function* within(top: string, datasets: AsyncIterable<NamedDataset>): AsyncGenerator<NamedDataset> {
  for await (const dataset of datasets) if (`${dataset.name}/`.startsWith(`${top}/`)) yield dataset;
}

async function pageOf(
  tree: DatasetTree,
  records: AsyncIterable<NamedDataset> | Iterable<NamedDataset>,
): Promise<DatasetPage> {
  const { namesVersion } = await tree.ledger();
  const datasets: ListedDataset[] = [];
  let characterCount = 0;
  for await (const record of records) {
    if (datasets.length === DATASETS_PER_PAGE || characterCount > PAGE_CHARACTERS)
      return { datasets, isLast: false, namesVersion };
    const user = await userPropertiesOf(tree, record.id);
    datasets.push({ name: record.name, record, user });
    characterCount += user.reduce(
      (sum, { name, value = "" }) => sum + name.length + value.length,
      record.name.length,
    );
  }
  return { datasets, isLast: true, namesVersion };
}

function infoOf({ name, record, user }: ListedDataset): DatasetInfo {
  const { id, createdMs, isReadOnly, isPlaceholder, isReceiving, isRestoring, nextId } = record;
  const own = Object.fromEntries(user.map((property) => [property.name, property.value ?? ""]));
  return { name, id, createdMs, isReadOnly, isPlaceholder, isReceiving, isRestoring, nextId, user: own };
}
