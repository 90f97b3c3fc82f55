/* The handles that a client has beyond those of the package `remote`. */
import type { IndexDeclarations, KnownIndexes, RecordWriter } from "@holdfast/collection";
import type { VolumeTransaction } from "@holdfast/datasets";
import type { Collection } from "../collection/types.ts";
import type { LaterWork } from "../transactions/later-work.ts";
import type { JOIN } from "../transactions/transaction-types.ts";

/** The method that `in` of a client's transaction calls. */
export const JOIN_CLIENT: unique symbol = Symbol("join a client's transaction");

/** A collection of a client. `Calls` is the type that `in` returns for it. */
export interface ClientJoinable<Calls> {
  [JOIN_CLIENT](transaction: VolumeTransaction, later: LaterWork): Calls;
}

/** A collection through a member. It has the calls of `Collection`. */
export interface RemoteCollection<
  T = Record<string, unknown>,
  Indexes extends KnownIndexes = IndexDeclarations<T>,
>
  extends Omit<Collection<T, Indexes>, typeof JOIN>, ClientJoinable<RecordWriter<T, Indexes>> {}

/** A transaction over any datasets and collections of one client. */
export interface RemoteTransaction {
  readonly in: (<Calls>(collection: ClientJoinable<Calls>) => Calls) & VolumeTransaction["in"];
}
