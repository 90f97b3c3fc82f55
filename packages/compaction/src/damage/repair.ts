/* Runs a repair job, which rewrites a damaged segment with its intact rows and a deletion for each lost key. */
import { cutsOf, type ItemCursor, seqOfCuts } from "@holdfast/segment";
import { keyAt, seqAt, valueAt } from "@holdfast/segment/stable";
import { compareBytes } from "@holdfast/wire-format/stable";
import { checkJob } from "../check-job.ts";
import type { CompactionJob, CompactionResult } from "../compaction-job.ts";
import { CompactionJobError } from "../errors.ts";
import type { ManifestView } from "../manifest-view.ts";
import { Pace } from "../pace.ts";
import { runCompaction } from "../run.ts";
import type { CompactionPorts } from "../ports.ts";
import { type Assessment, assessSegment, type LostKey } from "./assess.ts";

type Row = Pick<ItemCursor, "key" | "seq" | "value">;

/**
 * Like {@link runCompaction}, for a job with a `lostCount`. It gives up only the rows that the server has found lost (V19).
 *
 * @param newestView - Fetches the newest manifest.
 */
export async function runRepair(
  job: CompactionJob,
  ports: CompactionPorts,
  newestView: () => Promise<ManifestView>,
): Promise<CompactionResult> {
  checkJob(job);
  const { past, upper } = job;
  const pace = new Pace(ports);
  const bases =
    past?.known === undefined ? new Map(past?.bases.map((each) => [each.dataset, each])) : undefined;
  const assessment = await assessSegment(upper[0]?.id ?? 0n, {
    device: ports.device,
    fsid: ports.fsid,
    look: async () => ({ view: await newestView(), bases }),
    pause: () => pace.rest(),
    includesSound: true,
  });
  if (assessment === undefined || !isAsOrdered(assessment, job))
    throw new CompactionJobError(job.id, "the damage of its segment is not what the server has found");
  return await runCompaction(job, { ...ports, input: cursorOf(rowsOf(assessment, job)) });
}

function isAsOrdered({ salvage, isTooWide }: Assessment, { lostCount, lostMark }: CompactionJob): boolean {
  return !isTooWide && salvage.lostCount === lostCount && salvage.mark === (lostMark ?? salvage.mark);
}

async function* rowsOf({ salvage, keys }: Assessment, { past }: CompactionJob): AsyncGenerator<Row> {
  const deletionOf = ({ key, deletion }: LostKey): Row => ({
    key,
    seq: past === undefined ? 0n : seqOfCuts(deletion),
    value: undefined,
  });
  const waiting = keys.map(deletionOf).reverse();
  for await (const position of salvage.soundRows()) {
    const [key, seq] = [keyAt(position), seqAt(position)];
    for (let next = waiting.at(-1); next && compareBytes(next.key, key) < 0; next = waiting.at(-1)) {
      waiting.pop();
      yield next;
    }
    yield {
      key,
      seq: past === undefined ? seq : seqOfCuts(cutsOf(salvage.ref, seq)),
      value: valueAt(position),
    };
  }
  yield* waiting.reverse();
}

function cursorOf(rows: AsyncGenerator<Row>): ItemCursor {
  const cursor = {
    key: new Uint8Array(0),
    seq: 0n,
    value: undefined,
    async next(): Promise<boolean> {
      const row = await rows.next();
      if (row.done !== true) Object.assign(cursor, row.value);
      return row.done !== true;
    },
  };
  return cursor;
}
