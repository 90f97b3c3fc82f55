/*
 * Gives the calls of one database their places in the line of its dataset.
 *
 * Level promises that a read, an iterator or a snapshot sees the writes that were called before it, and none that is called later. The line
 * does that for reads and snapshots. An iterator lasts, so it takes a place only to open its view, which later writes keep unchanged.
 *
 * Writes share one commit at a time, so no write of this database is under way while the views keep their images.
 */
// No test runner fakes `scheduler.yield`.
import { scheduler } from "node:timers/promises";
import { type CallLine, WriteQueues } from "@holdfast/database";
import { hasCode } from "@holdfast/environment/internal";
import type { Bytes, Change } from "@holdfast/item-store";
import { MemberItems, portOf } from "@holdfast/datasets/internal";
import { EncodingRecord, type FirstWrite } from "@holdfast/values";
import type { Connection } from "./connection.ts";
import { isFull, isTooLarge } from "./errors.ts";
import { sizeOf } from "./formats.ts";
import type { Range } from "./range.ts";
import { SharedSnapshot } from "./shared-snapshot.ts";
import { type View, Views } from "./views.ts";

/** Calls share a transaction up to about this size, which the smallest volume takes. */
const ROUND_BYTES_MAX = 512 * 1024;

/** The changes of one call. */
export interface Write {
  readonly changes: readonly Change[];
  /** False if it may be written in parts. */
  readonly isAtomic: boolean;
  /** True if it must be durable, and with it the writes that share its commit. */
  readonly isSync: boolean;
  /** The encoding to record before the commit. Only writes that are called before the first record have it. */
  readonly first?: FirstWrite | undefined;
}

/** The calls of one open database. */
export class Calls {
  readonly connection: Connection;
  readonly views: Views;
  readonly #line: CallLine;
  readonly #queues: WriteQueues<Write> = new WriteQueues(
    {
      commit: (writes) => this.#commit(writes),
      maySplit: mayConcernOnlySome,
      pause: () => scheduler.yield(),
      bytesMax: ROUND_BYTES_MAX,
    },
    "one",
  );
  #hasRecorded = false;
  #runningCount = 0;
  #onIdle: (() => void) | undefined;
  /** A snapshot that has not been taken yet. Later calls share it while no write stands between them. */
  #wanted: SharedSnapshot | undefined;

  constructor(connection: Connection) {
    this.connection = connection;
    this.views = new Views(connection);
    this.#line = connection.line;
  }

  /** True once a write has recorded the encoding, or has found that it must not. */
  get hasRecorded(): boolean {
    return this.#hasRecorded;
  }

  isReadable(keys: readonly Bytes[]): boolean {
    return this.#line.isReadable(keys);
  }

  read<T>(keys: readonly Bytes[], work: () => Promise<T>): Promise<T> {
    const line = this.#line;
    const inTurn = (): Promise<T> => line.inTurn(keys.length, work);
    return line.admit("get", keys.length, () => this.#counted(line.read(keys, inTurn)));
  }

  write(call: string, write: Write): Promise<unknown> {
    const keys = write.changes.map(({ key }) => key);
    return this.#line.admit(call, keys.length, () =>
      this.connection.reportWrite(call, () => this.#write(keys, write)),
    );
  }

  /** Runs work that deletes keys of the range through the function that it is given. */
  clear(
    { range, isSync }: { readonly range: Range; readonly isSync: boolean },
    run: (remove: (changes: readonly Change[]) => Promise<unknown>) => Promise<void>,
  ): Promise<void> {
    const remove = (changes: readonly Change[]): Promise<unknown> =>
      this.#write([], { changes, isAtomic: false, isSync });
    const clear = (): Promise<void> => this.#counted(this.#line.alone(boundsOf(range), () => run(remove)));
    return this.#line.admit("clear", 1, () => this.connection.reportWrite("clear", clear));
  }

  view(range: Range): View {
    return this.views.open(range, this.#line.turn(boundsOf(range)));
  }

  /** The caller releases it. */
  snapshot(): SharedSnapshot {
    if (this.#wanted !== undefined && this.#line.isReadable({})) return this.#wanted.retain();
    const snapshot = (this.#wanted = new SharedSnapshot(this.connection)).retain();
    const take = async (): Promise<void> => {
      // Snapshots that are called for in one turn share it.
      await Promise.resolve();
      if (this.#wanted === snapshot) this.#wanted = undefined;
      await snapshot.take();
    };
    void this.#counted(this.#line.read({}, take));
    return snapshot;
  }

  /** Waits for the calls under way, then ends the connection. */
  async close(): Promise<void> {
    if (this.#runningCount > 0) await new Promise<void>((resolve) => (this.#onIdle = resolve));
    await this.connection.close();
  }

  #write(keys: readonly Bytes[], write: Write): Promise<unknown> {
    return this.#counted(
      this.#line.write(keys, this.#queues, { step: write, sizeBytes: sizeOf(write.changes) }),
    );
  }

  #counted<T>(call: Promise<T>): Promise<T> {
    this.#runningCount += 1;
    call.then(this.#ended, this.#ended);
    return call;
  }

  readonly #ended = (): void => {
    this.#runningCount -= 1;
    if (this.#runningCount === 0) this.#onIdle?.();
  };

  async #commit(writes: readonly Write[]): Promise<void> {
    const first = this.#hasRecorded ? undefined : writes.find((write) => write.first !== undefined)?.first;
    if (first !== undefined) await this.#record(first);
    const [changes, views] = [changesOf(writes), this.views.live];
    if (views.length > 0) await this.views.hide(changes, views);
    const isAtomic = writes.length > 1 || writes[0]?.isAtomic === true;
    const isSync = writes.some((write) => write.isSync);
    await (isAtomic ? this.connection.write(changes, isSync) : this.#inParts(changes, isSync));
  }

  /** Another record refuses no write, because each call of Level may have an encoding of its own. */
  async #record(first: FirstWrite): Promise<void> {
    await this.connection.read((dataset) =>
      new EncodingRecord(dataset.name, {}).record(new MemberItems(portOf(dataset)), first),
    );
    this.#hasRecorded = true;
  }

  async #inParts(changes: readonly Change[], isSync: boolean): Promise<void> {
    try {
      await this.connection.write(changes, isSync);
    } catch (error) {
      if (changes.length === 1 || !isTooLarge(error)) throw error;
      const half = changes.length >>> 1;
      await this.#inParts(changes.slice(0, half), isSync);
      await this.#inParts(changes.slice(half), isSync);
    }
  }
}

function boundsOf({ low, high }: Range): { readonly from: Bytes; readonly below: Bytes } {
  return { from: low, below: high };
}

/** True only for errors after which nothing was written. */
function mayConcernOnlySome(error: unknown, writes: readonly Write[]): boolean {
  if (isTooLarge(error)) return true;
  // A full volume still takes deletions.
  if (isFull(error)) return writes.some(isDeletion) && !writes.every(isDeletion);
  return hasCode(error, "ERR_HOLDFAST_KEY_TOO_LONG", "ERR_HOLDFAST_VALUE_TOO_LONG");
}

function isDeletion({ changes }: Write): boolean {
  return changes.every(({ value }) => value === undefined);
}

function changesOf(writes: readonly Write[]): readonly Change[] {
  const all: Change[] = [];
  for (const { changes } of writes) for (const change of changes) all.push(change);
  return all;
}
