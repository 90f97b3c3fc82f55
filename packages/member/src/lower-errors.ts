/* The errors of the layers below that a member's calls pass on, for programs that depend on this package alone. */
export { ExtentError, FreeSpaceCorruptError, GrantExhaustedError } from "@holdfast/alloc-extent";
export { TreeCorruptError } from "@holdfast/btree";
export {
  CorruptionError,
  DeposedError,
  DeviceStalledError,
  ElectionDeviceError,
  RecordWriteError,
  ResignedError,
  SplitterReadError,
  SplitterWriteError,
  TermsExhaustedError,
} from "@holdfast/quorum";
export { StaleSegmentError } from "@holdfast/segment";
export { NoSpareError, ServerStoppedError } from "@holdfast/server";
export { CheckOutrunError } from "@holdfast/volume";
