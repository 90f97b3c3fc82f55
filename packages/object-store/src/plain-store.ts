/* What caches and replication need of a member's store, beyond the calls of users. */
import type {
  AppendOptions,
  ListObjectsOptions,
  ObjectInfo,
  ObjectSource,
  ObjectStore,
  OpenObject,
  OpenObjectOptions,
  PutOptions,
  WaitOptions,
} from "./api.ts";
import type { Gaps } from "./data/object-reader.ts";
import type { ListedObject } from "./protocol/read-messages.ts";
import type { ObjectAttributes, ObjectHead } from "./protocol/records.ts";
import type { StoreState } from "./protocol/store-messages.ts";

/** "exists": some of the range was recorded before, and other parts may still be missing. "gone": the object has been freed. */
export type RangeOutcome = "recorded" | "exists" | "gone";

/** How a cache opens an object. */
export interface InnerOpenOptions extends OpenObjectOptions {
  readonly gaps?: ((head: ObjectHead) => Gaps | undefined) | undefined;
}

/** The objects that the volume holds for one store. It never asks an origin, and does not check its arguments. */
export interface PlainStore extends ObjectStore {
  readonly id: number;
  /** The store's state at the time when it was opened. */
  readonly state: StoreState;
  put(
    name: string,
    source: ObjectSource,
    options?: PutOptions & {
      readonly attributes?: ObjectAttributes;
      /** An empty draft of this member, whose id the object gets. */
      readonly reservedDraft?: number | undefined;
    },
  ): Promise<ObjectInfo>;
  append(
    name: string,
    source: ObjectSource,
    options?: AppendOptions & { readonly attributes?: ObjectAttributes },
  ): Promise<ObjectInfo>;
  /** Gives an object that was received in parts its name and its attributes, by one commit. */
  rename(
    names: { readonly formerName: string; readonly name: string },
    options: PutOptions & { readonly attributes: ObjectAttributes },
  ): Promise<void>;
  /** Writes and records a range of a cached object. Blocks that the server does not take return to the pool. */
  writeRange(
    object: number,
    offset: number,
    chunks: readonly Uint8Array[],
    signal?: AbortSignal,
  ): Promise<RangeOutcome>;
  /** The server's record of a name. */
  head(name: string, options?: WaitOptions): Promise<ObjectHead | undefined>;
  open(name: string, options?: InnerOpenOptions): Promise<OpenObject>;
  /** The server's records of names, in order. */
  pages(
    options: ListObjectsOptions & { readonly isFolded: boolean },
  ): AsyncGenerator<readonly ListedObject[], void, void>;
}
