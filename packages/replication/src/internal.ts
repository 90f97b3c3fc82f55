/* For the packages of this repository: the documented names and all others. Any release may change the others. */
export { checkPartial, checkVersions } from "./check-versions.ts";
export { parseDatasetFilter } from "./dataset-filter.ts";
export { checkDatasetMapping, type DatasetMapping, parseDatasetMapping } from "./dataset-mapping.ts";
export { endpointBelow } from "./endpoint-below.ts";
export { type DatasetPlan, type PlanInput, planDataset } from "./plan-dataset.ts";
export * from "./replication-error.ts";
export * from "./replicate.ts";
export type { ReplicationEvent } from "./run/events.ts";
export type { InitialPolicy, IntermediatePolicy, ReplicationOptions } from "./run/options.ts";
export type * from "./run/outcome.ts";
export { type PatienceOptions, withPatience } from "./run/patience.ts";
export { namesText, objectsText } from "./run/volume-findings.ts";
export { connectEndpoint, type EndpointSession } from "./remote/connect-endpoint.ts";
export { RemoteError } from "./remote/endpoint-messages.ts";
export { type EndpointAccess, type EndpointService, serveEndpoint } from "./remote/serve-endpoint.ts";
export { type KeepRule, parseKeepRules } from "./retention/keep-rules.ts";
export * from "./retention/plan-pruning.ts";
export type { AgedSnapshot } from "./retention/snapshot-ages.ts";
