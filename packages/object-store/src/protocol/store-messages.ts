/* Messages about whole stores (docs/internals/protocols/objects.md). */
import {
  array,
  bool,
  type MessageCodec,
  openMessage,
  optional,
  uint53,
} from "@holdfast/wire-format/internal";
import { STORE_NAME_BYTES_MAX, OBJECT_STORES_MAX } from "./limits.ts";
import { NUMBERED, type Numbered } from "./numbered.ts";
import { StoreSettings, StoreCounts } from "./records.ts";
import { utf8Text } from "./utf8-text.ts";

/** A store as the server knows it. */
export interface StoreState {
  /** The id of the store. It is never reused on a volume. */
  readonly id: number;
  readonly name: string;
  readonly settings: StoreSettings;
  readonly counts: StoreCounts;
}

export const StoreState: MessageCodec<StoreState> = openMessage<StoreState>("StoreState", {
  id: uint53,
  name: utf8Text(STORE_NAME_BYTES_MAX),
  settings: StoreSettings,
  counts: StoreCounts,
});

/** Asks for one store, or for all. */
export interface StoresRequest {
  readonly name?: string | undefined;
}

export const StoresRequest: MessageCodec<StoresRequest> = openMessage<StoresRequest>("StoresRequest", {
  name: optional(utf8Text(STORE_NAME_BYTES_MAX)),
});

/** The stores that were asked for, in the order of their names. */
export interface StoresReply {
  readonly stores: readonly StoreState[];
  /** What objects may still take of the volume. */
  readonly roomBytes: number;
}

export const StoresReply: MessageCodec<StoresReply> = openMessage<StoresReply>("StoresReply", {
  stores: array(StoreState, OBJECT_STORES_MAX),
  roomBytes: uint53,
});

/** Creates a store, or replaces its settings. */
export interface PutStoreRequest extends Numbered {
  readonly name: string;
  readonly settings: StoreSettings;
  /** False: a missing store is refused. */
  readonly mayCreate: boolean;
  /** False: an existing store keeps its settings. */
  readonly mayChange: boolean;
}

export const PutStoreRequest: MessageCodec<PutStoreRequest> = openMessage<PutStoreRequest>(
  "PutStoreRequest",
  {
    ...NUMBERED,
    name: utf8Text(STORE_NAME_BYTES_MAX),
    settings: StoreSettings,
    mayCreate: bool,
    mayChange: bool,
  },
);

/** The result of a change of a store. */
export interface StoreOutcome {
  /** 0 if there was none to drop. */
  readonly store: number;
  readonly isCreated: boolean;
}

export const StoreOutcome: MessageCodec<StoreOutcome> = openMessage<StoreOutcome>("StoreOutcome", {
  store: uint53,
  isCreated: bool,
});

/** Drops a store with all its objects. Its name is free at once. */
export interface DropStoreRequest extends Numbered {
  readonly name: string;
}

export const DropStoreRequest: MessageCodec<DropStoreRequest> = openMessage<DropStoreRequest>(
  "DropStoreRequest",
  {
    ...NUMBERED,
    name: utf8Text(STORE_NAME_BYTES_MAX),
  },
);
