/* Internal names whose code needs no fence, origin, checker or thread. A command that only calls a running member loads no more than these. */
export type { VolumeCaller } from "./access/access.ts";
export { type AdminServers, startAdminServers } from "./access/admin/admin-servers.ts";
export {
  isAbandoned,
  newSocketAddresses,
  privateSocketDirectory,
  removeSocket,
  socketAddresses,
} from "./access/admin/admin-socket.ts";
export { userId } from "./access/admin/socket-places.ts";
export { makeClientKey } from "./access/client-key.ts";
export { clientPorts } from "./access/client-ports.ts";
export { CommandAccess, writtenDataset } from "./access/command-access.ts";
export { MemberCaller } from "./access/member-caller.ts";
export { CallerAtRest } from "./access/caller-at-rest.ts";
export { pagesAtRest } from "./access/scan-at-rest.ts";
export { localProof, socketCaller } from "./access/socket-caller.ts";
export { chooseAddress, type RouteSources } from "./addresses/choose-address.ts";
export { FileShelf } from "./checking/file-shelf.ts";
export { cursorName, targetId } from "./replication-cursor-name.ts";
export { defaultName } from "./default-name.ts";
export { lackOfDescriptors } from "./descriptor-room.ts";
export { type HostEvidence, hostEvidence, isOneHost } from "./fencing/host-evidence.ts";
export { checkBackupTarget, isTheVolume } from "./files/backup-target.ts";
export { copyOnWriteOf } from "./files/copy-on-write.ts";
export { draftsIn, newDraftPath, removeDraftsBeside } from "./files/drafts.ts";
export { hasEarlierFormat } from "./files/earlier-format.ts";
export { tryLockFile } from "./files/file-lock.ts";
export { modeOfCopy } from "./files/file-privacy.ts";
export { ignoreForGit, makeFolder, statOf, syncFolder } from "./files/folders.ts";
export { handOver } from "./files/ownership.ts";
export { isOfFolder, type LocalSuper, superOf } from "./files/super-of.ts";
export {
  endsAsFolder,
  givenLabel,
  locationOf,
  VOLUME_NAME,
  volumeInFolder,
} from "./files/volume-in-folder.ts";
export { type WholeFile, writeWholeFile } from "./files/whole-file.ts";
export { growDevice, type GrowTarget } from "./growing/grow-device.ts";
export { freeSpaceOf } from "./growing/free-space.ts";
export { FIRST_SIZE_BYTES, growthRoomOf, inSteps, seriesFrom } from "./growing/growth-room.ts";
export { capPathOf, readCap, recordCap } from "./growing/size-cap.ts";
export { volumeSizeOf } from "./growing/volume-size.ts";
export { Membership } from "./lasting/membership.ts";
export { LastingVolume } from "./lasting/lasting-volume.ts";
export { type Caller, Lasting, type BoundHandle, type Work } from "./lasting/lasting.ts";
export { countSnapshots, LEFT_BEHIND, LEFT_BEHIND_NOTE } from "./left-behind.ts";
export { isUnfinishedFile } from "./files/unfinished-file.ts";
export { makeVolumeBy } from "./make-volume.ts";
export { abandonedJobs } from "./monitoring/abandoned-jobs.ts";
export { backupStateText } from "./monitoring/backup-health.ts";
export { durabilityOf, durabilityText } from "./monitoring/durability.ts";
export {
  ageText,
  CALL_TITLES,
  counted,
  formatLatency,
  formatRate,
  formatShare,
  namesText,
  sizeText,
} from "./monitoring/figures.ts";
export { fullnessWarnings } from "./monitoring/fullness.ts";
export { healthOf, unknownHealth } from "./monitoring/health.ts";
export { readContents, readWork } from "./monitoring/work.ts";
export { isProblem, workText } from "./monitoring/work-words.ts";
export {
  type CacheOverview,
  type LockParty,
  MEMBER_STATES,
  type MemberOverview,
  type MemberRates,
  type Rates,
  type SpaceOverview,
} from "./monitoring/overview.ts";
export { limitTexts, shortened, timingText, typesText } from "./monitoring/queue-words.ts";
export {
  isOverdue,
  type QueueSource,
  readQueue,
  readQueues,
  readsOfDataset,
  sourceOfMember,
} from "./monitoring/queues.ts";
export { reused } from "./monitoring/reused.ts";
export { openTextOf, textOf } from "./monitoring/warning.ts";
export { hungWarnings, warningsOf } from "./monitoring/warnings.ts";
export { noticeLog, noticeOf } from "./notices.ts";
export { hasExtension, type NamedPath, parsePath } from "./objects/file-names.ts";
export { hasFolder, listFiles } from "./objects/folder-listing.ts";
export { lastingStore, openStores } from "./objects/lasting-store.ts";
export { isMissingStore } from "./objects/missing-store.ts";
export { isNotableWait } from "./objects/notable-wait.ts";
export { VOLUME_OPTIONS } from "./opening/options.ts";
export { refuseOlderMembers } from "./opening/older-members.ts";
export { type AutomaticRemedy, Opening, type OpeningPlan } from "./opening/plan.ts";
export { restingPorts } from "./ports-at-rest.ts";
export { withWaitNotices } from "./wait-notice.ts";
export { watchPorts } from "./watch-ports.ts";
export { isUnfinishedCopy } from "./monitoring/unfinished-copy.ts";
export { memoryBudget } from "./memory/budget.ts";
export { HEAP_LIMIT_BYTES, pendingCalls, RUNNING_CALLS_MAX } from "./memory/heap-limit.ts";
export { backupLocationOf, backupPlaceOf, isSharedDisk } from "./files/backup-place.ts";
export { ReopeningError } from "./lasting/errors.ts";
export { arrivesTwice } from "./mistakes/bypasses.ts";
export { CallChecks, type Surroundings } from "./mistakes/call-checks.ts";
export { datasetOptionsOf, VolumeChecks } from "./mistakes/volume-checks.ts";
export {
  asMigration,
  isInMigration,
  outsideMigration,
  refusalInMigration,
} from "./mistakes/migration-calls.ts";
export { outsideBodies } from "./mistakes/running-functions.ts";
export { optionalRead, OptionalWrites } from "./mistakes/unawaited-calls.ts";
export { WatchedBodies } from "./mistakes/watched-bodies.ts";
