/*
 * A member that stands still with a cached or followed value until another member has replaced it, and reads again at once. If a server gave
 * it up by the wrong times, its lease is still running then (G5, G6). Ordinary faults last for a drawn time, and rarely end within that gap.
 */
import type { AbsenceOptions } from "./absence.ts";
import type { Host } from "./fleet.ts";
import { follow, playLateWrite, serverAmong } from "./followed-plays.ts";
import { FOLLOWED_KEY, STANDSTILL_KEY } from "./key-space.ts";

/** Who stands still, and who replaces the value. */
interface Cast {
  readonly host: Host;
  readonly rival: Host;
  readonly server: Host;
  readonly key: string;
  /** True: the server dies, and its successor knows the times of `host` only from the volume. */
  readonly isFailOver: boolean;
}

/** By then every server has cut the connection, so no revocation waits for the member when it goes on. A successor sends none. */
const CUT_AFTER_MS = 900;

/** Longer than any server waits for any member. */
const STANDSTILL_MAX_MS = 5500;

/** So many standstills of other members begin with the server's death. */
const FAIL_OVER_PROBABILITY = 0.4;
const RESTART_MS = 300;

/** Of those, so many are a follower's. Only a dead server leaves its feed readable. */
const FOLLOWER_PROBABILITY = 0.5;

/** The chances of the two plays that need three members. */
const DEPUTY_PROBABILITY = 0.2;
const LATE_WRITE_PROBABILITY = 0.3;

/** Plays one standstill of a member, unless the faults are over before it begins. */
export async function playStandstill(
  client: number,
  options: AbsenceOptions,
  isOver: () => boolean,
): Promise<void> {
  const { world, fleet, calls, random, newWrite } = options;
  if (random.chance(LATE_WRITE_PROBABILITY) && (await playLateWrite(client, options, isOver))) return;
  const pair = random.chance(DEPUTY_PROBABILITY) ? await prepareDeputy(client, options) : undefined;
  const cast = pair ?? (await prepare(client, options));
  if (cast === undefined) return;
  const { host, rival, server, key, isFailOver } = cast;
  await calls.get(host, client, key);
  const { process } = host;
  if (process === undefined || isOver()) return;
  process.pause(false);
  if (isFailOver) fleet.kill(server, { restartMs: RESTART_MS });
  else if (host !== server) await world.sleep(CUT_AFTER_MS);
  const written = calls.write(rival, client, [newWrite(key)]);
  await Promise.race([written, world.sleep(STANDSTILL_MAX_MS)]);
  process.resume();
  await written;
  await calls.get(host, client, key);
}

/** Undefined if too few members are up. */
async function prepare(client: number, options: AbsenceOptions): Promise<Cast | undefined> {
  const { fleet, random } = options;
  const [host, ...others] = random.shuffle(fleet.up());
  const server = await serverAmong(fleet.up());
  const isFailOver = server !== host && random.chance(FAIL_OVER_PROBABILITY);
  const rival = others.find((other) => !isFailOver || other !== server);
  if (host === undefined || rival === undefined || server === undefined) return undefined;
  const cast = { host, rival, server, key: STANDSTILL_KEY, isFailOver };
  if (!isFailOver || !random.chance(FOLLOWER_PROBABILITY)) return cast;
  await follow(client, cast, options);
  return { ...cast, key: FOLLOWED_KEY };
}

/** The server hands over to a deputy, which dies while its principal stands still. */
async function prepareDeputy(client: number, options: AbsenceOptions): Promise<Cast | undefined> {
  const { fleet, random } = options;
  const host = await serverAmong(fleet.up());
  const [server, rival] = random.shuffle(fleet.up().filter((other) => other !== host && other.isVoter));
  const rid = server?.process?.rid;
  if (host === undefined || server === undefined || rival === undefined || rid === undefined)
    return undefined;
  await fleet.call(host, (member) => member.handOver?.(rid, STANDSTILL_MAX_MS));
  await follow(client, { host, rival }, options);
  return { host, rival, server, key: FOLLOWED_KEY, isFailOver: true };
}
