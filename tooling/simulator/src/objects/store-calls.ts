/*
 * Calls on a store without an origin, each recorded for the judges of names and of bytes.
 */
import { type Clock, makeAborter, sleep } from "@holdfast/environment/internal";
import type { ObjectInfo, ObjectStore, OpenObject } from "@holdfast/object-store";
import { isDoubtful } from "../scenario/client-calls.ts";
import type { Host } from "../scenario/fleet.ts";
import type { RandomStream } from "../world/random-stream.ts";
import { generateBytes } from "./content.ts";
import { type EndCall, NameHistory } from "./name-history.ts";
import type { ObjectRot } from "./object-rot.ts";
import { readRange } from "./read-range.ts";
import { hasCode, type ObjectStage, StoreAccess } from "./store-access.ts";
import { type ObjectWrite, VersionJudge } from "./version-judge.ts";

/** One write. */
export interface WriteWish {
  readonly name: string;
  readonly size: number;
  /** "create": only if the name is absent. "swap": only if it has the version that was last seen. "broken": the source fails. */
  readonly kind: "put" | "append" | "create" | "swap" | "broken";
  readonly cancelAfterMs?: number | undefined;
}

/** Runs between the opening of an object and its reading. */
export type Hold = (clock: Clock) => Promise<unknown>;

const CHUNK_BYTES_MAX = 150_000;
const CHUNK_GAP_MS_MAX = 20;
const BROKEN_SOURCE = new Error("the source of an object fails");

/** The plain store of a run. */
export class StoreCalls {
  readonly history: NameHistory = new NameHistory();
  readonly #stage: ObjectStage;
  readonly #rot: ObjectRot;
  readonly #access: StoreAccess;
  readonly #random: RandomStream;
  readonly #versions = new VersionJudge();
  /** Each name that a write was begun for, and the version that was last seen there. */
  readonly #seen: Map<string, ObjectInfo | undefined> = new Map();
  #scratchCount = 0;

  constructor(stage: ObjectStage, rot: ObjectRot) {
    this.#stage = stage;
    this.#rot = rot;
    this.#access = new StoreAccess(stage, { name: "plain" });
    this.#random = stage.world.random("store-calls");
  }

  async write(host: Host, { name, size, kind, cancelAfterMs }: WriteWish): Promise<void> {
    await this.#access.call(host, async (store, { clock }) => {
      const seen = this.#seen.get(name);
      this.#seen.set(name, seen);
      const write = this.#versions.begin({ name, size, isAppend: kind === "append" });
      const expected = kind === "swap" ? seen : undefined;
      const isConditional = kind === "create" || expected !== undefined;
      const f = write.isAppend ? "add" : "write";
      const end = this.history.begin({
        k: name,
        f: isConditional ? "cas" : f,
        v: size,
        old: expected?.size ?? null,
      });
      const aborter = makeAborter();
      if (cancelAfterMs !== undefined) clock.at(clock.now() + cancelAfterMs, () => aborter.abort());
      const isStreamed = kind === "broken" || this.#random.chance(0.5);
      const source = isStreamed ? this.#chunks(write, kind, clock) : generateBytes(write);
      const options = { signal: aborter.signal, ifVersion: expected?.version };
      try {
        const info = await (write.isAppend
          ? store.append(name, source, options)
          : store.put(name, source, { ...options, ifAbsent: kind === "create" }));
        end({ out: isConditional || info.size });
        this.#seen.set(name, info);
        this.#complain(name, this.#versions.acknowledged(write, info));
        this.#stage.counters.add(write.isAppend ? "object-appended" : "object-put");
      } catch (error) {
        if (kind === "create" && hasCode(error, "OBJECT_EXISTS")) end({ out: false });
        else if (expected !== undefined && hasCode(error, "OBJECT_VERSION", "OBJECT_UNKNOWN"))
          end({ outcome: "fail" });
        else if (error === BROKEN_SOURCE || hasCode(error, "NO_SPACE", "SPACE_QUARANTINED"))
          end({ outcome: "fail" });
        else if (!(aborter.signal.aborted && hasCode(error, "CANCELLED"))) throw error;
        this.#stage.counters.add("object-write-given-up");
      }
    });
  }

  async delete(host: Host, name: string): Promise<void> {
    await this.#access.call(host, async (store) => {
      const end = this.history.begin({ k: name, f: "delete" });
      const didExist = await store.delete(name);
      end(didExist ? {} : { f: "read" });
      this.#seen.set(name, undefined);
      if (didExist) this.#stage.counters.add("object-deleted");
    });
  }

  async stat(host: Host, name: string): Promise<void> {
    await this.#access.call(host, async (store) => {
      const end = this.history.begin({ k: name, f: "read" });
      this.#saw(end, await store.stat(name));
    });
  }

  async list(host: Host): Promise<void> {
    await this.#access.call(host, async (store) => {
      const ends = Array.from(this.#seen.keys(), (k) => [k, this.history.begin({ k, f: "read" })] as const);
      const found = new Map<string, ObjectInfo>();
      for await (const info of store.list()) {
        if (found.has(info.name) || !this.#seen.has(info.name))
          this.#complain(info.name, "it is listed once too often");
        found.set(info.name, info);
      }
      for (const [name, end] of ends) this.#saw(end, found.get(name));
    });
  }

  /** Opens an object, and reads all of it after `hold`. */
  async read(host: Host, name: string, hold?: Hold): Promise<void> {
    await this.#access.call(host, async (store, { clock, stores }) => {
      const { counters } = this.#stage;
      const end = this.history.begin({ k: name, f: "read" });
      const object = await openIfPresent(store, name);
      this.#saw(end, object);
      if (object === undefined) return;
      const [seen, { term }] = [this.#seen.get(name), stores.report()];
      await hold?.(clock);
      await this.#readAndClose(object);
      if (this.#seen.get(name) === seen) return;
      counters.add("object-read-after-change");
      if (stores.report().term > term) counters.add("object-held-over-fail-over");
    });
  }

  /** Reads every name that was ever used. */
  async readAll(host: Host): Promise<void> {
    for (const name of this.#seen.keys()) await this.read(host, name);
    if (this.#seen.size > 0) await this.list(host);
  }

  /** Fills a new store, and drops it under a reader. */
  async dropStore(host: Host, size: number): Promise<void> {
    const name = `scratch-${this.#scratchCount++}`;
    await new StoreAccess(this.#stage, { name }).call(host, async (store, { stores, clock }) => {
      await store.put(name, generateBytes(this.#versions.begin({ name, size, isAppend: false })));
      const object = await store.open(name);
      await stores.dropObjectStore(name);
      await sleep(clock, this.#random.range(0, CHUNK_GAP_MS_MAX));
      await this.#readAndClose(object);
      if ((await stores.objectStores()).some((one) => one.name === name))
        this.#complain(name, "its dropped store is listed");
      this.#stage.counters.add("object-store-dropped");
    });
  }

  async #readAndClose(object: OpenObject): Promise<void> {
    try {
      const bytes = await readRange(object, { start: 0, end: object.size }, this.#random);
      this.#complain(object.name, this.#versions.read(object, bytes));
    } catch (error) {
      if (!this.#rot.explains(error)) throw error;
      this.#stage.counters.add("object-damage-told");
    }
    await object.close();
  }

  /** Reuses its buffer, as a source may. */
  async *#chunks(write: ObjectWrite, kind: WriteWish["kind"], clock: Clock): AsyncIterable<Uint8Array> {
    const buffer = new Uint8Array(Math.min(write.size, CHUNK_BYTES_MAX));
    for (let start = 0; start < write.size;) {
      const end = Math.min(write.size, start + this.#random.between(1, CHUNK_BYTES_MAX));
      buffer.set(generateBytes(write, start, end));
      yield buffer.subarray(0, end - start);
      buffer.fill(0);
      start = end;
      await sleep(clock, this.#random.range(0, CHUNK_GAP_MS_MAX));
    }
    if (kind === "broken") throw BROKEN_SOURCE;
  }

  #saw(end: EndCall, info: ObjectInfo | undefined): void {
    end(isDoubtful(this.#stage.world) ? { outcome: "fail" } : { out: info?.size ?? null });
  }

  #complain(name: string, complaint: string | undefined): void {
    if (complaint !== undefined)
      this.#stage.onViolation({ type: "damaged-value", message: `object ${name}: ${complaint}` });
  }
}

async function openIfPresent(store: ObjectStore, name: string): Promise<OpenObject | undefined> {
  try {
    return await store.open(name);
  } catch (error) {
    if (hasCode(error, "OBJECT_UNKNOWN")) return undefined;
    throw error;
  }
}
