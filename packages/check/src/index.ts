export { checkDevice, type CheckPorts } from "./check-device.ts";
export type { NodeShelf } from "./node-shelf.ts";
export type {
  CheckCounts,
  CheckOptions,
  CheckProgress,
  CheckReport,
  DamagedItems,
  DamagedObject,
  Finding,
} from "./report.ts";
