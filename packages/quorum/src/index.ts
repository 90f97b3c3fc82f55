export type { BlockRange, BlocksRead, IoEffect, IoEvent, ReadBlocks, WriteBlock } from "./block-reading.ts";
export { Campaign, type CampaignEffect, type CampaignEvent, type CampaignWait } from "./campaign.ts";
export { Check, type CheckEffect, type CheckOutcome } from "./check.ts";
export { Commit, type CommitEffect, type CommitEvent, type CommitOutcome } from "./commit.ts";
export type { IoPorts, QuorumPorts, ReadPorts } from "./driver/block-io.ts";
export { formatElection, type FormatElectionPorts, renewElection } from "./driver/election-device.ts";
export { lead, type Leader, type LeadOptions } from "./driver/lead.ts";
export { startLeadership } from "./driver/leadership.ts";
export { readNewestRecord } from "./driver/newest-record.ts";
export type { Peer, Probe } from "./driver/probes.ts";
export { readRecordToRenew, renewQuorum } from "./driver/renew-quorum.ts";
export { type KeepingState, TermKeeper } from "./driver/term-keeper.ts";
export { readTermStatus, type TermStatus } from "./driver/term-status.ts";
export { startVoter, type Voter, type VoterOptions } from "./driver/voter.ts";
export {
  Election,
  type ElectionConfig,
  type ElectionEffect,
  type ElectionEvent,
  type ElectionOutcome,
} from "./election.ts";
export {
  CorruptionError,
  type CorruptionErrorCode,
  DeposedError,
  DeviceRolledBackError,
  DeviceStalledError,
  ElectionDeviceError,
  type ElectionDeviceErrorCode,
  RecordWriteError,
  ResignedError,
  SplitterReadError,
  SplitterWriteError,
  TermsExhaustedError,
} from "./errors.ts";
export { formatQuorum, type FormattedBlock } from "./format.ts";
export { type Hint, HintNote, type VoterPlace } from "./hint.ts";
export type { Latency } from "./latency.ts";
export type { Leadership } from "./leadership.ts";
export {
  type AskForEnds,
  type BlockRun,
  Preparation,
  type PreparationEffect,
  type PreparationEvent,
  type Winner,
  type WriteBlockRuns,
} from "./preparation.ts";
export type { QuorumTiming } from "./quorum-timing.ts";
export type { CommitRecord } from "./commit-record.ts";
export type { QuorumRegion, TermExtent } from "./region.ts";
export type { Sides } from "./sightings.ts";
export { TermLimits } from "./term-limits.ts";
export type { ExtentWish } from "./term-move.ts";
export { type TermLevel, termUsage, type TermUsage } from "./term-usage.ts";
export type { QuorumRemedies } from "./remedies.ts";
