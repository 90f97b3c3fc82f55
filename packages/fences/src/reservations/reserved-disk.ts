/* What SCSI and NVMe have in common. A key belongs to a host's connection to the disk, and only a host with a key may write. */
import type { ProgramResult } from "@holdfast/host/internal";
import { FenceSetupError } from "../fence-setup-error.ts";

/** Runs `sg_persist` or `nvme` with these arguments. */
export type RunTool = (args: readonly string[], signal: AbortSignal) => Promise<ProgramResult>;

/** The keys and the reservation of a disk. */
export interface DiskReservationState {
  readonly keys: readonly bigint[];
  /** "registrants": of the type that {@link ReservedDisk.reserve} takes. */
  readonly reservation: "none" | "registrants" | "other";
}

/** How the disk has answered a command. It has changed nothing unless "done". */
export type Outcome = "done" | "conflict" | "unsupported";

/** One host's request to remove the key of another. */
export interface Preemption {
  readonly own: bigint;
  readonly victim: bigint;
  /** "preempt-and-abort" also ends the victim's commands that the disk has accepted. */
  readonly action: "preempt" | "preempt-and-abort";
}

/** The reservation commands of one disk. Each throws {@link FenceSetupError} for an answer that is no {@link Outcome}. */
export interface ReservedDisk {
  readonly path: string;
  read(signal: AbortSignal): Promise<DiskReservationState>;
  /** True if keys and reservation outlast a restart of the storage. Undefined if only a registration can tell. */
  isPersistent(signal: AbortSignal): Promise<boolean | undefined>;
  /** Replaces the key with itself: "done" proves that this host has it. It never registers a host. */
  renew(key: bigint, signal: AbortSignal): Promise<Outcome>;
  /** Gives this host the key, in place of any other. */
  register(key: bigint, signal: AbortSignal): Promise<Outcome>;
  /** Takes a reservation under which all may read, and registered hosts may write. */
  reserve(key: bigint, signal: AbortSignal): Promise<Outcome>;
  preempt(preemption: Preemption, signal: AbortSignal): Promise<Outcome>;
}

/** The error for a tool that has failed. */
export function toolFailure(command: string, { code, errors }: ProgramResult): FenceSetupError {
  return new FenceSetupError({
    problem: `${command} ended with code ${code}: ${errors.replaceAll(/\s+/g, " ")}`,
    remedy: /not permitted|permission denied/i.test(errors)
      ? "run as root, or in a privileged container"
      : "check that this host reaches the disk, and that the disk has persistent reservations",
  });
}

/** The error for an answer that cannot be trusted. */
export function unreadableAnswer(command: string): FenceSetupError {
  return new FenceSetupError({
    problem: `the output of ${command} is incomplete or has an unknown form`,
    remedy: "run that command, and report its output and version",
  });
}
