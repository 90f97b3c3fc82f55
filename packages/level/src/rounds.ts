/*
 * Puts the calls of one database in order. Level promises that a read, an iterator or a snapshot does not see a write that is called later,
 * although it only begins its work at the call.
 *
 * Writes go in rounds, one at a time. A round first fixes its writes. Then it waits for the reads, takes the snapshot and keeps the images of
 * the views that were called for until then. Then it writes. A view that opens during a round waits for its end, and includes its writes.
 */
// No test runner fakes `scheduler.yield`.
import { scheduler } from "node:timers/promises";
import type { Change } from "holdfast";
import type { Connection } from "./connection.ts";
import { hasCode, isFull } from "./errors.ts";
import { sizeOf } from "./formats.ts";
import type { Range } from "./range.ts";
import { SharedSnapshot } from "./shared-snapshot.ts";
import { type View, Views } from "./views.ts";

/** Calls share a transaction up to about this size, which the smallest volume takes. */
const ROUND_BYTES_MAX = 512 * 1024;

const TOO_LARGE = "ERR_HOLDFAST_TRANSACTION_TOO_LARGE";

interface Write {
  readonly changes: readonly Change[];
  /** False if it may be written in parts. */
  readonly isAtomic: boolean;
  resolve(): void;
  reject(error: unknown): void;
}

interface Round {
  readonly writes: Write[];
  sizeBytes: number;
}

/** The order of one open database. */
export class Rounds {
  readonly connection: Connection;
  readonly views: Views;
  readonly #waiting: Round[] = [];
  readonly #reads: Set<Promise<unknown>> = new Set();
  #wanted: SharedSnapshot | undefined;
  #round: Promise<void> | undefined;
  #running: Promise<void> | undefined;

  constructor(connection: Connection) {
    this.connection = connection;
    this.views = new Views(connection);
  }

  write(changes: readonly Change[], { isAtomic }: Pick<Write, "isAtomic">): Promise<void> {
    const sizeBytes = sizeOf(changes);
    return new Promise((resolve, reject) => {
      let round = this.#waiting.at(-1);
      if (round === undefined || round.sizeBytes + sizeBytes > ROUND_BYTES_MAX) {
        round = { writes: [], sizeBytes: 0 };
        this.#waiting.push(round);
      }
      round.writes.push({ changes, isAtomic, resolve, reject });
      round.sizeBytes += sizeBytes;
      this.#running ??= this.#run();
    });
  }

  /** Keeps later writes behind a read that is under way. */
  async during<T>(read: Promise<T>): Promise<T> {
    this.#reads.add(read);
    try {
      return await read;
    } finally {
      this.#reads.delete(read);
    }
  }

  view(range: Range): View {
    return this.views.open(range, this.#round);
  }

  /** The snapshot of the next round. The caller releases it. */
  snapshot(): SharedSnapshot {
    const snapshot = (this.#wanted ??= new SharedSnapshot(this.connection)).retain();
    this.#running ??= this.#run();
    return snapshot;
  }

  /** Ends the calls under way, then the connection. */
  async close(): Promise<void> {
    await Promise.allSettled(this.#reads);
    await this.#running;
    await this.connection.close();
  }

  async #run(): Promise<void> {
    while (this.#waiting.length > 0 || this.#wanted !== undefined) {
      const writes = this.#waiting.shift()?.writes ?? [];
      this.#round = this.#perform(writes);
      await this.#round;
      this.#round = undefined;
      // Callers that were just answered can join the next round.
      if (writes.length > 1 || this.#waiting.length > 0) await scheduler.yield();
    }
    this.#running = undefined;
  }

  async #perform(writes: readonly Write[]): Promise<void> {
    const [snapshot, views] = [this.#wanted, this.views.live];
    this.#wanted = undefined;
    try {
      if (this.#reads.size > 0) await Promise.allSettled(this.#reads);
      if (snapshot !== undefined) await snapshot.take();
      if (views.length > 0) await this.views.hide(changesOf(writes), views);
      if (writes.length > 0) await this.#commit(writes);
    } catch (error) {
      for (const write of writes) write.reject(error);
    }
  }

  /** If the transaction is refused, halves are tried: one caller's mistake must not fail the others. */
  async #commit(writes: readonly Write[]): Promise<void> {
    const changes = changesOf(writes);
    try {
      await (writes.length > 1 || writes[0]?.isAtomic === true
        ? this.connection.write(changes)
        : this.#inParts(changes));
      for (const write of writes) write.resolve();
    } catch (error) {
      if (writes.length > 1 && mayConcernOnlySome(error, writes))
        for (const half of halvesOf(writes)) await this.#commit(half);
      else for (const write of writes) write.reject(error);
    }
  }

  async #inParts(changes: readonly Change[]): Promise<void> {
    try {
      await this.connection.write(changes);
    } catch (error) {
      if (changes.length === 1 || !hasCode(error, TOO_LARGE)) throw error;
      for (const half of halvesOf(changes)) await this.#inParts(half);
    }
  }
}

/** True only for errors after which nothing was written. */
function mayConcernOnlySome(error: unknown, writes: readonly Write[]): boolean {
  // A full volume still takes deletions.
  if (isFull(error)) return writes.some(isDeletion) && !writes.every(isDeletion);
  return hasCode(error, TOO_LARGE, "ERR_HOLDFAST_KEY_TOO_LONG", "ERR_HOLDFAST_VALUE_TOO_LONG");
}

function isDeletion({ changes }: Write): boolean {
  return changes.every(({ value }) => value === undefined);
}

function changesOf(writes: readonly Write[]): readonly Change[] {
  const all: Change[] = [];
  for (const { changes } of writes) for (const change of changes) all.push(change);
  return all;
}

function halvesOf<T>(items: readonly T[]): readonly (readonly T[])[] {
  return [items.slice(0, items.length >>> 1), items.slice(items.length >>> 1)];
}
