/*
 * A copy of a volume's file has the identity of its original, so two such disks are distinguished by their snapshots. A disk that lacks
 * the snapshots last sent is another disk, and gets its own cursor.
 */
import type { DatasetState, DatasetVersion } from "@holdfast/environment";
import { targetId } from "@holdfast/text";
import type { KnownTarget, SideListings } from "./job-targets.ts";

/** Decides which of the targets with the same identity is present. `id` is derived from that identity. */
export async function whichCopy(
  id: string,
  known: readonly KnownTarget[],
  look: () => Promise<SideListings>,
): Promise<Pick<KnownTarget, "id" | "copyOf">> {
  const copies = known.filter((each) => (each.copyOf ?? each.id) === id && each.standing !== "forgotten");
  if (copies.length === 0) return { id };
  const { source, target } = await look();
  const received = new Set(target.flatMap(snapshotsOf).map(({ guid }) => guid));
  const newest = new Set(target.map((dataset) => snapshotsOf(dataset).at(-1)?.guid));
  const fitOf = ({ bases }: KnownTarget): number =>
    Object.values(bases).filter((guid) => newest.has(guid)).length;
  // A disk may have the base of another among its older snapshots. Of two that fit equally, the last used one counts.
  const found = copies
    .filter((copy) => !isBehind(copy, source, received))
    .toSorted((a, b) => fitOf(a) - fitOf(b))
    .at(-1);
  if (found !== undefined) return { id: found.id, copyOf: found.copyOf };
  const taken = new Set(known.map((each) => each.id));
  for (let count = 1; ; count += 1) {
    const next = targetId({ job: "", storage: id, root: String(count) });
    if (!taken.has(next)) return { id: next, copyOf: id };
  }
}

/** True if the target has none of these bases, and no newer snapshot, which another job may have sent. */
function isBehind(
  { bases }: KnownTarget,
  source: readonly DatasetState[],
  received: ReadonlySet<string>,
): boolean {
  const guids = new Set(Object.values(bases));
  const expected = source.flatMap(({ versions }) => {
    const base = versions.find(({ guid }) => guids.has(guid));
    return base === undefined ? [] : versions.filter(({ order }) => order >= base.order);
  });
  return expected.length > 0 && !expected.some(({ guid }) => received.has(guid));
}

/** From older to newer. */
function snapshotsOf({ versions }: DatasetState): readonly DatasetVersion[] {
  return versions.filter(({ kind }) => kind === "snapshot").toSorted((a, b) => (a.order < b.order ? -1 : 1));
}
