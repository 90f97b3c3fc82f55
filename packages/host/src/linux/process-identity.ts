/*
 * Who this process is to others of its host, by what Linux says of it.
 *
 * A member in a worker thread ends with its thread, not with its process. So the identity of such a thread has, in place of
 * the process's start, the thread's number and start; and its namespace stands inverted, so that a release that knows no threads
 * takes it for one of which it cannot tell anything.
 */
import { readFileSync, readlinkSync, statSync } from "node:fs";
import { isMainThread } from "node:worker_threads";
import type { ProcessIdentity } from "@holdfast/environment";
import { UNKNOWN_PROCESS, unlessThrown } from "@holdfast/environment/stable";
import { bootlessIdentity, ownHostName } from "../posix.ts";

/** What `/proc/PID/stat` says. */
export interface ProcessStat {
  /** One letter; Z and X are dead. */
  readonly state: string;
  /** Ticks between the start of the kernel and of the process. */
  readonly startTime: bigint;
}

/** A thread of a process. */
export interface ThreadIdentity {
  /** The kernel's number of it. */
  readonly thread: number;
  /** Ticks between the start of the kernel and of the thread. */
  readonly startTime: bigint;
}

/** Ticks of 10 ms fill 40 bits in 348 years; Linux numbers threads with 22 bits. */
const START_TIME_BITS = 40n;

/** The fixed date in the version of the kernel that gVisor shows. */
const GVISOR_BUILD = "#1 SMP Sun Jan 10 15:06:54 PST 2016";

/**
 * Reads a line of `/proc/PID/stat`.
 *
 * @throws RangeError when it is none.
 */
export function parseProcessStat(line: string): ProcessStat {
  const fields = statFields(line);
  const [state, startTime] = [fields[0], fields[19]];
  if (state === undefined || startTime === undefined || !/^\d+$/.test(startTime))
    throw new RangeError("the line is not in the format of /proc/PID/stat");
  return { state, startTime: BigInt(startTime) };
}

/** The fields of such a line from the third on. The second is a name in parentheses, which may hold blanks and parentheses. */
export function statFields(line: string): readonly string[] {
  return line.slice(line.lastIndexOf(")") + 2).split(" ");
}

/** This process, or this thread if it is a worker. */
export function ownIdentity(): ProcessIdentity {
  const unknown = { ...UNKNOWN_PROCESS, hostName: ownHostName() };
  try {
    if (usesIoUring()) return unknown;
    // A /proc of another namespace would tell of other processes.
    if (readlinkSync("/proc/self") !== String(process.pid)) return unknown;
    const namespace = (inodeOf("pid") << 32n) | inodeOf("time");
    const identity = {
      hostName: ownHostName(),
      bootId: bootId(),
      pid: process.pid,
    };
    if (isMainThread) return { ...identity, namespace, startTime: startOf("/proc/self") };
    const thread = readlinkSync("/proc/thread-self").split("/").at(-1) ?? "";
    const startTime = (BigInt(thread) << START_TIME_BITS) | startOf("/proc/thread-self");
    return { ...identity, namespace: inverted(namespace), startTime };
  } catch {
    // There is no /proc.
    return isIoUringSetting(process.env["UV_USE_IO_URING"]) ? unknown : bootlessIdentity();
  }
}

/** The thread that an identity stands for; undefined if it stands for a whole process. */
export function threadOf({ startTime }: ProcessIdentity): ThreadIdentity | undefined {
  const thread = Number(startTime >> START_TIME_BITS);
  return thread === 0 ? undefined : { thread, startTime: BigInt.asUintN(Number(START_TIME_BITS), startTime) };
}

/** The namespaces that the numbers and times of an identity belong to, whether it is of a thread or not. */
export function namespaceOf(identity: ProcessIdentity): bigint {
  return threadOf(identity) === undefined ? identity.namespace : inverted(identity.namespace);
}

/** Older versions of gVisor have no boot id. There the nanosecond in which the sandbox got its /proc takes that place. */
function bootId(): string {
  try {
    return readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim();
  } catch (error) {
    if (!readFileSync("/proc/version", "utf8").includes(GVISOR_BUILD)) throw error;
    return `gvisor-${statSync("/proc", { bigint: true }).ctimeNs}`;
  }
}

/** The kernel ends the rings of a dead process behind its back: a write in one may outlive it. */
function usesIoUring(): boolean {
  // A worker may have been given another environment than libuv sees.
  const given = /(?:^|\0)UV_USE_IO_URING=([^\0]*)/.exec(readFileSync("/proc/self/environ", "latin1"))?.[1];
  return [process.env["UV_USE_IO_URING"], given].some(isIoUringSetting);
}

function isIoUringSetting(setting: string | undefined): boolean {
  return (setting ?? "0") !== "0";
}

function startOf(directory: string): bigint {
  return parseProcessStat(readFileSync(`${directory}/stat`, "utf8")).startTime;
}

function inverted(namespace: bigint): bigint {
  return BigInt.asUintN(64, ~namespace);
}

/** The number in `pid:[4026531836]`; 0 on kernels that have no such namespaces, where all processes share one. */
export function inodeOf(namespace: "pid" | "time" | "net"): bigint {
  const link = linkOf(`/proc/self/ns/${namespace}`);
  if (link === undefined) return 0n;
  const inode = /\[(\d+)\]$/.exec(link)?.[1];
  if (inode === undefined) throw new RangeError(`the ${namespace} namespace has no number`);
  return BigInt(inode);
}

function linkOf(path: string): string | undefined {
  return unlessThrown(() => readlinkSync(path), "ENOENT");
}
