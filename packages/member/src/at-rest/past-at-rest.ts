/*
 * The snapshots of a volume at rest, read from its datasets tree. No journal holds unflushed items, so each snapshot that was taken is
 * whole.
 */
import type { PastDataset, PastPorts, SnapshotInfo } from "@holdfast/item-store";
import type { BaseRecord, BaseTable } from "@holdfast/volume";
import { baseInfo, snapshotInfo } from "../snapshots/base-info.ts";
import { refuseWrite } from "./item-store-at-rest.ts";

/** @param confirmed - Runs a read, then checks that the volume is still at rest. */
export function pastAtRest(
  bases: BaseTable,
  manifest: Awaited<ReturnType<PastPorts["manifest"]>>,
  confirmed: <T>(read: () => Promise<T>) => Promise<T>,
): PastPorts {
  const list = async ({ id }: PastDataset, kind: BaseRecord["kind"]): Promise<readonly BaseRecord[]> =>
    (await bases.decidedOf(id)).filter((base) => base.kind === kind);
  return {
    snapshots: (dataset) =>
      confirmed(async () => {
        const infos: SnapshotInfo[] = [];
        for (const base of await list(dataset, "snapshot"))
          infos.push(
            snapshotInfo(dataset.name, {
              ...base,
              holds: await bases.holds(base),
              isEphemeral: await bases.isEphemeral(base),
            }),
          );
        return infos;
      }),
    bookmarks: async (dataset) =>
      (await confirmed(() => list(dataset, "bookmark"))).map((base) => baseInfo(dataset.name, base)),
    async open({ dataset, kind, name, guid }) {
      const base = await confirmed(() => bases.find({ dataset: dataset.id, kind, name }, guid));
      return base && { guid: base.guid, cut: base.cut, manifestVersion: manifest.version };
    },
    manifest: () => Promise.resolve(manifest),
    take: refuseWrite,
    bookmark: refuseWrite,
    destroy: refuseWrite,
    hold: refuseWrite,
    release: refuseWrite,
    restore: refuseWrite,
  };
}

/** The name of a hidden pseudo-snapshot, through which a salvaged volume exposes a dataset's current items. */
export const PRESENT = "present-7c41e09a5d2b86f3";

/** Adds the snapshot {@link PRESENT} to these ports. Its content never changes, because the reader stays at one commit. */
export function withPresent(ports: PastPorts, confirm: () => Promise<void>): PastPorts {
  return {
    ...ports,
    async open(wanted) {
      if (wanted.name !== PRESENT) return await ports.open(wanted);
      await confirm();
      return { guid: PRESENT, cut: Infinity, manifestVersion: 0n };
    },
  };
}
