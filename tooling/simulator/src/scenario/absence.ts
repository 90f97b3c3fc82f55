/*
 * A member that takes a lock, falls silent beyond its deadline, and then uses the lock again. The other clients share their keys, so
 * they would hardly ever leave a silent member's locks alone for so long.
 */
import { DEFAULT_MEMBER_TIMING } from "@holdfast/volume/internal";
import type { RandomStream } from "../world/random-stream.ts";
import type { ClientCalls, ClientCallsOptions } from "./client-calls.ts";
import type { KeyWrite } from "./cluster.ts";
import type { Host } from "./fleet.ts";
import { ABSENCE_KEY } from "./key-space.ts";

const { session, memberTimeoutMs } = DEFAULT_MEMBER_TIMING;

/** Silence after which a courtesy begins at the earliest. */
const AWAY_AFTER_MS = session.peerTimeoutMs + memberTimeoutMs;

/** What an absence works with. */
export interface AbsenceOptions extends Pick<ClientCallsOptions, "world" | "fleet"> {
  readonly calls: ClientCalls;
  readonly random: RandomStream;
  readonly newWrite: (key: string) => KeyWrite;
}

/** Plays one absence of the member on `host`. In half of them another member writes its key meanwhile. */
export async function playAbsence(host: Host, client: number, options: AbsenceOptions): Promise<void> {
  const { world, fleet, calls, random, newWrite } = options;
  const write = (through: Host): Promise<void> => calls.write(through, client, [newWrite(ABSENCE_KEY)]);
  const read = (): Promise<void> => calls.get(host, client, ABSENCE_KEY);
  // Only a lock for reading outlasts the scans of other clients.
  await (random.chance(0.3) ? write(host) : read());
  host.process?.pause(false);
  await world.sleep(AWAY_AFTER_MS + random.range(-100, 500));
  const rival = random.chance(0.5) ? random.pick(fleet.up()) : undefined;
  const written = rival === undefined ? undefined : write(rival);
  // The return may cross the eviction.
  await world.sleep(random.range(0, 50));
  host.process?.resume();
  await written;
  if (host.member !== undefined) await read();
}
