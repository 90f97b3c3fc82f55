/* For the packages of this repository: the documented names and all others. Any release may change the others. */
export { ObjectAudit } from "./audit/object-audit.ts";
export * from "./audit/tree-items.ts";
export * from "./audit/volume-audit.ts";
export * from "./check-device.ts";
export type * from "./report.ts";
