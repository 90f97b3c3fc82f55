/* What the datasets tree records of a continuous backup (docs/internals/formats/continuous-backup.md). */
import { encodeJson, utf8 } from "@holdfast/environment/internal";
import { temporarySnapshotName } from "@holdfast/item-store/internal";
import { type ObjectHead, utf8Text } from "@holdfast/object-store/internal";
import {
  array,
  message,
  type MessageCodec,
  openMessage,
  optional,
  string,
  uint,
  uint53,
} from "@holdfast/wire-format/internal";
import type { TreeSection } from "./tree-section.ts";

/** Characters in the hash of a target's address. */
export const BACKUP_TARGET_LENGTH = 16;

/**
 * The longest state that a backup's sender may store, in bytes. The backup's record, which contains it, must fit one
 * value of the tree.
 */
export const BACKUP_STATE_BYTES_MAX = 900;

/** A status shows this many characters of an address. They fit one value of the tree. */
export const BACKUP_ADDRESS_LENGTH_MAX = 280;

/** The name of the temporary snapshots that hold the state that the continuous backup is sending. */
export const BACKUP_SNAPSHOT: string = temporarySnapshotName("continuous", 0n, 0);

const BOOKMARK_PREFIX = "holdfast-continuous:";

/** The progress of a continuous backup. */
export interface BackupRecord {
  /** A hash of the address. It is empty until a sender has begun, as in a restored volume. */
  readonly target: string;
  /** The interval between two moments; 0 if the sender sends once. */
  readonly everyMs: number;
  /** The cut of the last moment that the target has; 0 if it has none. */
  readonly cut: number;
  /** After a failure, or without a sender: the time of the oldest write that was not sent. */
  readonly unsentSinceMs?: number | undefined;
  /** The senders' own state. Only they interpret it, apart from {@link conflictIn} and {@link stopIn}. */
  readonly state: string;
}

export const BackupRecord: MessageCodec<BackupRecord> = message<BackupRecord>("BackupRecord", {
  target: string(BACKUP_TARGET_LENGTH),
  everyMs: uint53,
  cut: uint,
  unsentSinceMs: optional(uint53),
  state: utf8Text(BACKUP_STATE_BYTES_MAX),
});

/** The longest address that a program can turn on, in bytes. It shares one value of the tree with the places. */
export const BACKUP_WHOLE_ADDRESS_BYTES_MAX = 700;

/** Characters in the hash of a host name and a location, and the number of such hashes that a volume keeps. */
export const BACKUP_PLACE_LENGTH = 8;
export const BACKUP_PLACES_MAX = 32;

/** Where the senders of a volume run, and what a program has turned on there. */
export interface BackupHome {
  /** The address to which each program sends, also without the option. Absent if only commands have sent. */
  readonly address?: string | undefined;
  readonly everyMs: number;
  readonly places: readonly string[];
}

export const BackupHome: MessageCodec<BackupHome> = openMessage<BackupHome>("BackupHome", {
  address: optional(utf8Text(BACKUP_WHOLE_ADDRESS_BYTES_MAX)),
  everyMs: uint53,
  places: array(string(BACKUP_PLACE_LENGTH), BACKUP_PLACES_MAX),
});

type Problem = Readonly<Record<"code" | "message", string>>;

/**
 * The problem that another database has taken the backup's address, if a sender has recorded that. Undefined if this
 * database still owned the address at its last attempt to send.
 */
export function conflictIn(record: BackupRecord | undefined): Problem | undefined {
  if (!record?.state || JSON.parse(record.state).supersededMs === undefined) return undefined;
  return {
    code: "ERR_HOLDFAST_BACKUP_CONFLICT",
    message:
      'another database has taken the address of the backup, so a restore may not give this one. If people use this one, run "holdfast backup" with that address, which names the other database',
  };
}

/**
 * Why a volume takes no writes.
 * - "handing": another database has asked for the address. This one lets its handlers end, and sends its last writes.
 * - "handed": it has released the address, and nobody has claimed it yet.
 * - "lost": another database has claimed the address.
 * - "replaced": that one has changed the data and is gone, so this one can never go on.
 */
export type BackupStop = "handing" | "handed" | "lost" | "replaced";

/** Why the volume takes no writes, if a sender has recorded that. A declared copy takes them anyway. */
export function stopIn(record: Pick<BackupRecord, "state"> | undefined): BackupStop | undefined {
  const { stop, copy } = record?.state ? JSON.parse(record.state) : { stop: undefined, copy: undefined };
  return copy === "declared" ? undefined : stop;
}

/** A change that is not a write of items. */
export type MetadataChange =
  | { readonly type: "dataset"; readonly id: bigint }
  | { readonly type: "store"; readonly id: number }
  | {
      readonly type: "object";
      readonly store: number;
      readonly name: string;
      readonly before: ObjectHead | undefined;
    };

const RECORD = [0];

/**
 * The key of an entry that exists while the backup lacks changes of metadata. If it is absent, a new server need not
 * have all objects compared with the backup.
 */
const CHANGED = [1];

/**
 * The key under which the backup's address is stored, after the hash that identifies its target. Release 0.3.0 may
 * change the target without updating this entry, which the hash reveals.
 */
const ADDRESS = [2];

/**
 * The key under which the cause of the last failed attempt to send is stored, as JSON. Earlier releases do not update
 * it, so it is valid only while the backup's record has the same target and cut.
 */
const FAILURE = [3];

const HOME = [4];

/** Stores the continuous backup's record, and whether there are changes of metadata that the backup lacks. */
export class BackupTable {
  /** Called within each change of metadata, which may still be undone. */
  onChange: ((change: MetadataChange) => void) | undefined;
  readonly #section: TreeSection;

  constructor(section: TreeSection) {
    this.#section = section;
  }

  async read(): Promise<BackupRecord | undefined> {
    const value = await this.#section.get(RECORD);
    return value && BackupRecord.decode(value);
  }

  async write(record: BackupRecord | undefined): Promise<void> {
    if (!record?.target) for (const key of [ADDRESS, FAILURE]) await this.#section.delete(key);
    await (record === undefined
      ? this.#section.delete(RECORD)
      : this.#section.put(RECORD, BackupRecord.encode(record)));
  }

  async home(): Promise<BackupHome | undefined> {
    const value = await this.#section.get(HOME);
    return value && BackupHome.decode(value);
  }

  async setHome(home: BackupHome | undefined): Promise<void> {
    await (home === undefined
      ? this.#section.delete(HOME)
      : this.#section.put(HOME, BackupHome.encode(home)));
  }

  /** The address of a target, if it is recorded. */
  async addressOf(target: string): Promise<string | undefined> {
    const value = await this.#section.get(ADDRESS);
    const text = value && utf8.decode(value);
    return text?.startsWith(target) === true ? text.slice(target.length) : undefined;
  }

  async setAddress(target: string, address: string): Promise<void> {
    await this.#section.put(ADDRESS, utf8.encode(target + address));
  }

  /** Why the backup has not advanced beyond the record's cut, if a sender has reported a failure. */
  async failureOf({ target, cut }: BackupRecord): Promise<Problem | undefined> {
    const value = await this.#section.get(FAILURE);
    const [failedTarget, failedCut, code, message] = value ? JSON.parse(utf8.decode(value)) : [];
    return failedTarget === target && failedCut === cut ? { code, message } : undefined;
  }

  /** The message is cut to fit one value of the tree. */
  async setFailure({ target, cut }: BackupRecord, { code, message }: Problem): Promise<void> {
    const encode = (length: number): Uint8Array =>
      utf8.encode(encodeJson([target, cut, code, message.slice(0, length)]));
    let length = message.length;
    while (encode(length).length > BACKUP_STATE_BYTES_MAX) length -= 1;
    await this.#section.put(FAILURE, encode(length));
  }

  /** Notes a change of metadata that the continuous backup must send. Does nothing on a volume without one. */
  async note(change: MetadataChange): Promise<void> {
    if (!(await this.read())?.target) return;
    this.onChange?.(change);
    if (!(await this.hasChanges())) await this.#section.put(CHANGED);
  }

  async hasChanges(): Promise<boolean> {
    return (await this.#section.get(CHANGED)) !== undefined;
  }

  async clearChanges(): Promise<void> {
    await this.#section.delete(CHANGED);
  }
}

/** The name of the bookmark from which the next changes of a dataset are read. */
export function backupBookmarkName(cut: number): string {
  return BOOKMARK_PREFIX + cut;
}

/** The GUID of the backup's snapshots and bookmarks at a cut. */
export function backupGuid(cut: number): string {
  return cut.toString(16).padStart(32, "0");
}

/** True for the snapshots and bookmarks of the backup. Users neither see nor destroy them. */
export function isBackupBase({ name }: { readonly name: string }): boolean {
  return name === BACKUP_SNAPSHOT || name.startsWith(BOOKMARK_PREFIX);
}
