/*
 * The payload of a commit record: the roots of all trees, and the grants for metadata.
 *
 * The record is the only block that is updated in place. Everything that it references was written before it, to blocks that an earlier
 * record had granted to the writer.
 *
 * Format versions only append to the state, so its length identifies the version. An older release can read the known prefix of a newer
 * state, which is enough to name the release that wrote it.
 */
import type { BlockExtent } from "@holdfast/environment";
import {
  FreeSpaceCounters,
  NO_FREE_SPACE,
  NO_QUARANTINE,
  QuarantineTotals,
} from "@holdfast/alloc-extent/internal";
import {
  BlockRef,
  type Field,
  flag,
  list,
  NO_BLOCK,
  type StructCodec,
  struct,
  text,
  u16,
  u32,
  u53,
  u64,
} from "@holdfast/wire-format/internal";
import { FIRST_RELEASE, FORMAT_VERSION, RELEASE, RELEASE_BYTES_MAX } from "./format-version.ts";
import { FENCE_TAG_BYTES_MAX, NO_PROCESS, ProcessRecord } from "./process-record.ts";

/** A run of blocks. */
export interface StoredExtent extends BlockExtent {}

/** Layout of an extent. */
export const StoredExtent: StructCodec<StoredExtent> = struct("StoredExtent", {
  start: u64,
  lengthBlocks: u32,
});

/** An extent that was granted to a former server, and is not yet in the quarantine tree. */
export interface OrphanedGrant extends BlockExtent {
  /** The server that may still write there. */
  readonly owner: bigint;
  /** The term of that server. */
  readonly term: bigint;
  /** True if that server resigned: all writes of its term had completed when its last record was written. */
  readonly isDrained: boolean;
}

/** Layout of an orphaned grant. */
export const OrphanedGrant: StructCodec<OrphanedGrant> = struct("OrphanedGrant", {
  start: u64,
  lengthBlocks: u32,
  owner: u64,
  term: u64,
  isDrained: flag,
});

/** Extents of metadata that one server may hold at a time. */
export const METADATA_GRANTS_MAX = 48;

/** Extents set aside for servers to come: each opening commit takes one without touching a tree. */
export const SPARES_MAX = 16;

/** Grants of former servers that no commit has moved into the quarantine yet. */
export const ORPHANS_MAX = 64;

/** The state of a volume after a commit. */
export interface VolumeState extends SecondVolumeState {
  /** All tokens of named locks so far belong to this epoch or an earlier one (token-epochs.ts). Absent before format 3. */
  readonly tokenEpoch?: bigint;
  /** When the last backup was completed, in milliseconds since 1970; 0: never. Absent before format 3. */
  readonly lastBackupMs?: number;
  /** The fence tag of `server`, which holds blocks before its member has a record; empty without one. Absent before format 3. */
  readonly serverFenceTag?: string;
}

/** The fields that the state has since format 2. */
interface SecondVolumeState extends FirstVolumeState {
  /** Format version of this record and of all data that it refers to: {@link FORMAT_VERSION}, or an older version before the upgrade. */
  readonly formatVersion: number;
  /** Release of the server that wrote this record. */
  readonly release: string;
  /** The cut in force, which new items carry; 0 on a volume without snapshots. */
  readonly cut: number;
  /** The tree of datasets and their snapshots; no block on a volume that has only used the items of `main`. */
  readonly datasetsRoot: BlockRef;
  /** Object stores, their names and extents; no block on a volume that never had a store. */
  readonly objectsRoot: BlockRef;
  /** True until the catalog of format 1 is carried over to the datasets tree. */
  readonly hasItemCatalog: boolean;
  /** Blocks that the volume has gained since mkfs. */
  readonly addedBlocks: bigint;
}

/** The fields that the state has in every format version. */
export interface FirstVolumeState {
  /** Increases with each eviction. A member that reads an unexpected value asks the server before it acknowledges a write. */
  readonly evictGeneration: bigint;
  /** Free extents, in two orders. */
  readonly freeRoot: BlockRef;
  /** The root of the manifest, which lists the segments. */
  readonly manifestRoot: BlockRef;
  /** The root of the tree of members, their grants, and the results of their operations. */
  readonly membersRoot: BlockRef;
  /** Extents whose last writer is not confirmed dead. */
  readonly quarantineRoot: BlockRef;
  /** Rises with each change of the manifest. */
  readonly manifestVersion: bigint;
  /** Number for the next member that joins. */
  readonly nextMember: number;
  /** Number for the next compaction job. */
  readonly nextJob: bigint;
  /** The amount of space in the tree of free extents, and the position at which the allocator continues. */
  readonly free: FreeSpaceCounters;
  /** The amount of space in quarantine. */
  readonly quarantine: QuarantineTotals;
  /** Blocks of former servers that can no longer be written, but that trees still reached when this was confirmed. */
  readonly retained: QuarantineTotals;
  /** The process that wrote this record. */
  readonly server: ProcessRecord;
  /** True if the server that wrote this record has drained and left. */
  readonly isResigned: boolean;
  /** Where the server of this record may write metadata. */
  readonly metadataGrants: readonly StoredExtent[];
  /** The extents that are reserved for later servers. */
  readonly spares: readonly StoredExtent[];
  /** Grants of former servers. */
  readonly orphans: readonly OrphanedGrant[];
  /** The number of voters that must agree before one of them campaigns. It is only a policy, so members may use an older value for a while. */
  readonly votes: number;
}

const FIRST_LAYOUT: { readonly [K in keyof FirstVolumeState]: Field<FirstVolumeState[K]> } = {
  evictGeneration: u64,
  freeRoot: BlockRef,
  manifestRoot: BlockRef,
  membersRoot: BlockRef,
  quarantineRoot: BlockRef,
  manifestVersion: u64,
  nextMember: u32,
  nextJob: u64,
  free: FreeSpaceCounters,
  quarantine: QuarantineTotals,
  retained: QuarantineTotals,
  server: ProcessRecord,
  isResigned: flag,
  metadataGrants: list(StoredExtent, METADATA_GRANTS_MAX),
  spares: list(StoredExtent, SPARES_MAX),
  orphans: list(OrphanedGrant, ORPHANS_MAX),
  votes: u16,
};

/** Layout of the state on volumes of format 1. */
export const FirstVolumeState: StructCodec<FirstVolumeState> = struct("VolumeState", FIRST_LAYOUT);

const SECOND_LAYOUT: { readonly [K in keyof SecondVolumeState]: Field<SecondVolumeState[K]> } = {
  ...FIRST_LAYOUT,
  formatVersion: u32,
  release: text(RELEASE_BYTES_MAX),
  cut: u32,
  datasetsRoot: BlockRef,
  objectsRoot: BlockRef,
  hasItemCatalog: flag,
  addedBlocks: u64,
};

const second: StructCodec<SecondVolumeState> = struct("VolumeState", SECOND_LAYOUT);

const newest: StructCodec<Required<VolumeState>> = struct("VolumeState", {
  ...SECOND_LAYOUT,
  tokenEpoch: u64,
  lastBackupMs: u53,
  serverFenceTag: text(FENCE_TAG_BYTES_MAX),
});

/** Layout of the state. Writes each state in the layout of its format version, and reads older and later ones. */
export const VolumeState: StructCodec<VolumeState> = { ...newest, encode: encodeState, decode: decodeState };

function encodeState(state: VolumeState): Uint8Array {
  if (state.formatVersion === 1) return FirstVolumeState.encode(state);
  if (state.formatVersion === 2) return second.encode(state);
  return newest.encode({ tokenEpoch: 0n, lastBackupMs: 0, serverFenceTag: "", ...state });
}

function decodeState(payload: Uint8Array): VolumeState {
  if (payload.length === FirstVolumeState.sizeBytes)
    return {
      ...FirstVolumeState.decode(payload),
      formatVersion: 1,
      release: FIRST_RELEASE,
      cut: 0,
      datasetsRoot: NO_BLOCK,
      objectsRoot: NO_BLOCK,
      hasItemCatalog: true,
      addedBlocks: 0n,
    };
  if (payload.length === second.sizeBytes) return second.decode(payload);
  return newest.decode(payload.subarray(0, newest.sizeBytes));
}

/** The state of nothing: no tree, no grant. */
export const EMPTY_STATE: VolumeState = {
  freeRoot: NO_BLOCK,
  manifestRoot: NO_BLOCK,
  membersRoot: NO_BLOCK,
  quarantineRoot: NO_BLOCK,
  manifestVersion: 1n,
  evictGeneration: 0n,
  nextMember: 1,
  nextJob: 1n,
  free: NO_FREE_SPACE,
  quarantine: NO_QUARANTINE,
  retained: NO_QUARANTINE,
  server: NO_PROCESS,
  isResigned: true,
  metadataGrants: [],
  spares: [],
  orphans: [],
  votes: 1,
  formatVersion: FORMAT_VERSION,
  release: RELEASE,
  cut: 0,
  datasetsRoot: NO_BLOCK,
  objectsRoot: NO_BLOCK,
  hasItemCatalog: false,
  addedBlocks: 0n,
  tokenEpoch: 0n,
  lastBackupMs: 0,
  serverFenceTag: "",
};

const CUT_OFFSET = FirstVolumeState.sizeBytes + u32.sizeBytes + text(RELEASE_BYTES_MAX).sizeBytes;

/** The cut of an encoded state, read like {@link evictGenerationOf}. */
export function cutOfState(payload: Uint8Array): number {
  if (payload.length <= FirstVolumeState.sizeBytes) return 0;
  return u32.read(new DataView(payload.buffer, payload.byteOffset, payload.byteLength), CUT_OFFSET);
}

/** The evict generation of an encoded state, read without decoding the rest: members look at it after each write. */
export function evictGenerationOf(payload: Uint8Array): bigint {
  return new DataView(payload.buffer, payload.byteOffset, payload.byteLength).getBigUint64(0, true);
}
