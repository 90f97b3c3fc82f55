/*
 * The state that a sender stores in its volume, as JSON. A copy of the volume has the same state, so the state records
 * the file that it was written in, by which a copy is recognised.
 */
import { stat } from "node:fs/promises";
import { resolve } from "node:path";
import { devicePath } from "@holdfast/block-device/internal";
import { encodeJson, unlessError } from "@holdfast/environment/internal";
import type { BackupParts, Member } from "@holdfast/member/internal";
import type { BackupStop } from "@holdfast/volume/internal";
import type { Link } from "../format/names.ts";

/** The file of a volume. A disk or an export has neither field. */
export interface FileIdentity {
  readonly inode?: string | undefined;
  readonly path?: string | undefined;
}

/** The state of a volume's backup. */
export interface SenderState extends FileIdentity {
  /**
   * The name of the volume's history. Until the volume has a history, `link` says how its future history will relate to
   * the others.
   */
  readonly history?: string | undefined;
  readonly link?: Link | undefined;
  /**
   * When the restore that has made this volume began. The field is removed when the volume sends its first backup file.
   */
  readonly restoredMs?: number | undefined;
  /** The name of the last moment that is known to have arrived. */
  readonly moment?: string | undefined;
  /** The highest number that this volume has given to a moment of its history. It is stored before that moment is sent. */
  readonly lastNumber?: number | undefined;
  /** The name of the database's last claim. The database had all confirmed writes when that claim was written. */
  readonly claim?: string | undefined;
  /**
   * Present while the database knows that it does not own the address: the time at which it learnt that.
   */
  readonly supersededMs?: number | undefined;
  /** Present while the server refuses all writes for that reason, or because the database is handing the address over. */
  readonly stop?: BackupStop | undefined;
  readonly sent?: Sent | undefined;
  /**
   * Set if this database is a known copy of another one. It is "declared" after an opening with `isCopy` or a restore
   * of a chosen moment, and "separate" once the copy has an address of its own.
   */
  readonly copy?: "declared" | "separate" | undefined;
  /** The last `keepMs` that a sender was given. Senders without one use it, so that they do not shorten the history. */
  readonly keepMs?: number | undefined;
}

/** The number of a base, and the bytes of the steps and objects that were sent since. */
export type Sent = readonly [base: number, sizeBytes: number];

/** The longest path of a volume's file that is stored in the sender's state, which has a limited size in the volume. */
const PATH_BYTES_MAX = 400;

/** The state in a volume's record. */
export function parseState(text: string | undefined): SenderState {
  return text ? JSON.parse(text) : {};
}

/** The way to the state in a volume. */
export type StateLink = Pick<BackupParts<Member>["continuous"], "record" | "replace" | "look">;

/**
 * Changes the state outside a round, and ends a round that is running. Resolves with the new state, or with undefined
 * if `change` declines.
 */
export async function updateState(
  link: StateLink,
  change: (state: SenderState) => SenderState | undefined,
  signal: AbortSignal | undefined,
): Promise<SenderState | undefined> {
  for (;;) {
    const before = (await link.record(signal))?.state ?? "";
    const state = change(parseState(before));
    if (state === undefined || encodeJson(state) === before) return state;
    if (await link.replace({ before, after: encodeJson(state) }, signal)) return state;
  }
}

/** The path and inode of a volume's file. The device number is left out, because it may change with each mount. */
export async function identityOf(url: string): Promise<FileIdentity> {
  const given = devicePath(url);
  if (given === undefined) return {};
  const path = resolve(given);
  const facts = await unlessError(stat(path, { bigint: true }), "ENOENT", "ENOTDIR", "EACCES");
  if (facts?.isFile() !== true) return {};
  return {
    inode: String(facts.ino),
    path: Buffer.byteLength(encodeJson(path)) > PATH_BYTES_MAX ? undefined : path,
  };
}
