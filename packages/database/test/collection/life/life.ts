/*
 * Plays the events of an app's life, and compares each outcome and the stored state with the oracle.
 *
 * The length of a step of the pass depends on the clock. So after a stopped pass the oracle takes one fact from the
 * store, the key that the pass has reached. It predicts the records and the other positions from that.
 *
 * Handles, snapshots and stops concern the collection "things". A release may declare others in the same call.
 */
import { join } from "node:path";
import { isDeepStrictEqual, inspect } from "node:util";
import type { Volume } from "@holdfast/volume-node";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { newFolder } from "@holdfast/workplace";
import { timeOptions } from "@holdfast/workplace/times";
import { onTestFinished } from "vitest";
import type { Database } from "../../../src/index.ts";
import type { Subject } from "../../order/world.ts";
import { openHere } from "../../stage.ts";
import { actorHere, actorInProcess, type Remote } from "../remote-actors.ts";
import { type App, appOf, type Outcome, type Start } from "./app.ts";
import { type Declared, Forecast } from "./forecast.ts";
import { Oracle } from "./oracle.ts";
import { changed, INDEXES, type Release, type Thing } from "./releases.ts";
import { numberedKey, Tracked } from "./tracked.ts";

export type Peer = Remote<App>;

/** A release that has started, and still runs. */
export interface Running {
  readonly id: number;
  readonly peer: Peer;
  readonly release: Release;
  watch: "open" | "rolled back" | "ended";
}

export interface Manner extends Omit<Start, "id" | "release" | "pauses"> {
  readonly peer?: number | undefined;
  /** Happens after the rehearsal has taken its moment. It may add problems only with `spoil`. */
  readonly meanwhile?: (() => Promise<unknown>) | undefined;
}

/** A start whose rehearsals pass. */
interface Play {
  readonly release: Release;
  readonly manner: Manner;
  readonly forecast: Forecast;
  readonly others: readonly Declared[];
  /** Those of `others` that are migrated before "things". */
  readonly earlier: readonly Declared[];
}

export const READS = ["get", "getWithin", "page", "scan", "query", "scanIndex"] as const;
export const WRITES = ["put", "putWithin", "update", "delete"] as const;

/** More than two steps of a pass, which take at most 16 and 24 records. */
export const RECORDS_COUNT = 60;

export const PARTS_COUNT = 6;

export function peerInProcess(): Peer {
  const parts = `{ die, change: ${changed.toString()}, indexes: ${JSON.stringify(INDEXES)} }`;
  return actorInProcess(`(${appOf.toString()})(holdfast, ${parts})`);
}

export function peerHere(holdfast: Subject): Peer {
  const die = (): never => {
    throw new Error("only a process can be killed");
  };
  return actorHere(appOf(holdfast, { die, change: changed, indexes: INDEXES }));
}

export class Life {
  running: Running[] = [];
  readonly snapshots: Map<string, Oracle> = new Map();
  /** The kinds of outcomes that have occurred. */
  readonly seen: Set<string> = new Set();
  readonly #log: string[] = [];
  readonly #peers: Peer[] = [];
  readonly #newPeer: () => Promise<Peer>;
  /** For each peer, the release of its last start that has succeeded. */
  readonly #listed: Map<Peer, Release> = new Map();
  readonly #db: Database;
  readonly #volume: Volume;
  /** The collections that exist. */
  readonly #tracked: Map<string, Tracked> = new Map();
  #count = 0;

  private constructor(db: Database, volume: Volume, newPeer: () => Promise<Peer>) {
    [this.#db, this.#volume, this.#newPeer] = [db, volume, newPeer];
  }

  /** Two processes, and two collections with records. */
  static async begin(makePeer: () => Peer): Promise<Life> {
    const folder = await newFolder();
    const db = await openHere(folder);
    const volume = await openPatientVolume(join(folder, "volume.hf"));
    onTestFinished(() => volume.close());
    const life = new Life(db, volume, async () => {
      const peer = makePeer();
      onTestFinished(async () => void (await peer.kill()));
      await peer.call("open", folder, timeOptions());
      return peer;
    });
    for (const [name, count] of Object.entries({ things: RECORDS_COUNT, parts: PARTS_COUNT })) {
      const tracked = await Tracked.open(db, volume, { name, create: true });
      life.#tracked.set(name, tracked);
      await tracked.fill(count);
    }
    life.#peers.push(await life.#newPeer(), await life.#newPeer());
    return life;
  }

  get oracle(): Oracle {
    return this.#things.oracle;
  }

  get #things(): Tracked {
    return this.#tracked.get("things") as Tracked;
  }

  oracleOf(name: string): Oracle {
    return this.#tracked.get(name)?.oracle ?? new Oracle();
  }

  async start(release: Release, { peer: at = 0, meanwhile, ...manner }: Manner = {}): Promise<Running> {
    const [id, peer] = [(this.#count += 1), this.#peers[at] as Peer];
    const running: Running = { id, peer, release, watch: "open" };
    this.#log.push(`start ${JSON.stringify({ id, at, ...release, ...manner })}`);
    const others = Object.entries(release.others ?? {}).map(([name, own]) => ({
      name,
      release: own,
      oracle: this.oracleOf(name),
    }));
    const forecast = new Forecast(others, { name: "things", release, oracle: this.oracle });
    const refusal = forecast.refusal(manner.dryRun);
    const call = (pauses: boolean) => peer.call("start", { id, release, pauses, ...manner });
    if (refusal !== undefined || manner.dryRun === true) {
      await this.#changingNothing(() => call(false), refusal ?? { work: forecast.work() });
      if (refusal === undefined)
        this.#same("the calls of the functions", await peer.call("calls"), forecast.calls());
      return running;
    }
    // A missing collection is created after the rehearsals, and has its turn after "things".
    const earlier = others.filter(({ name }) => this.#tracked.has(name));
    const play = { release, manner, forecast, others, earlier };
    let [calls, disturbed]: [string[], Set<string>] = [[], new Set()];
    let outcome = await this.#watchingWrites(() => call(meanwhile !== undefined), play);
    if (outcome.isPaused) {
      calls = [...(await peer.call("calls"))];
      await meanwhile?.();
      this.#log.push(`resume ${id}`);
      disturbed = forecast.disturbed();
      outcome = await this.#watchingWrites(() => peer.call("resume"), play);
    }
    if (outcome.code === "SIGKILL") {
      this.running = this.running.filter((each) => each.peer !== peer);
      this.#peers[at] = await this.#newPeer();
      return running;
    }
    const isCalm = (text: string): boolean => !disturbed.has(text.slice(0, text.lastIndexOf(" ")));
    calls.push(...(await peer.call("calls")));
    this.#same("the calls of the functions", calls.filter(isCalm), forecast.calls().filter(isCalm));
    if (outcome.code !== undefined) return running;
    this.running.push(running);
    if (manner.isBare !== true) this.#listed.set(peer, release);
    return running;
  }

  /** A call without options has the list of the peer's last start that succeeded, or the empty one. */
  startBare(at: number = 0): Promise<Running> {
    const { list = [], validates } = this.#listed.get(this.#peers[at] as Peer) ?? {};
    return this.start({ list, validates }, { peer: at, isBare: true });
  }

  async read({ id, peer, release }: Running, way: (typeof READS)[number], at: number = 0): Promise<void> {
    const [key, group, pairs] = [numberedKey(at), at % 3, this.oracle.pairs()];
    const isQuery = way === "query" || way === "scanIndex";
    if (isQuery && !this.oracle.indexes.has("group")) return;
    this.#log.push(`${way} ${id} ${key}`);
    const found = await (isQuery ? peer.call(way, id, group) : peer.call(way, id, key)).catch(codeOf);
    const ofGroup = pairs.filter(([, thing]) => thing.group === group);
    const expected = {
      get: this.oracle.records.get(key),
      getWithin: this.oracle.records.get(key),
      page: pairs.filter(([each]) => each >= key).slice(0, 5),
      scan: pairs,
      query: ofGroup,
      scanIndex: ofGroup,
    };
    this.#same("a read", found, this.oracle.refusalOfCall(release) ?? expected[way]);
  }

  async write(
    { id, peer, release }: Running,
    way: (typeof WRITES)[number],
    at: number = 0,
    group: number = at % 3,
  ): Promise<void> {
    const refusal = this.oracle.refusalOfCall(release);
    // A write would build the index that a rollback has removed. The model of indexes covers that.
    if (refusal === undefined && this.oracle.added(release).length > 0) return;
    const [key, knows] = [numberedKey(at), release.list.map(({ name }) => name)];
    const thing = { steps: [], knows, serial: this.#newSerial(), group };
    this.#log.push(`${way} ${id} ${key}`);
    this.#same("a write", await peer.call(way, id, key, thing).catch(codeOf), refusal);
    this.seen.add(`write ${refusal}`);
    if (refusal !== undefined) return;
    const { records } = this.oracle;
    const steps = records.get(key)?.steps;
    if (way === "delete") records.delete(key);
    else if (way !== "update") records.set(key, thing);
    else if (steps !== undefined) records.set(key, { ...thing, steps });
  }

  /** Lets a watcher catch up with all changes since its last turn. */
  async watch(running: Running): Promise<void> {
    const { id, peer, release, watch } = running;
    if (watch === "ended") return;
    this.#log.push(`watch ${id}`);
    const { things, code } = await peer.call("watch", id, await this.#mark());
    const unknown = things.filter(({ steps }) =>
      steps.some((step) => !release.list.some(({ name }) => name === step)),
    );
    this.#same("the unknown shapes that a watcher delivers", unknown, []);
    // The log of a small database is short, so a watcher that has rested for long may have lost its place.
    if (watch === "open" && code !== "trimmed")
      this.#same("the end of a watch", code, this.oracle.refusalOfCall(release));
    else this.#same("whether a rollback ends a watch", code !== undefined, true);
    if (code !== undefined) running.watch = "ended";
  }

  /** A tool writes a record that the validator refuses, by default after all others. */
  spoil(key: string = "z"): Promise<void> {
    return this.#putByTool([
      [key, { steps: [], knows: [], serial: this.#newSerial(), group: 0, isBad: true }],
    ]);
  }

  /** A tool corrects what faulty functions have left. */
  mend(): Promise<void> {
    const flawed = this.oracle.pairs().filter(([, { isBad, serial }]) => isBad || !Number.isInteger(serial));
    return this.#putByTool(
      flawed.map(([key, { isBad: _bad, ...thing }]) => [key, { ...thing, serial: this.#newSerial() }]),
    );
  }

  async snapshot(): Promise<string> {
    const name = `s${(this.#count += 1)}`;
    this.#log.push(`snapshot ${name}`);
    await this.#things.tool.snapshot(name);
    this.snapshots.set(name, this.oracle.copy());
    return name;
  }

  /** Through a tool, or through a handle, which then runs its release again. */
  async rollback(name: string, by?: Running): Promise<void> {
    this.#log.push(`rollback ${name} ${by?.id}`);
    this.#things.oracle = (this.snapshots.get(name) as Oracle).copy();
    for (const later of this.snapshots.keys())
      if (Number(later.slice(1)) > Number(name.slice(1))) {
        this.snapshots.delete(later);
        await this.#things.tool.destroySnapshot(later);
      }
    for (const each of this.running) if (each.watch === "open") each.watch = "rolled back";
    if (by === undefined) await this.#things.tool.rollback(name);
    else {
      const refusal = this.oracle.refusalOfStart(by.release);
      this.#same("a rollback", await by.peer.call("rollback", by.id, name), refusal ?? {});
      if (refusal === undefined) this.oracle.finish(by.release);
    }
    await this.compare(["things"]);
  }

  async compare(names: Iterable<string> = this.#tracked.keys()): Promise<void> {
    for (const name of names)
      for (const [what, found, expected] of await (this.#tracked.get(name) as Tracked).comparisons())
        this.#same(name === "things" ? what : `in "${name}", ${what}`, found, expected);
  }

  async #changingNothing(call: () => Promise<Outcome>, expected: Outcome): Promise<void> {
    const stored = async () => ({
      datasets: await this.#db.datasets(),
      note: await this.#db.get("note"),
      items: await Array.fromAsync(this.#tracked.values(), (tracked) => tracked.items()),
    });
    const before = await stored();
    this.#same("a start that writes nothing", await call(), expected);
    this.#same("the stored bytes", await stored(), before);
    this.seen.add(expected.code ?? "dry run");
  }

  /** Runs a start whose rehearsal passes, or the rest of it. */
  async #watchingWrites(call: () => Promise<Outcome>, play: Play): Promise<Outcome> {
    await using watcher = this.#things.tool.watch();
    await watcher.ready;
    const outcome = await call().catch((error: unknown): Outcome => ({ code: codeOf(error) }));
    if (outcome.isPaused) return outcome;
    const expected = await this.#follow(outcome, play);
    await this.#followOthers(outcome, play);
    const [lastKey, written]: [string, string[]] = [await this.#mark(), []];
    for await (const { key } of watcher) {
      if (key === lastKey) break;
      if (!key.startsWith("~")) written.push(key);
    }
    await this.compare(["things", ...play.others.map(({ name }) => name)]);
    this.#same("the written records", written.sort(), expected);
    this.seen.add(outcome.code ?? "started");
    return outcome;
  }

  /** Brings the oracle to the end of a pass, and returns the keys that the pass must have written. */
  async #follow(outcome: Outcome, { release, manner, earlier }: Play): Promise<string[]> {
    const { stopsAt, isKilled } = manner;
    // Only what has happened since the rehearsal can be in the way.
    const late = this.oracle.refusalOfStart(release);
    const stop = stopsAt === undefined ? undefined : isKilled ? "SIGKILL" : "ERR_HOLDFAST_CANCELLED";
    if (late === undefined && (stop === undefined || outcome.code !== stop)) {
      this.#same("a start", outcome, {});
      return this.oracle.finish(release);
    }
    if (late !== undefined && late.problems === undefined) {
      this.#same("a start that a later release has overtaken", outcome, late);
      return [];
    }
    const reached =
      (await this.#things.positions()).get(this.oracle.pending(release).at(-1)?.name ?? "") ?? "";
    const hasBegun =
      reached !== "" || earlier.some((other) => other.oracle.pending(other.release).length > 0);
    if (late !== undefined)
      this.#same("a pass that meets a spoiled record", outcome, {
        code: hasBegun ? "ERR_HOLDFAST_MIGRATION_STOPPED" : late.code,
      });
    return this.oracle.migrate(release, reached);
  }

  /** The others that stand before "things" are finished, however its pass has ended. All exist. */
  async #followOthers(outcome: Outcome, { forecast, others, earlier }: Play): Promise<void> {
    for (const other of others) {
      const { name, oracle } = other;
      if (outcome.code === undefined || earlier.includes(other)) forecast.finish(other);
      if (this.#tracked.has(name)) continue;
      const tracked = await Tracked.open(this.#db, this.#volume, { name, create: false });
      this.#tracked.set(name, Object.assign(tracked, { oracle }));
    }
  }

  /** Deletes a new record, so that a watcher knows when it has caught up. */
  async #mark(): Promise<string> {
    const key = `~${(this.#count += 1)}`;
    await this.#things.tool.put(key, { steps: [], knows: [], serial: this.#newSerial(), group: 0 });
    await this.#things.tool.delete(key);
    return key;
  }

  async #putByTool(pairs: readonly (readonly [string, Thing])[]): Promise<void> {
    this.#log.push(`a tool puts ${JSON.stringify(pairs)}`);
    await this.#things.tool.batch(pairs.map(([key, value]) => ({ key, value })));
    for (const [key, thing] of pairs) this.oracle.records.set(key, thing);
  }

  /** No shifts bring it near another one. */
  #newSerial(): number {
    return 1e6 * (this.#count += 1);
  }

  #same(what: string, found: unknown, expected: unknown): void {
    if (isDeepStrictEqual(found, expected)) return;
    const [one, other] = [found, expected].map((value) =>
      inspect(value, { depth: 4, breakLength: Infinity, compact: true }),
    );
    throw new Error(
      `${what} differs from the model:\n${one}\nand not\n${other}\nafter\n${this.#log.join("\n")}`,
    );
  }
}

function codeOf(error: unknown): string {
  return Object(error).code ?? inspect(error);
}
