/* The status of a database. It always answers: if the server or the disk does not, that is the status. */
import { withAnySignal } from "@holdfast/environment/internal";
import {
  type DatabaseStatus,
  healthOf,
  readContents,
  sourceOfMember,
  unknownHealth,
} from "@holdfast/monitoring";
import type { VolumePort } from "@holdfast/volume-node";
import type { SharedVolume } from "../opening/shared-volume.ts";

/** An election or a recovery usually ends within this many milliseconds. */
const WAIT_MS = 5000;

export async function statusOf(
  shared: SharedVolume,
  given: AbortSignal | undefined,
): Promise<DatabaseStatus> {
  const { lasting, found } = shared;
  const [heldUp, over] = [Promise.withResolvers<DatabaseStatus>(), new AbortController()];
  const cancel = lasting.waits?.whenHeldUp(WAIT_MS, (problem) =>
    heldUp.resolve(unknownHealth(found.url, problem)),
  );
  const read = async (volume: VolumePort, signal: AbortSignal): Promise<DatabaseStatus> => {
    const status = await volume.member.status({ signal });
    const health = healthOf(
      status,
      found.url,
      await readContents(sourceOfMember(volume.member, signal), shared.wallMs()),
    );
    const problem = lasting.waits?.problem;
    return problem === undefined
      ? health
      : { ...health, isHealthy: false, problems: [problem, ...health.problems] };
  };
  const answer = withAnySignal([given, over.signal], (signal) =>
    lasting.repeat((volume) => read(volume, signal), signal),
  );
  try {
    return await Promise.race([answer, heldUp.promise]);
  } catch (error) {
    const problem = given?.aborted === true ? undefined : lasting.waits?.problem;
    if (problem === undefined) throw error;
    return unknownHealth(found.url, problem);
  } finally {
    cancel?.();
    over.abort();
  }
}
