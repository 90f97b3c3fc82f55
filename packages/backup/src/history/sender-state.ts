/* What a sender keeps in its volume, as JSON. A copy of the volume has it too, so it names the file that it was written in. */
import { stat } from "node:fs/promises";
import { resolve } from "node:path";
import { devicePath } from "@holdfast/block-device/internal";
import { unlessCode } from "@holdfast/platform-node/internal";
import type { Link } from "../format/names.ts";

/** The file of a volume. A disk or an export has neither field. */
export interface FileIdentity {
  readonly inode?: string | undefined;
  readonly path?: string | undefined;
}

/** The state of a volume's backup. */
export interface SenderState extends FileIdentity {
  /** The name of its history. Until it has one, `link` says how that history will relate to the others. */
  readonly history?: string | undefined;
  readonly link?: Link | undefined;
  /** When the restore that has made this volume began. It is dropped with the first piece. */
  readonly restoredMs?: number | undefined;
  /** The name of the last moment that is known to have arrived. */
  readonly moment?: string | undefined;
  /** The highest number that this volume has given to a moment of its history. It is stored before that moment is sent. */
  readonly lastNumber?: number | undefined;
  /** The name of its last claim. The database had all confirmed writes when that claim was written. */
  readonly claim?: string | undefined;
  /** Present if it did not own the address at its last round: since when it has been running like that. */
  readonly supersededMs?: number | undefined;
  /** An opening with `isCopy` writes "declared". It becomes "separate" when the copy has a history of its own. */
  readonly copy?: "declared" | "separate" | undefined;
  /** The last `keepMs` that a sender was given. Senders without one use it, so that they do not shorten the history. */
  readonly keepMs?: number | undefined;
}

/** A longer path would not fit the volume's record. */
const PATH_BYTES_MAX = 400;

/** The state in a volume's record. */
export function parseState(text: string | undefined): SenderState {
  return text ? JSON.parse(text) : {};
}

/** The number of the device is left out, because it may change with each mount. */
export async function identityOf(url: string): Promise<FileIdentity> {
  const given = devicePath(url);
  if (given === undefined) return {};
  const path = resolve(given);
  const facts = await unlessCode(stat(path, { bigint: true }), "ENOENT", "ENOTDIR", "EACCES");
  if (facts?.isFile() !== true) return {};
  return {
    inode: String(facts.ino),
    path: Buffer.byteLength(JSON.stringify(path)) > PATH_BYTES_MAX ? undefined : path,
  };
}

/** True if the file that a state was written in is still in its place. */
export async function isInPlace({ inode, path }: FileIdentity): Promise<boolean> {
  return path !== undefined && (await identityOf(path)).inode === inode;
}
