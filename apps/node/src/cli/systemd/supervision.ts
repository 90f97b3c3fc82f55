/*
 * Notifies systemd that a member is ready, alive and stopping.
 *
 * A member is alive if its server answers a request, or if it knows that it has no server. A restart would not bring a server back, and
 * between hosts it would leave blocks in quarantine.
 */
import { hexId, type Logger } from "@holdfast/environment/internal";
import { access } from "node:fs/promises";
import type { Notifier } from "./notifier.ts";

/** The part of the current membership that supervision uses. */
export interface SupervisedMember {
  readonly rid: bigint;
  report(): { readonly isConnected: boolean; readonly isServing: boolean };
  status(): Promise<unknown>;
}

/** The dependencies of supervision. */
export interface SupervisionOptions {
  readonly membership: { readonly volume: SupervisedMember };
  readonly notifier: Notifier;
  readonly environment: NodeJS.ProcessEnv;
  readonly log: Logger;
}

/** Probes in one period of the watchdog, so that two may fail. */
const PROBE_COUNT = 4;

/** Longest interval between updates of the status line, even without a watchdog. */
const PROBE_MS_MAX = 15_000;

/** Reports readiness, and then liveness until it is closed. */
export function supervise({ membership, notifier, environment, log }: SupervisionOptions): {
  close(): Promise<void>;
} {
  let [isAsking, isClosed] = [false, false];
  const probe = async (): Promise<void> => {
    // All I/O on files passes the thread pool.
    await access("/");
    const { volume } = membership;
    if (volume.report().isConnected) {
      if (isAsking) throw new Error("the server is connected and has not answered the last probe");
      isAsking = true;
      await volume.status().finally(() => (isAsking = false));
    }
    if (!isClosed) notifier.send("WATCHDOG", statusOf(volume));
  };
  const warn = (error: unknown): void =>
    log.warn({ event: "run.probe-failed", err: error }, "the watchdog gets no sign of life");
  const timer = setInterval(() => void probe().catch(warn), probeMsOf(environment));
  notifier.send("READY", statusOf(membership.volume));
  return {
    close() {
      isClosed = true;
      clearInterval(timer);
      notifier.send("STOPPING", "leaving the volume");
      notifier.close();
      return Promise.resolve();
    },
  };
}

/** WATCHDOG_PID is not compared: behind a wrapper such as npx it names a parent that sends nothing. */
function probeMsOf(environment: NodeJS.ProcessEnv): number {
  const periodMs = Number(environment["WATCHDOG_USEC"]) / 1000;
  return periodMs > 0 ? Math.min(periodMs / PROBE_COUNT, PROBE_MS_MAX) : PROBE_MS_MAX;
}

function statusOf(member: SupervisedMember): string {
  const { isConnected, isServing } = member.report();
  const role = isServing ? "serves" : "is connected to the server";
  return `member ${hexId(member.rid)} ${isConnected ? role : "waits for a server"}`;
}
