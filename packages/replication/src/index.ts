export { checkPartial, checkVersions } from "./check-versions.ts";
export { parseDatasetFilter } from "./dataset-filter.ts";
export { checkDatasetMapping, type DatasetMapping, parseDatasetMapping } from "./dataset-mapping.ts";
export { endpointBelow } from "./endpoint-below.ts";
export { type DatasetPlan, planDataset, type PlanInput } from "./plan-dataset.ts";
export { connectEndpoint, type EndpointSession } from "./remote/connect-endpoint.ts";
export { RemoteError } from "./remote/endpoint-messages.ts";
export { type EndpointAccess, type EndpointService, serveEndpoint } from "./remote/serve-endpoint.ts";
export { replicate, type ReplicationRun } from "./replicate.ts";
export { ReplicationError, type ReplicationErrorCode } from "./replication-error.ts";
export { type KeepRule, parseKeepRules } from "./retention/keep-rules.ts";
export {
  planPruning,
  type PruningDecision,
  type PruningInput,
  type PruningReason,
} from "./retention/plan-pruning.ts";
export type { AgedSnapshot } from "./retention/snapshot-ages.ts";
export type { ReplicationEvent } from "./run/events.ts";
export type { InitialPolicy, IntermediatePolicy, ReplicationOptions } from "./run/options.ts";
export type {
  DatasetOutcome,
  LeftOutObjects,
  OutcomeState,
  ReplicationReport,
  VolumeOutcome,
} from "./run/outcome.ts";
