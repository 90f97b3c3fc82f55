/* The messages of the continuous backup (docs/internals/protocols/continuous-backup.md). */
import {
  DATASET_NAME_LENGTH_MAX,
  PROPERTY_NAME_LENGTH_MAX,
  PROPERTY_VALUE_BYTES_MAX,
  USER_PROPERTIES_MAX,
} from "@holdfast/item-store/internal";
import {
  OBJECT_NAME_BYTES_MAX,
  ObjectHead,
  STORE_NAME_BYTES_MAX,
  StoreSettings,
  StoreState,
  utf8Text,
} from "@holdfast/object-store/internal";
import {
  array,
  bool,
  message,
  type MessageCodec,
  openMessage,
  optional,
  string,
  uint,
  uint53,
  uint64,
} from "@holdfast/wire-format/internal";
import {
  BACKUP_ADDRESS_LENGTH_MAX,
  BACKUP_PLACE_LENGTH,
  BACKUP_STATE_BYTES_MAX,
  BACKUP_TARGET_LENGTH,
  BACKUP_WHOLE_ADDRESS_BYTES_MAX,
  BackupHome,
  BackupRecord,
} from "./datasets/backup-table.ts";
import { DatasetRecord } from "./datasets/dataset-records.ts";

/**
 * The command numbers of the continuous backup. With `send` the server orders a member to send the changes; that member
 * uses `begin`, `changes` and `save` meanwhile.
 */
export const BackupCommand = {
  written: 260,
  offer: 261,
  flush: 262,
  read: 263,
  reset: 264,
  send: 265,
  begin: 266,
  changes: 267,
  save: 268,
  /** The server answers this long poll, without a body, as soon as there is a change that the backup lacks. */
  awaitUnsent: 269,
  /**
   * A restore whose volume is to continue the same backup sends `reserve` before it fills the volume, and `resume`
   * afterwards.
   */
  reserve: 270,
  resume: 271,
  /** A sender asks whether it is its turn to look for questions at the address. */
  look: 272,
  /** Changes the senders' state outside an order. */
  replace: 273,
  /** A sender takes its offer back. */
  withdraw: 274,
  /** It is refused while the volume takes no writes, and does nothing otherwise. */
  mayWrite: 275,
  /** A member that runs a program asks for each later {@link BackupNotice}. The body is the last one that it has. */
  subscribe: 276,
  /** The server's {@link BackupNotice}. The member answers when it has obeyed it. */
  notice: 277,
  /** The server answers when no other member is getting the address or giving it up. */
  takeTurn: 278,
  /** Tells a new server that the member has its turn from an earlier one. */
  keepTurn: 279,
  /** Ends a turn, or the wait for one. */
  endTurn: 280,
} as const;

/** Entries in one {@link ChangesPage}. A dataset with its properties may take 40 KiB. */
export const CHANGES_PER_PAGE = 24;

/** The time that a closing process can count on for sending its last writes. Docker kills a process 10 s after asking it to stop. */
export const BACKUP_CLOSE_MS = 5000;

/** The longest message of a {@link BackupProblem}, in characters. */
export const BACKUP_PROBLEM_LENGTH_MAX = 1000;

/** A member has made its first write to a dataset under this cut. */
export interface WriteNotice {
  readonly dataset: bigint;
  readonly cut: number;
}

export const WriteNotice: MessageCodec<WriteNotice> = openMessage("WriteNotice", {
  dataset: uint64,
  cut: uint,
});

const address = optional(utf8Text(3 * BACKUP_ADDRESS_LENGTH_MAX));

/** A member is ready to be the sender. */
export interface BackupOffer extends Pick<BackupRecord, "target" | "everyMs"> {
  readonly address?: string | undefined;
  readonly keepMs?: number | undefined;
  /** One of {@link BackupHome.places}. */
  readonly place?: string | undefined;
  /** Present if a program has asked for this address, and so turns the backup on for all programs. */
  readonly wholeAddress?: string | undefined;
  /** True for a program that sends because another one has turned the backup on. */
  readonly isSubstitute?: boolean | undefined;
}

export const BackupOffer: MessageCodec<BackupOffer> = openMessage<BackupOffer>("BackupOffer", {
  address,
  target: string(BACKUP_TARGET_LENGTH),
  everyMs: uint53,
  keepMs: optional(uint53),
  place: optional(string(BACKUP_PLACE_LENGTH)),
  wholeAddress: optional(utf8Text(BACKUP_WHOLE_ADDRESS_BYTES_MAX)),
  isSubstitute: optional(bool),
});

/** What a program must know of its database's backup. It is empty without a backup. */
export interface BackupNotice {
  /** A `BackupStop`. */
  readonly stop?: string | undefined;
  readonly home?: BackupHome | undefined;
  /** True while a program sends, which proves that the volume is the database of `home`. */
  readonly isAttended?: boolean | undefined;
}

export const BackupNotice: MessageCodec<BackupNotice> = openMessage<BackupNotice>("BackupNotice", {
  stop: optional(string(16)),
  home: optional(BackupHome),
  isAttended: optional(bool),
});

/** Waits until earlier writes are sent. The answer is a {@link BackupOutcome}. */
export interface FlushBackupRequest {
  /**
   * The member's offer to send the backup, repeated here because this request may reach a new server before the offer
   * itself does.
   */
  readonly offer: BackupOffer | undefined;
  /** If true, the caller waits only for the writes that the server has been told of, which include the caller's own. */
  readonly isOwnOnly: boolean;
  /** True if a program will rely on the backup that it waits for; see {@link SendOrder.isForProgram}. */
  readonly isForProgram?: boolean | undefined;
}

export const FlushBackupRequest: MessageCodec<FlushBackupRequest> = openMessage<FlushBackupRequest>(
  "FlushBackupRequest",
  {
    offer: optional(BackupOffer),
    isOwnOnly: bool,
    isForProgram: optional(bool),
  },
);

/** Why a restore would lack recent writes. */
export interface BackupProblem {
  /** The code of the error, such as `ERR_HOLDFAST_BACKUP_UNAVAILABLE`. */
  readonly code: string;
  /** The message of the error. It may name the address. */
  readonly message: string;
}

const BackupProblem = openMessage<BackupProblem>("BackupProblem", {
  code: string(64),
  message: utf8Text(3 * BACKUP_PROBLEM_LENGTH_MAX),
});

/** The result of sending changes to the backup: the answer to the commands `send` and `flush`. */
export interface BackupOutcome {
  readonly problem?: BackupProblem | undefined;
  /** A problem that is only shown in the status. The writes have reached the backup, so waiting for them succeeds. */
  readonly warning?: BackupProblem | undefined;
}

export const BackupOutcome: MessageCodec<BackupOutcome> = openMessage<BackupOutcome>("BackupOutcome", {
  problem: optional(BackupProblem),
  warning: optional(BackupProblem),
});

/** The backup's record, if there is one: the answer to the command `read`, and the body of `reset`. */
export interface StoredBackup {
  readonly record: BackupRecord | undefined;
  readonly home?: BackupHome | undefined;
  /** True if no process has asked to send, although some may do so as substitutes. */
  readonly hasOnlySubstitutes?: boolean | undefined;
}

export const StoredBackup: MessageCodec<StoredBackup> = openMessage<StoredBackup>("StoredBackup", {
  record: optional(BackupRecord),
  home: optional(BackupHome),
  hasOnlySubstitutes: optional(bool),
});

/** A sender looks for questions at this interval. */
export interface LookRequest {
  readonly everyMs: number;
}

export const LookRequest: MessageCodec<LookRequest> = openMessage("LookRequest", { everyMs: uint53 });

/** The answer to {@link LookRequest}. */
export interface LookReply extends Pick<StoredBackup, "record"> {
  readonly isTurn: boolean;
  /** True if the same member has had the last turn. */
  readonly isAgain: boolean;
}

export const LookReply: MessageCodec<LookReply> = openMessage("LookReply", {
  record: optional(BackupRecord),
  isTurn: bool,
  isAgain: bool,
});

/** Replaces the senders' state if it is still `before`. The answer is a {@link BackupVerdict} on that. */
export interface ReplaceStateRequest {
  readonly before: string;
  readonly after: string;
}

export const ReplaceStateRequest: MessageCodec<ReplaceStateRequest> = openMessage("ReplaceStateRequest", {
  before: utf8Text(BACKUP_STATE_BYTES_MAX),
  after: utf8Text(BACKUP_STATE_BYTES_MAX),
});

/** The answer to `replace`, and to `withdraw`, where it tells whether the address may be released. */
export const BackupVerdict: MessageCodec<{ readonly isSo: boolean }> = openMessage("BackupVerdict", {
  isSo: bool,
});

/** Tells a sender to send one moment. Its requests repeat the random number `order`, so a replaced sender is refused. */
export interface SendOrder extends Pick<StoredBackup, "record"> {
  readonly order: bigint;
  /** The longest time for which any member wants the backup to keep its restore points. */
  readonly keepMs: number | undefined;
  /**
   * True if the sender must list the backup's target even if nothing has changed. A one-off backup command is waiting,
   * and its success must prove that the target has the backup.
   */
  readonly mustList: boolean;
  /**
   * True if an application waits for this sending, and will rely on it. A step is then sent even without a change, if
   * a late step of another database could otherwise displace the last one.
   */
  readonly isForProgram?: boolean | undefined;
}

export const SendOrder: MessageCodec<SendOrder> = openMessage<SendOrder>("SendOrder", {
  order: uint64,
  record: optional(BackupRecord),
  keepMs: optional(uint53),
  mustList: bool,
  isForProgram: optional(bool),
});

/**
 * Asks the server to capture the volume's state for the backup (a moment). It replaces an earlier moment that was taken
 * for the same order to send. The answer is a {@link BackupMoment}.
 */
export interface BeginMomentRequest {
  readonly order: bigint;
  /** If true, the whole volume counts as changed, and not only what was written since the last moment that was sent. */
  readonly isWhole: boolean;
  /**
   * The state that the sender would otherwise save before it sends the changes. If items were written, it is stored
   * together with the moment's snapshots.
   */
  readonly state?: string | undefined;
}

export const BeginMomentRequest: MessageCodec<BeginMomentRequest> = openMessage<BeginMomentRequest>(
  "BeginMomentRequest",
  {
    order: uint64,
    isWhole: bool,
    state: optional(utf8Text(BACKUP_STATE_BYTES_MAX)),
  },
);

/** The bounds of all ids that a volume has used, also for things that were destroyed. */
export interface IdCounters {
  readonly nextDataset: bigint;
  /** The last id that was given to a store or an object. They share one counter. */
  readonly lastObject: number;
}

export const IdCounters: MessageCodec<IdCounters> = message("IdCounters", {
  nextDataset: uint64,
  lastObject: uint53,
});

/** A dataset, a store or an object that a restore will create with its former id. Exactly one of the fields is set. */
export interface ReservedId {
  readonly dataset?: DatasetRecord | undefined;
  readonly store?: Omit<StoreState, "counts"> | undefined;
  readonly object?: Pick<ObjectHead, "id" | "store"> | undefined;
}

/** Entries in one {@link ReserveIdsRequest}. */
export const RESERVED_PER_PAGE = 256;

/** Asks the server to reserve the former ids of the datasets, stores and objects that a restore will create. */
export interface ReserveIdsRequest {
  readonly counters: IdCounters;
  readonly entries: readonly ReservedId[];
}

export const ReserveIdsRequest: MessageCodec<ReserveIdsRequest> = openMessage("ReserveIdsRequest", {
  counters: IdCounters,
  entries: array(
    openMessage<ReservedId>("ReservedId", {
      dataset: optional(DatasetRecord),
      store: optional(
        openMessage("ReservedStore", {
          id: uint53,
          name: string(STORE_NAME_BYTES_MAX),
          settings: StoreSettings,
        }),
      ),
      object: optional(openMessage("ReservedObject", { id: uint53, store: uint53 })),
    }),
    RESERVED_PER_PAGE,
  ),
});

/**
 * Tells the server of a restored volume that the backup's target already has the volume's content, as the moment of the
 * time `createdMs`.
 */
export interface ResumeBackupRequest extends Pick<BackupRecord, "target" | "state"> {
  readonly address?: string | undefined;
  readonly createdMs: number;
}

export const ResumeBackupRequest: MessageCodec<ResumeBackupRequest> = openMessage("ResumeBackupRequest", {
  address,
  target: string(BACKUP_TARGET_LENGTH),
  state: utf8Text(BACKUP_STATE_BYTES_MAX),
  createdMs: uint53,
});

/** One moment of the whole volume. */
export interface BackupMoment {
  readonly cut: number;
  readonly createdMs: number;
  /** True if the server does not know which metadata has changed. It then lists all datasets and stores, and the sender lists the objects. */
  readonly listsAll: boolean;
  /**
   * True if the server has stored the sender's state, which came with the request to capture this moment, so the sender
   * need not save it separately.
   */
  readonly hasState?: boolean | undefined;
  readonly tokenEpoch: bigint;
  readonly votes: number;
  readonly sizeBytes: number;
  readonly unusedBytes: number;
  readonly counters: IdCounters;
}

export const BackupMoment: MessageCodec<BackupMoment> = openMessage<BackupMoment>("BackupMoment", {
  cut: uint,
  createdMs: uint53,
  listsAll: bool,
  hasState: optional(bool),
  tokenEpoch: uint64,
  votes: uint,
  sizeBytes: uint53,
  unusedBytes: uint53,
  counters: IdCounters,
});

/** A dataset whose name or properties have changed. It has no record if it was destroyed. */
export interface ChangedDataset {
  readonly id: bigint;
  readonly record: DatasetRecord | undefined;
  readonly user: readonly { readonly name: string; readonly value?: string | undefined }[];
}

export const ChangedDataset: MessageCodec<ChangedDataset> = message<ChangedDataset>("ChangedDataset", {
  id: uint64,
  record: optional(DatasetRecord),
  user: array(
    openMessage<ChangedDataset["user"][number]>("ChangedProperty", {
      name: string(PROPERTY_NAME_LENGTH_MAX),
      value: optional(utf8Text(PROPERTY_VALUE_BYTES_MAX)),
    }),
    USER_PROPERTIES_MAX,
  ),
});

/** A dataset whose items may have changed. It has no `baseCut` if all its items must be sent. */
export interface WrittenDataset {
  readonly id: bigint;
  readonly name: string;
  readonly baseCut: number | undefined;
}

/** A store whose settings have changed. It has no state if it was dropped. */
export interface ChangedStore {
  readonly id: number;
  readonly state: StoreState | undefined;
}

/** A name in a store, with its object before and after the change. */
export interface ChangedObject {
  readonly store: number;
  readonly name: string;
  readonly before: ObjectHead | undefined;
  readonly after?: ObjectHead | undefined;
}

/** One difference between a moment and the last one that was sent. It has one of the fields. */
export interface BackupChange {
  readonly dataset?: ChangedDataset | undefined;
  readonly items?: WrittenDataset | undefined;
  readonly store?: ChangedStore | undefined;
  readonly object?: ChangedObject | undefined;
}

const BackupChange = openMessage<BackupChange>("BackupChange", {
  dataset: optional(ChangedDataset),
  items: optional(
    openMessage<WrittenDataset>("WrittenDataset", {
      id: uint64,
      name: string(DATASET_NAME_LENGTH_MAX),
      baseCut: optional(uint),
    }),
  ),
  store: optional(openMessage<ChangedStore>("ChangedStore", { id: uint53, state: optional(StoreState) })),
  object: optional(
    openMessage<ChangedObject>("ChangedObject", {
      store: uint53,
      name: utf8Text(OBJECT_NAME_BYTES_MAX),
      before: optional(ObjectHead),
      after: optional(ObjectHead),
    }),
  ),
});

/** Asks for a {@link ChangesPage}. */
export interface ChangesRequest {
  readonly order: bigint;
  /**
   * If true, the request asks for the objects that have changed after the moment was taken. The sender corrects its
   * listing of objects with them.
   */
  readonly isLater: boolean;
  readonly from: number;
}

export const ChangesRequest: MessageCodec<ChangesRequest> = openMessage("ChangesRequest", {
  order: uint64,
  isLater: bool,
  from: uint,
});

/**
 * One page of the changes that the backup has to send. The last page has fewer than {@link CHANGES_PER_PAGE} entries.
 */
export const ChangesPage: MessageCodec<{ readonly changes: readonly BackupChange[] }> = openMessage(
  "ChangesPage",
  { changes: array(BackupChange, CHANGES_PER_PAGE) },
);

/** Stores the sender's state. */
export interface SaveBackupRequest {
  readonly order: bigint;
  readonly state: string;
  /**
   * True if the backup's target has received the captured state (the moment), so that later changes are counted from
   * it.
   */
  readonly isSent: boolean;
  /**
   * If true, the sender's state may wait to be stored with a later commit, because the sender does nothing that a loss
   * of this state would spoil.
   */
  readonly mayWait?: boolean | undefined;
}

export const SaveBackupRequest: MessageCodec<SaveBackupRequest> = openMessage<SaveBackupRequest>(
  "SaveBackupRequest",
  {
    order: uint64,
    state: utf8Text(BACKUP_STATE_BYTES_MAX),
    isSent: bool,
    mayWait: optional(bool),
  },
);

/** The state of a continuous backup. */
export interface ContinuousBackupStatus {
  /** The bucket or folder, without credentials. Absent if only an earlier release has sent there. */
  readonly address?: string | undefined;
  /** The interval in milliseconds; 0 if single commands send the backup. */
  readonly everyMs: number;
  /** The age of the oldest write that the backup may lack, in milliseconds; 0 if it has all. */
  readonly lagMs: number;
  /** True if the lag is far longer than the interval. */
  readonly isLate: boolean;
  /** True if a process is ready to send. */
  readonly hasSender: boolean;
  /** What the last attempt to send has reported. */
  readonly problem?: BackupProblem | undefined;
  /** Present while the database takes no writes, because it does not own the address: "handing", "handed", "lost" or "replaced". */
  readonly stop?: string | undefined;
}

export const ContinuousBackupStatus: MessageCodec<ContinuousBackupStatus> =
  openMessage<ContinuousBackupStatus>("ContinuousBackupStatus", {
    everyMs: uint53,
    lagMs: uint53,
    address,
    isLate: bool,
    hasSender: bool,
    problem: optional(BackupProblem),
    stop: optional(string(16)),
  });
