/* For the packages of this repository: the documented names and all others. Any release may change the others. */
export { type CreateOptions, createVolumeFile } from "./create-volume-file.ts";
export { devicePath } from "./device-path.ts";
export {
  closeDescriptor,
  openDescriptor,
  readTextFile,
  readFolder,
  realPath,
  statDescriptor,
  statFileSystem,
  statLink,
  statPath,
  syncDescriptor,
  writeSome,
} from "./file-calls.ts";
export { detectForeignSignature, type ForeignSignature } from "./foreign-signature.ts";
export { MEMORY_DEVICE_BYTES_MAX, removeMemoryDevice } from "./memory-device.ts";
export { type MountHazard, mountHazards } from "./mount-hazards.ts";
export { warnOfMount } from "./mount-warnings.ts";
export { mountOf } from "./mounts.ts";
export { InFlight, type PartialReply, type ReplyTarget } from "./nbd/in-flight.ts";
export {
  Negotiation,
  type NbdExport,
  type NegotiationEffect,
  type NegotiationEvent,
} from "./nbd/negotiation.ts";
export type { NbdDevice, NbdLimits } from "./nbd/nbd-device.ts";
export { isNbdUrl, type NbdAddress, parseNbdUrl } from "./nbd/nbd-url.ts";
export { type NbdOptions, openNbdDevice } from "./nbd/open-nbd-device.ts";
export { type Answered, ReplyParser } from "./nbd/reply-parser.ts";
export { openBlockDevice } from "./open-block-device.ts";
export { checkMayFlush } from "./permission-model.ts";
export { isOnNetwork, keepsSockets, lastingIdentity } from "./file-place.ts";
export { checkRoomForThread } from "./room-for-thread.ts";
export { isThreadPoolFull } from "./thread-pool.ts";
export { isOnLocalDisk, usableMemoryBytes } from "./system-facts.ts";
export type { OpenedBlockDevice, OpenOptions } from "./opened-block-device.ts";
