/*
 * Ports that can confirm that a process will never write again: its own host, and an agent that can cut it off.
 *
 * The cluster continues without a silent member in any case; a confirmation is needed only to reuse its blocks. Silence is never evidence:
 * both ports confirm only when they are certain.
 */
import type { Cancel } from "./ports.ts";

/** Identifies a process or thread among all that ever ran on its host. */
export interface ProcessIdentity {
  /** Name of the host, for people. */
  readonly hostName: string;
  /** New at each start of the host's kernel; empty when it is not known. */
  readonly bootId: string;
  /** The namespace of the process id and the ticks: containers on one kernel may each have their own. 0 if unknown. */
  readonly namespace: bigint;
  /** 0 when not known. */
  readonly pid: number;
  /** When it started, in the kernel's ticks since its own start: tells a process from a later one with its id. */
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

/** What the kernel says of a living process at one moment. */
export interface ProcessActivity {
  /** "runnable": a thread of it runs, or waits for a processor. "stopped": a signal or a tracer holds it. */
  readonly state: "runnable" | "waiting" | "stopped";
  /** The processor time that it has used, in milliseconds. */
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
  /** Like {@link isGone}, which may also count a living process that has closed the device. This never does. */
  readonly hasExited?: ((process: ProcessIdentity, rid?: bigint) => Promise<boolean>) | undefined;
  /** True if a process that is gone has left a guard, which is still ending the work that ran under its named locks. */
  readonly hasGuard?: ((process: ProcessIdentity) => Promise<boolean>) | undefined;
  /** Undefined if the process has ended, or this kernel does not show it. It only lengthens waits, so it may err. */
  readonly activityOf?: ((process: ProcessIdentity) => ProcessActivity | undefined) | undefined;
}

/** The member that an agent must fence. */
export interface FenceTarget {
  readonly rid: bigint;
  /** Where it listened; empty without an address. */
  readonly address: string;
  readonly process: ProcessIdentity;
  /** The machine id of its host; empty or absent when unknown. Containers and cloned hosts may share one. */
  readonly machineId?: string;
  /** The later boot of its host in which a member lives now; empty or absent when none is known. */
  readonly currentBootId?: string;
  /** The {@link FenceAgent.tag} of the member's own agent; empty or absent if it had none. */
  readonly tag?: string;
  /** True if a member that lives has the same tag. */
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
  /** True if it left a living host alone on purpose. Any other refusal is a failure, and makes the volume's status unhealthy. */
  readonly isSpared?: boolean;
  /** A human-readable explanation. */
  readonly detail: string;
}

/** An agent at work. */
export interface Fence {
  /** Resolves when the agent knows, or with a refusal when it does not within its time. Never rejects. */
  readonly answer: Promise<FenceAnswer>;
  /** Ends the agent; the answer is a refusal then. */
  readonly cancel: Cancel;
}

/** What a fence agent cuts off. */
export type FenceScope = "host" | "process";

/** Cuts members off from the volume. Asking again about the same member is harmless. */
export interface FenceAgent {
  /**
   * What it cuts off. "host", the default: it is not asked about a boot in which a member lives. "process": it harms no other process of the
   * host, and is asked about every dead member.
   */
  readonly scope?: FenceScope;
  /** What the agents of others must cut to fence this process, at most 160 bytes. It is committed before the process gets any block. */
  readonly tag?: string;
  /**
   * How long a server leaves a dead member's host time to start another member, before it asks, in milliseconds. Default 0, but 30 s for a
   * former server that never joined: its process may still be opening the volume.
   */
  readonly graceMs?: number;
  /**
   * Called after an interruption of the device, before this process writes again. "holds": a cut of {@link tag} still stops its writes.
   * "unknown" is asked again. An error ends the membership. Never rejects.
   */
  readonly checkTag?: () => Promise<"holds" | "unknown" | Error>;
  /** Begins to fence a member. */
  fence(target: FenceTarget): Fence;
}
