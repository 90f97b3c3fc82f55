/*
 * The service with which `holdfast run` answers clients without the disk. It picks up changes to the file that lists
 * the clients and to their key files, and restarts with each new membership of the process.
 */
import { stat } from "node:fs/promises";
import { CancelledError, type Logger, sleep } from "@holdfast/environment";
import { nodeClock } from "@holdfast/platform-node";
import type { AllowedClient } from "@holdfast/remote";
import { readSettingsText } from "@holdfast/replication-jobs";
import type { RunningMember, RunService } from "../commands/running-member.ts";
import { parseClients, withKey } from "./clients-file.ts";

/** How often the files are polled. Polling also works on shared file systems, and notices symbolic links that were redirected. */
const POLL_EVERY_MS = 1000;

/** The result of reading the file of clients and its key files once. */
interface Reading {
  readonly paths: readonly string[];
  /** The {@link stampOf} each path, taken before the file was read. */
  readonly stamps: readonly string[];
  readonly clients: readonly AllowedClient[];
  /** The errors of unreadable key files. They are not thrown, because that would keep another key from being revoked. */
  readonly errors: readonly unknown[];
}

/** Serves the clients of a file until it is closed. */
export async function serveListedClients(
  { path, listen }: { readonly path: string; readonly listen: string },
  { membership, log }: RunningMember,
): Promise<RunService> {
  let reading = await read(path, log);
  if (reading.errors.length > 0) throw reading.errors[0];
  let { volume } = membership;
  const settings = { log, outlastsDiskFailure: true };
  let service = await volume.serveClients({ ...settings, listen, clients: reading.clients });
  const { address } = service;
  const stopping = new AbortController();
  const following = Promise.all([repeat(followFiles), repeat(followMembership)]);
  return {
    facts: { clientsAddress: address },
    line: `clients connect to ${address}`,
    async close() {
      stopping.abort();
      await following;
      await service.close();
    },
  };

  async function followFiles(): Promise<void> {
    const stamps = await Promise.all(reading.paths.map(stampOf));
    if (stamps.join() === reading.stamps.join()) return;
    reading = await read(path, log);
    await service.setClients(reading.clients);
    log.info(
      { event: "clients.reloaded", path, count: reading.clients.length },
      "the keys of clients have changed",
    );
    for (const err of reading.errors)
      log.error({ event: "clients.key-unreadable", err }, "a client is refused until its key file is fixed");
  }

  async function followMembership(): Promise<void> {
    const next = membership.volume;
    if (next === volume || next.hasEnded) return;
    await service.close();
    service = await next.serveClients({ ...settings, listen: address, clients: reading.clients });
    volume = next;
    await service.setClients(reading.clients);
  }

  /**
   * Calls `step` at the polling interval until the service stops. It goes on after a failure, which is logged unless
   * the previous call failed in the same way.
   */
  async function repeat(step: () => Promise<void>): Promise<void> {
    for (let reason = ""; ;) {
      try {
        await sleep(nodeClock, POLL_EVERY_MS, stopping.signal);
        await step();
        reason = "";
      } catch (error) {
        if (error instanceof CancelledError) return;
        if (String(error) !== reason)
          log.error({ event: "clients.not-updated", err: error }, "the service for clients stays as it was");
        reason = String(error);
      }
    }
  }
}

async function read(path: string, log: Logger): Promise<Reading> {
  const stamps = [await stampOf(path)];
  const listed = parseClients(path, await readSettingsText(path));
  const clients: AllowedClient[] = [];
  const errors: unknown[] = [];
  for (const client of listed) {
    stamps.push(await stampOf(client.keyFile));
    await withKey(client, log).then(
      (allowed) => clients.push(allowed),
      (error: unknown) => errors.push(error),
    );
  }
  return { paths: [path, ...listed.map(({ keyFile }) => keyFile)], stamps, clients, errors };
}

/** A text that changes whenever the file does: its inode, size and change time, or the error of `stat`. */
function stampOf(path: string): Promise<string> {
  return stat(path).then(({ ino, size, ctimeMs }) => `${ino} ${size} ${ctimeMs}`, String);
}
