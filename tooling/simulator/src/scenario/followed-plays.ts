/*
 * A follower that still reads the feed of a deposed server. That server then lands a write that no replay finds, and its check fails. If the
 * write entered the feed before the check, the follower reads it meanwhile (D31). Ordinary clients rarely read within that millisecond.
 */
import type { AbsenceOptions } from "./absence.ts";
import type { Host } from "./fleet.ts";
import { FOLLOWED_KEY } from "./key-space.ts";
import { timingOf } from "./member-timing.ts";

/** Enough hand-overs to get a range served, and enough shipped reads to follow it. */
const WRITES_EACH = 3;
const READS = 12;
const READ_GAP_MS = 3;

/** A shorter lease does not outlast an election and a replay. */
const LONG_LEASE_MS = 2000;

const ELECTION_MAX_MS = 2000;
const ELECTION_POLL_MS = 50;
const REPLAY_MS = 200;

/** The follower reads about once for each request to the device, until it has met the next server. */
const LATE_READS = 12;
const LATE_READ_GAP_MS = 0.1;

/** Gets the range of {@link FOLLOWED_KEY} served, and makes `host` follow it. */
export async function follow(
  client: number,
  { host, rival }: { readonly host: Host; readonly rival: Host },
  { world, calls, newWrite }: AbsenceOptions,
): Promise<void> {
  for (let count = 0; count < WRITES_EACH; count++)
    for (const writer of [host, rival]) await calls.write(writer, client, [newWrite(FOLLOWED_KEY)]);
  for (let count = 0; count < READS; count++) {
    await calls.get(host, client, FOLLOWED_KEY);
    await world.sleep(READ_GAP_MS);
  }
}

/** Plays one late write, as the clients `client` and `client - 1`. False if the members that are up do not fit. */
export async function playLateWrite(
  client: number,
  options: AbsenceOptions,
  isOver: () => boolean,
): Promise<boolean> {
  const { world, fleet, calls, newWrite } = options;
  const server = await serverAmong(fleet.up());
  const host = fleet.up().find((other) => other !== server && leasesOf(other).leaseMs >= LONG_LEASE_MS);
  const voters = fleet.up().filter((other) => other !== server && other !== host && other.isVoter);
  const [rival] = voters;
  if (server === undefined || host === undefined || rival === undefined) return false;
  await follow(client, { host, rival }, options);
  if (isOver()) return true;
  const processes = [server.process, host.process];
  for (const process of processes) process?.pause(false);
  const written = calls.write(server, client - 1, [newWrite(FOLLOWED_KEY)]);
  const untilMs = world.nowMs + ELECTION_MAX_MS;
  while (world.nowMs < untilMs && (await serverAmong(voters)) === undefined)
    await world.sleep(ELECTION_POLL_MS);
  await world.sleep(leasesOf(server).ownLeaseMs + REPLAY_MS);
  for (const process of processes) process?.resume();
  for (let count = 0; count < LATE_READS; count++) {
    await world.sleep(LATE_READ_GAP_MS);
    await calls.get(host, client, FOLLOWED_KEY);
  }
  await written;
  await calls.get(rival, client, FOLLOWED_KEY);
  return true;
}

/** The first of these hosts that serves, by its own word. */
export async function serverAmong(hosts: readonly Host[]): Promise<Host | undefined> {
  for (const host of hosts) if ((await host.member?.status())?.isServing === true) return host;
  return undefined;
}

function leasesOf({ process }: Host): { readonly leaseMs: number; readonly ownLeaseMs: number } {
  return process === undefined ? { leaseMs: 0, ownLeaseMs: 0 } : timingOf({ hasMixedTimes: true }, process);
}
