/*
 * The process of a member, in records and messages.
 *
 * The exit of a process is evidence only if its device is local. Writes to a network device may still be in flight after the exit.
 */
import {
  isTraceable,
  type Processes,
  type ProcessIdentity,
  UNKNOWN_PROCESS,
} from "@holdfast/environment/internal";
import {
  bool,
  flag,
  type MessageCodec,
  openMessage,
  type StructCodec,
  string,
  struct,
  text,
  u32,
  u64,
  uint,
  uint64,
} from "@holdfast/wire-format/internal";

/** A process and how it reaches the volume. */
export interface ProcessRecord extends ProcessIdentity {
  /** True if the device is on the host of the process, so that no write can outlast the process. */
  readonly isDeviceLocal: boolean;
}

/** Linux allows host names of 64 bytes; the id of a boot is a UUID. */
const HOST_NAME_BYTES_MAX = 64;
const BOOT_ID_BYTES_MAX = 36;

/** Longest tag of a fence in bytes of UTF-8. Every commit record has room for one. */
export const FENCE_TAG_BYTES_MAX = 160;

/** Layout of a process in records. */
export const ProcessRecord: StructCodec<ProcessRecord> = struct("ProcessRecord", {
  hostName: text(HOST_NAME_BYTES_MAX),
  bootId: text(BOOT_ID_BYTES_MAX),
  namespace: u64,
  pid: u32,
  startTime: u64,
  isDeviceLocal: flag,
});

export const ProcessMessage: MessageCodec<ProcessRecord> = openMessage("Process", {
  hostName: string(HOST_NAME_BYTES_MAX),
  bootId: string(BOOT_ID_BYTES_MAX),
  namespace: uint64,
  pid: uint,
  startTime: uint64,
  isDeviceLocal: bool,
});

/** A process that proves nothing. */
export const NO_PROCESS: ProcessRecord = { ...UNKNOWN_PROCESS, isDeviceLocal: false };

/** This process, by what its host and its device say. */
export function ownProcess(
  processes: Processes | undefined,
  device: { readonly isLocal: boolean },
): ProcessRecord {
  return { ...(processes?.own ?? UNKNOWN_PROCESS), isDeviceLocal: device.isLocal };
}

/**
 * True if both processes are known and have local devices. The `Processes` port decides whether they share a host, and whether the other
 * one has exited.
 */
export function canJudge(judge: ProcessRecord, other: ProcessRecord): boolean {
  const isKnown = isTraceable(judge) && isTraceable(other) && other.pid !== 0;
  return isKnown && judge.isDeviceLocal && other.isDeviceLocal;
}

/** True if the host of `judge` will see it when the other process is gone: both run there, since the same boot. */
export function willSeeEnd(judge: ProcessRecord, other: ProcessRecord): boolean {
  const isOfThisBoot = judge.bootId !== "" && judge.bootId === other.bootId;
  // The identity of a worker thread has its namespace inverted.
  const isOfThisNamespace = [other.namespace, BigInt.asUintN(64, ~other.namespace)].includes(judge.namespace);
  return canJudge(judge, other) && isOfThisBoot && isOfThisNamespace;
}

/** A member and its process. */
export interface MemberProcess {
  readonly rid: bigint;
  readonly process: ProcessRecord;
}

/** True if a member can never write to the volume again, as the host that it shares with `judge` knows. */
export async function isProvenGone(
  processes: Processes | undefined,
  judge: ProcessRecord,
  { rid, process }: MemberProcess,
): Promise<boolean> {
  return processes !== undefined && canJudge(judge, process) && (await processes.isGone(process, rid));
}
