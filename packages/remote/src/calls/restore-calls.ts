/* Rollbacks and clones. The member copies the items; the end of the caller's session cancels the copy. */
import type { RestoreProgress } from "@holdfast/item-store/internal";
import { bool, openMessage, optional, uint53, uint64 } from "@holdfast/wire-format/internal";
import { type Base, IN_DATASET } from "../messages/in-dataset.ts";
import { Word } from "../messages/kinds.ts";
import { toManage, toRead, toWrite } from "../rights.ts";
import type { Call } from "./call.ts";

const RESTORED = { ...IN_DATASET, name: Word, guid: optional(Word) };
const PROGRESS = { itemCount: uint53, sizeBytes: uint53 };

/** Gives a dataset the content of a snapshot. */
export const rollBack: Call<Base & { demote: boolean }, RestoreProgress> = {
  command: 170,
  kind: "write",
  isBulk: true,
  isLong: true,
  request: openMessage("RollBack", { ...RESTORED, demote: bool }),
  reply: openMessage("RolledBack", PROGRESS),
  needs: ({ dataset }) => [toManage("dataset", dataset)],
  async run({ dataset, id, name, guid, demote }, { client, signal }) {
    const items = await client.openings.present(dataset, id);
    let copied: RestoreProgress = { itemCount: 0, sizeBytes: 0 };
    await items.rollback(name, { guid, demote, signal, onProgress: (now) => void (copied = now) });
    return copied;
  },
};

/** Copies a snapshot into a new dataset, and returns its id. */
export const cloneSnapshot: Call<Base & { newName: string }, RestoreProgress & { id: bigint }> = {
  command: 171,
  kind: "write",
  isBulk: true,
  isLong: true,
  request: openMessage("CloneSnapshot", { ...RESTORED, newName: Word }),
  reply: openMessage("Cloned", { ...PROGRESS, id: uint64 }),
  needs: ({ dataset, newName }) => [toRead("dataset", dataset), toWrite("dataset", newName)],
  async run({ dataset, id, name, guid, newName }, { client, signal }) {
    const items = await client.openings.present(dataset, id);
    let copied: RestoreProgress = { itemCount: 0, sizeBytes: 0 };
    const clone = await items.clone(name, newName, {
      guid,
      signal,
      onProgress: (now) => void (copied = now),
    });
    return { ...copied, id: (await clone.info()).id };
  },
};
