/*
 * `holdfast run`: runs a member until a signal stops it.
 */
import { CancelledError, hexId } from "@holdfast/environment/internal";
import { localProof, newSocketAddresses, startAdminServers, superOf } from "@holdfast/volume-node";
import type { Logger } from "pino";
import { onEnding } from "../ending.ts";
import { ExitCode } from "../exit-codes.ts";
import { LogOutput } from "../output/log-output.ts";
import { makeLog } from "../output/make-log.ts";
import { formatOutput } from "../output/output.ts";
import { joinToRun } from "./run-membership.ts";
import { timingOf } from "./run-times.ts";
import type { RunCommand, RunningMember, RunService } from "./running-member.ts";

/** Resolves with undefined if the service is not asked for. */
type StartService = (member: RunningMember) => Promise<RunService | undefined>;

/** They start in this order once the process is a member, and end in reverse before it leaves. */
const SERVICES: readonly StartService[] = [serveCommands, serveClients, notifySystemd];

/** If joining takes this long, the reason for the wait is logged. The line is repeated at this interval. */
const WAITING_MS = 15_000;

/**
 * Runs a member until SIGTERM or SIGINT; resolves with the exit code.
 *
 * @throws the error that keeps this process from joining, or that ended its membership.
 */
export async function runMember(command: RunCommand): Promise<number> {
  const { url, listen, name, fenceAgent, openTimeoutMs, cacheBytes, usesPageCache, logLevel } = command;
  const timing = command.times === undefined ? undefined : timingOf(command.times);
  const log = makeLog(logLevel);
  const found = await superOf(url);
  const { device } = found;
  const { fsid } = found.superBlock;
  const addresses = await newSocketAddresses({ url, device });
  const stopping = new AbortController();
  const stopped = Promise.withResolvers<void>();
  onEnding((signal) => {
    log.info({ event: "run.stopping", signal }, "stopping");
    stopping.abort(new Error(`stopped by ${signal}`));
    stopped.resolve();
  });
  const page = command.http && (await (await import("./run-http.ts")).listenForStatus(command.http, log));
  log.info({ event: "run.started", url, fsid }, "opening the volume");
  try {
    const { signal } = stopping;
    const settings = {
      listen,
      log,
      fsid,
      device,
      signal,
      ...(name === undefined ? {} : { name }),
      ...(cacheBytes === undefined ? {} : { cacheBytes }),
      usesPageCache,
      ...(timing === undefined ? {} : { timing }),
      isCopy: command.isCopy,
      ...(command.fence === undefined ? {} : { fence: command.fence }),
      ...(fenceAgent === undefined ? {} : { fenceAgent, fenceScope: command.fenceScope }),
      ...(openTimeoutMs === undefined ? {} : { openTimeoutMs }),
    };
    const waiting = setInterval(() => logWaiting(log, listen !== false), WAITING_MS);
    const membership = await joinToRun(url, settings).finally(() => clearInterval(waiting));
    try {
      const member = { command, membership, found, addresses, log, signal };
      await withServices(page === undefined ? SERVICES : [page.show, ...SERVICES], member, (services) => {
        announce(member, services);
        return Promise.race([stopped.promise, membership.ended]);
      });
    } catch (error) {
      log.error({ event: "run.lost", err: error }, "this process has lost its membership and exits");
      // The error repeats why the last membership ended.
      await membership.close().catch(() => {});
      throw error;
    }
    await membership.close();
    return ExitCode.ok;
  } catch (error) {
    // The signal came before the join, so there is no membership to end.
    if (stopping.signal.aborted && error instanceof CancelledError) return ExitCode.ok;
    throw error;
  } finally {
    await page?.close();
  }
}

function logWaiting(log: Logger, isVoter: boolean): void {
  const text = isVoter
    ? "no server yet, and this member has not been elected"
    : "no server yet, and this member does not vote: start one that does";
  log.warn({ event: "run.waiting", isVoter }, text);
}

/** Runs `use` while the services run. */
async function withServices(
  [start, ...others]: readonly StartService[],
  member: RunningMember,
  use: (services: readonly RunService[]) => Promise<void>,
): Promise<void> {
  if (start === undefined) return await use([]);
  const service = await start(member);
  if (service === undefined) return await withServices(others, member, use);
  try {
    await withServices(others, member, (later) => use([service, ...later]));
  } finally {
    await service.close();
  }
}

function announce({ command, membership, found }: RunningMember, services: readonly RunService[]): void {
  const { fsid, label } = found.superBlock;
  const { pid } = process;
  const { rid } = membership.volume;
  // The output may have no reader.
  new LogOutput(1).write(
    formatOutput(
      command.isJson,
      Object.assign({ fsid, rid, label, pid }, ...services.map(({ facts }) => facts)),
      [
        `member ${hexId(rid)} of volume ${hexId(fsid)} runs as process ${pid}; stop it with SIGTERM`,
        ...services.flatMap(({ line }) => line ?? []),
      ],
    ),
  );
}

async function serveClients(member: RunningMember): Promise<RunService | undefined> {
  const { clients } = member.command;
  return clients && (await (await import("../clients/run-service.ts")).serveListedClients(clients, member));
}

async function serveCommands({ membership, addresses, found, log }: RunningMember): Promise<RunService> {
  const admin = await startAdminServers({
    hosting: membership.hosting,
    proof: localProof(found),
    addresses,
    log,
  });
  return { facts: { socket: admin.address }, close: () => admin.close() };
}

/** It is the last service: "ready" means that all others answer. */
async function notifySystemd({ membership, log }: RunningMember): Promise<RunService | undefined> {
  if (!process.env["NOTIFY_SOCKET"]) return undefined;
  const { startNotifier } = await import("../systemd/notifier.ts");
  const { supervise } = await import("../systemd/supervision.ts");
  return supervise({ membership, notifier: startNotifier(log), environment: process.env, log });
}
