/*
 * Snapshots do not cover objects, so a backup holds a "keep", which pins each object that loses its name (O12). While the backup lists the
 * objects, it also logs their former versions. Keeps are in memory, and end with their member or this server.
 */
import {
  type KeepPage,
  type KeepRequest,
  type KeptObject,
  LISTED_OBJECTS_MAX,
} from "@holdfast/object-store/internal";

/** The most entries of a keep's log: about 100 MiB with usual names. A backup restarts if more objects change during its listing. */
const LOG_ENTRIES_MAX = 262_144;

interface Keep {
  readonly rid: bigint;
  readonly number: number;
  readonly objects: Set<number>;
  lastObject: number;
  /** The stores that the backup is going to list. They keep their names if they are dropped. */
  stores?: ReadonlySet<number> | undefined;
  /** The former versions of changed objects. Undefined once the log is no longer needed, or has grown too long. */
  log: KeptObject[] | undefined;
}

/** The keeps at one server. */
export class Keeps {
  #keeps: readonly Keep[] = [];

  has(object: number): boolean {
    return this.#keeps.some(({ objects }) => objects.has(object));
  }

  hasStore(store: number): boolean {
    return this.#keeps.some(({ stores }) => stores?.has(store) === true);
  }

  begin(rid: bigint, { keep: number }: KeepRequest): void {
    if (this.#find(rid, number) !== undefined) return;
    this.#keeps = [...this.#keeps, { rid, number, objects: new Set(), lastObject: Infinity, log: [] }];
  }

  /** Notes a version before it changes. If that change is undone, the note only repeats what the tree says. */
  note(former: KeptObject): void {
    if (former.head.isCached) return;
    for (const keep of this.#keeps) {
      if (former.head.id <= keep.lastObject) keep.objects.add(former.head.id);
      if (keep.log?.push(former) === LOG_ENTRIES_MAX) keep.log = undefined;
    }
  }

  read(rid: bigint, { keep, bound }: KeepRequest): KeepPage {
    const log = this.#find(rid, keep)?.log;
    if (log === undefined) return { isWhole: false, count: 0, entries: [] };
    return { isWhole: true, count: log.length, entries: log.slice(bound, bound + LISTED_OBJECTS_MAX) };
  }

  narrow(rid: bigint, { keep: number, bound }: KeepRequest, stores?: ReadonlySet<number>): void {
    const keep = this.#find(rid, number);
    if (keep === undefined) return;
    keep.log = undefined;
    keep.lastObject = bound;
    keep.stores = stores;
    if (bound === 0) this.#keeps = this.#keeps.filter((other) => other !== keep);
  }

  removeMember(rid: bigint): void {
    this.#keeps = this.#keeps.filter((keep) => keep.rid !== rid);
  }

  #find(rid: bigint, number: number): Keep | undefined {
    return this.#keeps.find((keep) => keep.rid === rid && keep.number === number);
  }
}
