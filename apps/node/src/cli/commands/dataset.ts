/*
 * Commands on the tree of datasets and on their properties.
 */
import type { DatasetInfo } from "@holdfast/item-store";
import {
  createDataset,
  describeDatasets,
  destroyDataset,
  type PropertyChanges,
  renameDataset,
  setProperties,
} from "@holdfast/remote";
import { tableLines, timeText, UsageError } from "@holdfast/text";
import { print } from "../output/output.ts";
import { type ReachOptions, withAccess, withReadAccess } from "../reach/reach.ts";

/** The input of every command on datasets. */
export interface DatasetCommand {
  readonly url: string;
  readonly isJson: boolean;
  readonly reach: ReachOptions;
  readonly recursive: boolean;
  readonly parents: boolean;
  readonly isConfirmed: boolean;
}

/** The options that set properties, as they were typed. */
export interface PropertyFlags {
  readonly readOnly?: boolean;
  readonly placeholder?: boolean;
  readonly property: readonly string[];
  readonly unset?: readonly string[];
}

/** Creates a dataset. */
export function runDatasetCreate(
  { url, isJson, reach, parents }: DatasetCommand,
  name: string,
  flags: PropertyFlags,
): Promise<void> {
  const changes = changesOf(flags);
  return withAccess(url, reach, async (access) => {
    await access.call(createDataset, { name, parents, changes });
    await print(isJson, { dataset: name }, [`created dataset "${name}"`]);
  });
}

/** Lists all datasets, or one and those below it. */
export function runDatasetList(
  { url, isJson, reach }: DatasetCommand,
  { name, isLong }: { readonly name: string | undefined; readonly isLong: boolean },
): Promise<void> {
  return withReadAccess(url, reach, async (access) => {
    const { infos } = await access.call(describeDatasets, { name, recursive: true });
    const datasets = infos.map((info) => info.name);
    await (isLong
      ? print(isJson, { datasets, infos: infos.map(documentOf) }, infoLines(infos))
      : print(isJson, { datasets }, datasets));
  });
}

/** Shows the properties of a dataset. */
export function runDatasetInfo({ url, isJson, reach }: DatasetCommand, name: string): Promise<void> {
  return withReadAccess(url, reach, async (access) => {
    const { infos } = await access.call(describeDatasets, { name, recursive: false });
    await print(isJson, infos.map(documentOf)[0], infoLines(infos));
  });
}

/** Changes properties, all at once. */
export function runDatasetSet(
  { url, isJson, reach }: DatasetCommand,
  name: string,
  flags: PropertyFlags,
): Promise<void> {
  const changes = changesOf(flags);
  if ((changes.isReadOnly ?? changes.isPlaceholder) === undefined && Object.keys(changes.user).length === 0)
    throw new UsageError('no property was given; "holdfast dataset set --help" lists the options');
  return withAccess(url, reach, async (access) => {
    const info = await access.call(setProperties, { name, changes });
    await print(isJson, documentOf(info), infoLines([info]));
  });
}

/** Renames a dataset. */
export function runDatasetRename(
  { url, isJson, reach, parents }: DatasetCommand,
  { name, newName }: { readonly name: string; readonly newName: string },
): Promise<void> {
  return withAccess(url, reach, async (access) => {
    await access.call(renameDataset, { name, newName, parents });
    await print(isJson, { dataset: newName, formerName: name }, [
      `renamed dataset "${name}" to "${newName}"`,
    ]);
  });
}

/** Destroys a dataset, if the operator has confirmed it. */
export function runDatasetDestroy(
  { url, isJson, reach, recursive, isConfirmed }: DatasetCommand,
  name: string,
): Promise<void> {
  const more = recursive ? ", its snapshots and the datasets below it" : "";
  if (!isConfirmed)
    throw new UsageError(
      `this would delete the dataset "${name}" of ${url} with all its items${more}, and cannot be undone. Nothing was done; add --yes to destroy it`,
    );
  return withAccess(url, reach, async (access) => {
    await access.call(destroyDataset, { name, recursive });
    await print(isJson, { dataset: name }, [`destroyed dataset "${name}"${more}`]);
  });
}

function changesOf({ readOnly, placeholder, property, unset = [] }: PropertyFlags): PropertyChanges {
  const user = new Map<string, string | undefined>();
  for (const [name, value] of [
    ...property.map(parseProperty),
    ...unset.map((word) => [word, undefined] as const),
  ]) {
    if (user.has(name)) throw new UsageError(`the property "${name}" is given twice: omit one`);
    user.set(name, value);
  }
  return { isReadOnly: readOnly, isPlaceholder: placeholder, user: Object.fromEntries(user) };
}

function parseProperty(word: string): readonly [name: string, value: string] {
  const end = word.indexOf("=");
  if (end < 1) throw new UsageError(`--property takes NAME=VALUE, not "${word}"`);
  return [word.slice(0, end), word.slice(end + 1)];
}

/** A counter is decimal, unlike the identities in JSON. It may exceed what a JSON number holds exactly. */
function documentOf(info: DatasetInfo): object {
  return { ...info, nextId: String(info.nextId) };
}

function infoLines(infos: readonly DatasetInfo[]): readonly string[] {
  const rows = infos.map((info) => [
    info.name,
    timeText(info.createdMs),
    stateOf(info),
    String(info.nextId),
    Object.entries(info.user)
      .map(([name, value]) => `${name}=${JSON.stringify(value)}`)
      .join(" "),
  ]);
  return tableLines([["DATASET", "CREATED", "STATE", "NEXT-ID", "PROPERTIES"], ...rows]);
}

function stateOf({ isReadOnly, isPlaceholder, isReceiving, isRestoring }: DatasetInfo): string {
  const states = [
    isReadOnly && "read-only",
    isPlaceholder && "placeholder",
    isReceiving && "receiving",
    isRestoring && "restoring",
  ];
  return states.filter(Boolean).join(",") || "writable";
}
