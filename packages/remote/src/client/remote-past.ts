/* The snapshots and bookmarks of a client's dataset, as calls to a member. */
import {
  type OpenedDataset,
  type PastPort,
  SnapshotError,
  type SnapshotInfo,
  type SnapshotPort,
  unknownBase,
  type WantedBase,
} from "@holdfast/item-store/internal";
import { cloneSnapshot, rollBack } from "../calls/restore-calls.ts";
import {
  createBookmark,
  destroyBookmark,
  destroySnapshot,
  listBookmarks,
  listSnapshots,
  setHold,
  takeSnapshot,
} from "../calls/snapshot-calls.ts";
import { forMembers } from "../errors.ts";
import type { Connection } from "./connection.ts";
import { remoteChanges, textOf } from "./remote-changes.ts";
import { RemoteReads } from "./remote-reads.ts";

/** The member does not report the progress of a rollback or a clone. */
export function remotePast(connection: Connection, { name: dataset, id }: OpenedDataset): PastPort {
  const [{ calls }, within] = [connection, { dataset, id }];
  const past: PastPort = {
    take(name, { recursive = false, ephemeral, signal }) {
      if (ephemeral !== undefined) forMembers("ephemeral");
      return calls.ask(takeSnapshot, { ...within, name, recursive }, { signal });
    },
    snapshots: async (signal) => (await calls.ask(listSnapshots, within, { signal })).found,
    bookmarks: async (signal) => (await calls.ask(listBookmarks, within, { signal })).found,
    bookmark: (source, name, signal) =>
      calls.ask(createBookmark, { ...within, source: textOf(source), name, guid: source.guid }, { signal }),
    destroy: ({ kind, name, guid }, { recursive = false, signal }) =>
      kind === "snapshot"
        ? calls.ask(destroySnapshot, { ...within, name, guid, recursive }, { signal })
        : calls.ask(destroyBookmark, { ...within, name, guid }, { signal }),
    setHold: ({ name, guid }, tag, isHeld, signal) =>
      calls.ask(setHold, { ...within, name, guid, tag, isHeld }, { signal }),
    at: (snapshot) => remoteSnapshot(connection, past, snapshot),
    changes: (wanted) => remoteChanges(calls, past, wanted),
    async restore({ name, guid }, newName, { demote = false, signal }) {
      if (newName !== undefined)
        return (await calls.ask(cloneSnapshot, { ...within, name, guid, newName }, { signal })).id;
      await calls.ask(rollBack, { ...within, name, guid, demote }, { signal });
      return id;
    },
  };
  return past;
}

function remoteSnapshot(connection: Connection, past: PastPort, wanted: WantedBase): SnapshotPort {
  const { dataset, name } = wanted;
  let boundGuid: string | undefined;
  const info = async (signal: AbortSignal | undefined): Promise<SnapshotInfo> => {
    const all = await past.snapshots(signal);
    const guid = boundGuid ?? wanted.guid;
    const found = all.find((other) => other.name === name && (guid === undefined || other.guid === guid));
    if (found === undefined)
      throw boundGuid === undefined
        ? unknownBase(wanted)
        : new SnapshotError("ERR_HOLDFAST_SNAPSHOT_DESTROYED", { dataset: dataset.name, name });
    boundGuid = found.guid;
    return found;
  };
  const reads = new RemoteReads(connection, async (signal) => ({
    dataset,
    snapshot: { name, guid: boundGuid ?? (await info(signal)).guid },
  }));
  return Object.assign(reads, { info });
}
