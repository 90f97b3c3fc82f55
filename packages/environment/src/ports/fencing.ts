/*
 * Ports that can confirm that a process will never write again: its own host, and an agent that can cut it off.
 *
 * The cluster continues without a silent member in any case; a confirmation is needed only to reuse its blocks. Silence is never evidence:
 * both ports confirm only when they are certain.
 */
import type { Cancel } from "./ports.ts";

/** Identifies a process or thread among all that ever ran on its host. */
export interface ProcessIdentity {
  /** The name of the host, for display. */
  readonly hostName: string;
  /** Changes each time the host's kernel boots; empty if unknown. */
  readonly bootId: string;
  /** The namespace of the process id and the ticks: containers on one kernel may each have their own. 0 if unknown. */
  readonly namespace: bigint;
  /** 0 when not known. */
  readonly pid: number;
  /** The start time of the process, in kernel ticks since boot. It distinguishes the process from a later one with the same id. */
  readonly startTime: bigint;
}

/** A process of which nothing is known. */
export const UNKNOWN_PROCESS: ProcessIdentity = {
  hostName: "",
  bootId: "",
  namespace: 0n,
  pid: 0,
  startTime: 0n,
};

/** The `namespace` of a process whose system tells no boot id. No kernel has such a one. */
export const BOOTLESS_NAMESPACE = 1n;

/** True for a process on a system without boot id. Only its socket beside the volume can tell its end. */
export function isBootless({ bootId, namespace }: ProcessIdentity): boolean {
  return bootId === "" && namespace === BOOTLESS_NAMESPACE;
}

/** False for a process whose end nothing on its host can prove. */
export function isTraceable(process: ProcessIdentity): boolean {
  return process.bootId !== "" || isBootless(process);
}

/** The state of a live process at one moment, as the kernel reports it. */
export interface ProcessActivity {
  /** "runnable": a thread of the process runs, or waits for a processor. "stopped": a signal or a tracer has stopped the process. */
  readonly state: "runnable" | "waiting" | "stopped";
  /** The processor time that the process has used, in milliseconds. */
  readonly ranMs: number;
}

/** Looks at the processes of this host. */
export interface Processes {
  /** This process. */
  readonly own: ProcessIdentity;
  /**
   * True if no thread of the process is running. False if one is, or if this cannot be determined, as for another host, boot or namespace.
   * It does not affect the process.
   *
   * @param rid - The member that ran in the process, which may have left evidence behind.
   */
  isGone(process: ProcessIdentity, rid?: bigint): Promise<boolean>;
  /** Like {@link isGone}, but never true for a live process. `isGone` may be true for a live process that has closed the device. */
  readonly hasExited?: ((process: ProcessIdentity, rid?: bigint) => Promise<boolean>) | undefined;
  /** True if a process that is gone has left a guard, which is still ending the work that ran under its named locks. */
  readonly hasGuard?: ((process: ProcessIdentity) => Promise<boolean>) | undefined;
  /** Undefined if the process has ended, or this kernel does not show it. The result is only used to extend waits, so it may be wrong. */
  readonly activityOf?: ((process: ProcessIdentity) => ProcessActivity | undefined) | undefined;
}

/** The member that an agent must fence. */
export interface FenceTarget {
  readonly rid: bigint;
  /** The address at which the member listened; empty if it had none. */
  readonly address: string;
  readonly process: ProcessIdentity;
  /** The machine id of its host; empty or absent when unknown. Containers and cloned hosts may share one. */
  readonly machineId?: string;
  /** The id of a later boot of the same host, in which a member is running now; empty or absent if none is known. */
  readonly currentBootId?: string;
  /** The {@link FenceAgent.tag} of the member's own agent; empty or absent if it had none. */
  readonly tag?: string;
  /** True if a live member has the same tag. */
  readonly isTagInUse?: boolean;
  /** A human-readable reason. */
  readonly reason: string;
}

/** The answer of an agent. */
export interface FenceAnswer {
  /** The member that the answer is about. */
  readonly rid: bigint;
  /** True: this member can never write to the volume again. */
  readonly isConfirmed: boolean;
  /** True if the agent deliberately spared a running host. Any other refusal is a failure, and makes the volume's status unhealthy. */
  readonly isSpared?: boolean;
  /** A human-readable explanation. */
  readonly detail: string;
}

/** A fencing attempt in progress. */
export interface Fence {
  /** Resolves with the agent's answer, or with a refusal if the agent has no answer within its time limit. Never rejects. */
  readonly answer: Promise<FenceAnswer>;
  /** Stops the agent. The answer is then a refusal. */
  readonly cancel: Cancel;
}

/** The unit that a fence agent cuts off: a whole host or one process. */
export type FenceScope = "host" | "process";

/** Cuts members off from the volume. Asking again about the same member is harmless. */
export interface FenceAgent {
  /**
   * The unit that the agent cuts off. "host" (the default): the agent is not asked about a boot in which a member is alive. "process": the
   * agent harms no other process of the host, and is asked about every dead member.
   */
  readonly scope?: FenceScope;
  /** The tag that other agents must cut off to fence this process, at most 160 bytes. It is committed before the process gets any block. */
  readonly tag?: string;
  /**
   * How long, in milliseconds, a server gives a dead member's host to start another member before it asks the agent. The default is 0, but
   * 30 s for a former server that never joined, because its process may still be opening the volume.
   */
  readonly graceMs?: number;
  /**
   * Called after an interruption of the device, before this process writes again. "holds": cutting off {@link tag} still stops the writes
   * of this process. "unknown": the check is repeated. An error ends the membership. Never rejects.
   */
  readonly checkTag?: () => Promise<"holds" | "unknown" | Error>;
  /** Begins to fence a member. */
  fence(target: FenceTarget): Fence;
}
