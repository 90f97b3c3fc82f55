/* Undocumented names that a release exported. They keep working. This list never grows. */
export {
  /** @deprecated Not part of the public interface. */
  Catalog,
  /** @deprecated Not part of the public interface. */
  CATALOG,
  /** @deprecated Not part of the public interface. */
  CatalogEntry,
  /** @deprecated Not part of the public interface. */
  type DatasetStore,
  /** @deprecated Not part of the public interface. */
  MAIN_DATASET,
  /** @deprecated Not part of the public interface. */
  MAIN_DATASET_NAME,
  /** @deprecated Not part of the public interface. */
  refuseForeignBounds,
  /** @deprecated Not part of the public interface. */
  refuseMisnamedValue,
} from "@holdfast/item-store/internal";
export {
  /** @deprecated Not part of the public interface. */
  NOBODY,
} from "@holdfast/server/internal";
export {
  /** @deprecated Not part of the public interface. */
  blockCountOf,
  /** @deprecated Not part of the public interface. */
  canJudge,
  /** @deprecated Not part of the public interface. */
  checkTiming,
  /** @deprecated Not part of the public interface. */
  checkVotes,
  /** @deprecated Not part of the public interface. */
  Command,
  /** @deprecated Not part of the public interface. */
  DATA_BLOCKS_MIN,
  /** @deprecated Not part of the public interface. */
  datasetTreeEntry,
  /** @deprecated Not part of the public interface. */
  type DatasetTreeEntry,
  /** @deprecated Not part of the public interface. */
  DEFAULT_MEMBER_TIMING,
  /** @deprecated Not part of the public interface. */
  DeviceComparison,
  /** @deprecated Not part of the public interface. */
  EMPTY_STATE,
  /** @deprecated Not part of the public interface. */
  evictGenerationOf,
  /** @deprecated Not part of the public interface. */
  Evidence,
  /** @deprecated Not part of the public interface. */
  EVIDENCE_DETAIL_BYTES_MAX,
  /** @deprecated Not part of the public interface. */
  type EvidenceKind,
  /** @deprecated Not part of the public interface. */
  fenceRefused,
  /** @deprecated Not part of the public interface. */
  FenceRequest,
  /** @deprecated Not part of the public interface. */
  FIRST_FORMAT_HASH,
  /** @deprecated Not part of the public interface. */
  FIRST_FORMAT_VERSION,
  /** @deprecated Not part of the public interface. */
  FIRST_RELEASE,
  /** @deprecated Not part of the public interface. */
  FirstVolumeState,
  /** @deprecated Not part of the public interface. */
  FORMAT_VERSION,
  /** @deprecated Not part of the public interface. */
  GRANTS_PER_COMMIT,
  /** @deprecated Not part of the public interface. */
  GROWTH_BLOCKS_MIN,
  /** @deprecated Not part of the public interface. */
  HINTS_BLOCK,
  /** @deprecated Not part of the public interface. */
  HINTS_COUNT,
  /** @deprecated Not part of the public interface. */
  INVENTORY_ROWS_MAX,
  /** @deprecated Not part of the public interface. */
  isProvenGone,
  /** @deprecated Not part of the public interface. */
  layoutFor,
  /** @deprecated Not part of the public interface. */
  leaseIsOverMs,
  /** @deprecated Not part of the public interface. */
  LeaseRecord,
  /** @deprecated Not part of the public interface. */
  type LivingVoter,
  /** @deprecated Not part of the public interface. */
  livingVoters,
  /** @deprecated Not part of the public interface. */
  type MemberProcess,
  /** @deprecated Not part of the public interface. */
  MemberRecord,
  /** @deprecated Not part of the public interface. */
  MemberRecords,
  /** @deprecated Not part of the public interface. */
  MESSAGE_FORMAT_HASH,
  /** @deprecated Not part of the public interface. */
  MESSAGE_FORMATS,
  /** @deprecated Not part of the public interface. */
  METADATA_GRANTS_MAX,
  /** @deprecated Not part of the public interface. */
  newerFormatError,
  /** @deprecated Not part of the public interface. */
  NO_EVIDENCE,
  /** @deprecated Not part of the public interface. */
  NO_PROCESS,
  /** @deprecated Not part of the public interface. */
  NodeBatch,
  /** @deprecated Not part of the public interface. */
  NodeStore,
  /** @deprecated Not part of the public interface. */
  OrphanedGrant,
  /** @deprecated Not part of the public interface. */
  ORPHANS_MAX,
  /** @deprecated Not part of the public interface. */
  ownerOf,
  /** @deprecated Not part of the public interface. */
  OwnerRecord,
  /** @deprecated Not part of the public interface. */
  ownProcess,
  /** @deprecated Not part of the public interface. */
  ProcessMessage,
  /** @deprecated Not part of the public interface. */
  quorumRegionOf,
  /** @deprecated Not part of the public interface. */
  readCurrentCommit,
  /** @deprecated Not part of the public interface. */
  readSuper,
  /** @deprecated Not part of the public interface. */
  readSuperToRenew,
  /** @deprecated Not part of the public interface. */
  RELEASE,
  /** @deprecated Not part of the public interface. */
  RELEASE_BYTES_MAX,
  /** @deprecated Not part of the public interface. */
  type RenewOptions,
  /** @deprecated Not part of the public interface. */
  type RenewReport,
  /** @deprecated Not part of the public interface. */
  renewVolume,
  /** @deprecated Not part of the public interface. */
  sealSuper,
  /** @deprecated Not part of the public interface. */
  sizesFor,
  /** @deprecated Not part of the public interface. */
  SPARES_MAX,
  /** @deprecated Not part of the public interface. */
  StoredExtent,
  /** @deprecated Not part of the public interface. */
  SUPER_BLOCK,
  /** @deprecated Not part of the public interface. */
  type SuperReading,
  /** @deprecated Not part of the public interface. */
  TERMS_MIN,
  /** @deprecated Not part of the public interface. */
  TicketMark,
  /** @deprecated Not part of the public interface. */
  truncationOf,
  /** @deprecated Not part of the public interface. */
  TuneRequest,
  /** @deprecated Not part of the public interface. */
  UNKNOWN_OWNER,
  /** @deprecated Not part of the public interface. */
  VOLUME_BYTES_MIN,
  /** @deprecated Not part of the public interface. */
  VOLUME_FORMAT_HASH,
  /** @deprecated Not part of the public interface. */
  VOLUME_FORMATS,
  /** @deprecated Not part of the public interface. */
  type VolumeLayout,
  /** @deprecated Not part of the public interface. */
  VolumeState,
  /** @deprecated Not part of the public interface. */
  VOTES_MAX,
  /** @deprecated Not part of the public interface. */
  wallTime,
  /** @deprecated Not part of the public interface. */
  willSeeEnd,
} from "@holdfast/volume/internal";
export {
  /** @deprecated Not part of the public interface. */
  loadBackup,
  /** @deprecated Not part of the public interface. */
  loadEndpoint,
  /** @deprecated Not part of the public interface. */
  loadObjects,
  /** @deprecated Not part of the public interface. */
  loadStoreParts,
  /** @deprecated Not part of the public interface. */
  type MemberCalls,
  /** @deprecated Not part of the public interface. */
  OPENINGS_MAX,
  /** @deprecated Not part of the public interface. */
  openReadOnly,
  /** @deprecated Not part of the public interface. */
  type RestingPorts,
  /** @deprecated Not part of the public interface. */
  VOLUME_TRAITS,
  /** @deprecated Not part of the public interface. */
  VolumeAtRest,
} from "./internal.ts";
