/*
 * Datasets and their versions, read from `zfs get -Hp -o name,property,value`: a line for each property.
 *
 * Only values that are local or have no source are asked for. So a placeholder counts where it was made, and not below.
 */
import type { DatasetState, DatasetVersion } from "@holdfast/environment";

import { foreignOutput } from "../commands/foreign-output.ts";
import { EndpointError } from "../endpoint-error.ts";
import type { ZfsFeatures } from "./zfs-features.ts";
import { readResumeToken } from "./resume-token.ts";
import { PLACEHOLDER_PROPERTY } from "./zfs-names.ts";

/** Properties of one dataset, snapshot or bookmark; those without a value are missing. */
export type Properties = ReadonlyMap<string, string>;

/** What an endpoint must know of a dataset beside its state. */
export interface ListedDataset {
  /** With its pool: "tank/home". */
  readonly name: string;
  readonly isPlaceholder: boolean;
  readonly versions: readonly DatasetVersion[];
  readonly resumeToken: string | undefined;
}

/** Arguments of `zfs get` for what {@link listedDatasets} reads; names follow. */
export function listingWords(features: ZfsFeatures, scope: readonly string[]): readonly string[] {
  const types = features.getTypes ? ["-t", "filesystem,volume,snapshot,bookmark"] : [];
  return ["zfs", "get", ...scope, ...types, ...readingWords(features)];
}

/** The end of each `zfs get`: options of the output, and the properties. */
export function readingWords(
  { resume, rawSends }: ZfsFeatures,
  further: readonly string[] = [],
): readonly string[] {
  const properties = ["guid", "createtxg", "creation", "userrefs", PLACEHOLDER_PROPERTY, ...further];
  if (resume) properties.push("receive_resume_token");
  if (rawSends) properties.push("encryption");
  return ["-Hp", "-o", "name,property,value", "-s", "local,none", properties.join(",")];
}

/** Gathers lines to names with their properties; all lines of one name stand together. */
export async function* propertiesByName(
  lines: AsyncIterable<string>,
): AsyncGenerator<readonly [string, Properties], void, undefined> {
  let name: string | undefined;
  let properties = new Map<string, string>();
  let failure: unknown;
  try {
    for await (const line of lines) {
      if (name === undefined && !line.includes("\t")) throw foreignOutput("zfs", line);
      const [nextName = "", property = "", value = ""] = line.split("\t");
      if (nextName !== name) {
        if (name !== undefined) yield [name, properties];
        name = nextName;
        properties = new Map();
      }
      if (value !== "-" && value !== "") properties.set(property, value);
    }
  } catch (error) {
    failure = error;
  }
  // A command that missed one name has said all about the others.
  if (name !== undefined) yield [name, properties];
  if (failure !== undefined) throw failure;
}

/**
 * Gathers names to datasets, parents first.
 *
 * `zfs` sorts a snapshot with its dataset, but a bookmark by its whole name, and a blank comes before "#". So "Photos 2020" and all below it
 * stand between "Photos" and "Photos#cursor". A dataset is whole once a name comes that could not stand before its bookmarks.
 */
export async function* listedDatasets(
  lines: AsyncIterable<string>,
): AsyncGenerator<ListedDataset, void, undefined> {
  const open = new Map<string, ListedDataset & { readonly versions: DatasetVersion[] }>();
  for await (const [name, properties] of propertiesByName(lines)) {
    for (const dataset of open.values()) {
      if (name.startsWith(dataset.name) && /^[ @#]/.test(name.slice(dataset.name.length))) break;
      open.delete(dataset.name);
      yield dataset;
    }
    const mark = name.search(/[@#]/);
    if (mark < 0) {
      open.set(name, {
        name,
        isPlaceholder: properties.get(PLACEHOLDER_PROPERTY) === "on",
        resumeToken: properties.get("receive_resume_token"),
        versions: [],
      });
      continue;
    }
    const dataset = open.get(name.slice(0, mark));
    if (dataset === undefined)
      throw new EndpointError(
        "ERR_HOLDFAST_ENDPOINT_REFUSED",
        `zfs get lists ${name} apart from its dataset, in an order that is not known`,
        { name },
      );
    const version = readVersion(name.slice(mark), properties);
    if (version !== undefined) dataset.versions.push(version);
  }
  yield* open.values();
}

/** The state that others see. */
export function stateOf(path: string, dataset: ListedDataset): DatasetState {
  const { versions, resumeToken } = dataset;
  // The mark goes after the first snapshot has come; a process that was killed in between leaves it behind.
  const isPlaceholder = dataset.isPlaceholder && !versions.some(({ kind }) => kind === "snapshot");
  const token = resumeToken === undefined ? undefined : readResumeToken(resumeToken);
  if (resumeToken === undefined) return { path, isPlaceholder, versions };
  // One that can't be read is told too, for a version that nobody has: so it gets discarded, and does not block the dataset.
  const { toGuid = "0", fromGuid } = token ?? {};
  return {
    path,
    isPlaceholder,
    versions,
    partial: { toGuid, ...(fromGuid === undefined ? {} : { fromGuid }), position: resumeToken },
  };
}

function readVersion(mark: string, properties: Properties): DatasetVersion | undefined {
  const guid = properties.get("guid");
  // Destroyed while it was read.
  if (guid === undefined) return undefined;
  const holdsCount = Number(properties.get("userrefs") ?? 0);
  return {
    kind: mark.startsWith("#") ? "bookmark" : "snapshot",
    guid,
    order: BigInt(properties.get("createtxg") ?? 0),
    name: mark.slice(1),
    createdMs: Number(properties.get("creation") ?? 0) * 1000,
    ...(holdsCount > 0 ? { isHeld: true } : {}),
  };
}
