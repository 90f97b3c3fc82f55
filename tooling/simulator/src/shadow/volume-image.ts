/*
 * What a committed record says of the volume: what it reaches and who may write where.
 */
import { type QuarantineEntry, quarantineEntry } from "@holdfast/alloc-extent/internal";
import {
  type DatasetItem,
  datasetItem,
  type FreeItem,
  freeItem,
  type MemberItem,
  memberItem,
} from "@holdfast/check/internal";
import {
  type ManifestEntry,
  decodeManifestEntries,
  decodeRunEntries,
  isRunEntry,
} from "@holdfast/compaction/internal";
import type { BlockExtent } from "@holdfast/environment";
import { type MemberRecord, VolumeState } from "@holdfast/volume/internal";
import { type ObjectTreeEntry, objectTreeEntry } from "@holdfast/object-store/internal";
import type { Medium } from "../world/medium.ts";
import type { DatasetsImage } from "./dataset-audit.ts";
import { MediumTree } from "./medium-tree.ts";

/** What a member may write to, as of one commit. */
export interface MemberImage {
  record: MemberRecord | undefined;
  readonly grants: BlockExtent[];
}

/** A volume as of one commit. */
export interface VolumeImage extends DatasetsImage {
  readonly state: VolumeState;
  /** Blocks of all tree nodes. */
  readonly nodes: ReadonlySet<bigint>;
  readonly objects: readonly ObjectTreeEntry[];
  readonly members: ReadonlyMap<bigint, MemberImage>;
  /** What is in quarantine, by its last owner. */
  readonly quarantine: ReadonlyMap<bigint, readonly BlockExtent[]>;
}

/** Reads what records say, from the medium. */
export class VolumeReader {
  readonly #members: MediumTree<MemberItem>;
  readonly #manifest: MediumTree<ManifestEntry>;
  readonly #quarantine: MediumTree<QuarantineEntry>;
  readonly #objects: MediumTree<ObjectTreeEntry>;
  readonly #datasets: MediumTree<DatasetItem>;
  readonly #free: MediumTree<FreeItem>;

  constructor(source: { readonly medium: Medium; readonly fsid: bigint }) {
    this.#members = new MediumTree(source, memberItem);
    this.#manifest = new MediumTree(source, (key, value) => ({ key, value }));
    this.#quarantine = new MediumTree(source, (key, value) => quarantineEntry({ key, value }));
    this.#objects = new MediumTree(source, objectTreeEntry);
    this.#datasets = new MediumTree(source, datasetItem);
    this.#free = new MediumTree(source, freeItem);
  }

  /**
   * The volume as a record has it.
   *
   * @throws {@link BlockError} or {@link TreeCorruptError} when the record reaches what is not on the medium.
   */
  imageOf(payload: Uint8Array): VolumeImage {
    const state = VolumeState.decode(payload);
    const trees = {
      members: this.#members.imageOf(state.membersRoot),
      manifest: this.#manifest.imageOf(state.manifestRoot),
      quarantine: this.#quarantine.imageOf(state.quarantineRoot),
      objects: this.#objects.imageOf(state.objectsRoot),
      datasets: this.#datasets.imageOf(state.datasetsRoot),
      free: this.#free.imageOf(state.freeRoot),
    };
    const quarantine = new Map<bigint, BlockExtent[]>();
    for (const { owner, extent } of trees.quarantine.items) {
      const runs = quarantine.get(owner);
      if (runs === undefined) quarantine.set(owner, [extent]);
      else runs.push(extent);
    }
    const runs = decodeRunEntries(trees.manifest.items.filter(isRunEntry));
    return {
      state,
      nodes: new Set(Object.values(trees).flatMap(({ nodes }) => nodes)),
      segments: [
        ...decodeManifestEntries(trees.manifest.items.filter((entry) => !isRunEntry(entry))),
        ...runs.flatMap((record) => ("ref" in record ? [record.ref] : [])),
      ],
      runs,
      objects: trees.objects.items,
      datasets: trees.datasets.items,
      members: membersOf(trees.members.items),
      quarantine,
    };
  }

  /** The entries of free space, in both orders. @throws as {@link imageOf}. */
  freeOf(state: VolumeState): readonly FreeItem[] {
    return this.#free.imageOf(state.freeRoot).items;
  }
}

function membersOf(items: readonly MemberItem[]): Map<bigint, MemberImage> {
  const members = new Map<bigint, MemberImage>();
  for (const item of items) {
    const member = members.get(item.rid) ?? { record: undefined, grants: [] };
    members.set(item.rid, member);
    if ("record" in item) member.record = item.record;
    else member.grants.push(item.grant);
  }
  return members;
}
