/* For the packages of this repository: the documented names and all others. Any release may change the others. */
export * from "./beacon.ts";
export * from "./block-reading.ts";
export * from "./campaign.ts";
export * from "./check.ts";
export * from "./commit.ts";
export { skippedHeartbeats } from "./crowd.ts";
export {
  type IoPorts,
  type QuorumPorts,
  type ReadPorts,
  driveToOutcome,
  runReading,
} from "./driver/block-io.ts";
export * from "./driver/beacons.ts";
export * from "./driver/election-device.ts";
export * from "./driver/lead.ts";
export { startLeadership } from "./driver/leadership.ts";
export { areTermsUsedUp, findCurrentRecord, readNewestRecord } from "./driver/newest-record.ts";
export * from "./driver/patience.ts";
export type { Peer, Probe } from "./driver/probes.ts";
export * from "./driver/renew-quorum.ts";
export type { Stretcher } from "./driver/stretcher.ts";
export * from "./driver/resting-record.ts";
export * from "./driver/term-keeper.ts";
export * from "./driver/term-status.ts";
export * from "./driver/voter.ts";
export * from "./election.ts";
export * from "./election-header.ts";
export * from "./errors.ts";
export * from "./flap-hold.ts";
export * from "./format.ts";
export * from "./formats.ts";
export * from "./hint.ts";
export type { Latency } from "./latency.ts";
export * from "./leadership.ts";
export * from "./preparation.ts";
export * from "./quorum-timing.ts";
export * from "./record.ts";
export * from "./record-search.ts";
export * from "./region.ts";
export * from "./renewal.ts";
export { REST_LOOK_MS } from "./rest.ts";
export * from "./sightings.ts";
export * from "./slot.ts";
export * from "./term-usage.ts";
export * from "./term-keeping.ts";
export * from "./term-limits.ts";
export * from "./term-move.ts";
export * from "./term-record.ts";
export * from "./term-search.ts";
export * from "./term-walk.ts";
export { unlessDamaged } from "./unless-damaged.ts";
