/*
 * A member that stands still with a cached value until another member has replaced it, and reads again at once. If a server gave it up by
 * the wrong times, its lease is still running then (G5). Ordinary faults last for a drawn time, and rarely end within that gap.
 */
import type { AbsenceOptions } from "./absence.ts";
import type { Fleet, Host } from "./fleet.ts";
import { STANDSTILL_KEY } from "./key-space.ts";

/** By then every server has cut the connection, so no revocation waits for the member when it goes on. A successor sends none. */
const CUT_AFTER_MS = 900;

/** Longer than any server waits for any member. */
const STANDSTILL_MAX_MS = 5500;

/** So many standstills of other members begin with the server's death: its successor knows their times only from the volume. */
const FAIL_OVER_PROBABILITY = 0.4;
const RESTART_MS = 300;

/** Plays one standstill of a member, unless the faults are over before it begins. */
export async function playStandstill(
  client: number,
  options: AbsenceOptions,
  isOver: () => boolean,
): Promise<void> {
  const { world, fleet, calls, random, newWrite } = options;
  const [host, ...others] = random.shuffle(fleet.up());
  const server = await serverOf(fleet);
  const isFailOver = server !== host && random.chance(FAIL_OVER_PROBABILITY);
  const rival = others.find((other) => !isFailOver || other !== server);
  if (host === undefined || rival === undefined || server === undefined) return;
  await calls.get(host, client, STANDSTILL_KEY);
  const { process } = host;
  if (process === undefined || isOver()) return;
  process.pause(false);
  if (isFailOver) fleet.kill(server, { restartMs: RESTART_MS });
  else if (host !== server) await world.sleep(CUT_AFTER_MS);
  const written = calls.write(rival, client, [newWrite(STANDSTILL_KEY)]);
  await Promise.race([written, world.sleep(STANDSTILL_MAX_MS)]);
  process.resume();
  await written;
  await calls.get(host, client, STANDSTILL_KEY);
}

async function serverOf(fleet: Fleet): Promise<Host | undefined> {
  for (const host of fleet.up()) if ((await host.member?.status())?.isServing === true) return host;
  return undefined;
}
