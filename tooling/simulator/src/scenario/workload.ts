/*
 * Clients outside the cluster: each calls one operation at a time on a random member, thinks, and goes on. Visitors are
 * programs that open the volume for one operation.
 */
import { pauseMsOf, SPELL_MS } from "../plan/rest-plan.ts";
import type { LoadConfig, RunConfig } from "../plan/run-config.ts";
import { startRareReaders } from "../rest/rare-readers.ts";
import type { RandomStream } from "../world/random-stream.ts";
import { playAbsence } from "./absence.ts";
import { ClientCalls, type ClientCallsOptions } from "./client-calls.ts";
import type { KeyWrite } from "./cluster.ts";
import { ContentionLoad } from "./contention-load.ts";
import type { Host } from "./fleet.ts";
import { PROBE_KEY } from "./key-space.ts";
import { playStandstill } from "./standstill.ts";
import { padValue } from "./values.ts";

/** What a workload works with. */
export interface WorkloadOptions extends ClientCallsOptions {
  readonly load: LoadConfig;
  readonly contenderCount: number;
  /** True: one more client lets members stand still (standstill.ts). */
  readonly hasStandstills: boolean;
  /** True: visitors neither give up, stand still nor die. */
  readonly isCalm: boolean;
  readonly schedule: Pick<RunConfig, "silenceMs" | "chaosMs">;
}

const NOBODY_UP_MS = 50;
const PADDING_MAX_BYTES = 3000;

/** A client mostly calls one member, so that locks stay where they are used. */
const FAITHFUL_PROBABILITY = 0.75;

const OWN_KEY_PROBABILITY = 0.35;

/** One client of so many watches one key through one member: it goes on where whoever needs a server would wait. */
const WATCHER_ONE_IN = 3;

/** A visitor looks so often whether its member is open. */
const VISIT_POLL_MS = 20;

/** A program that cannot open the volume within this time gives up. */
const VISIT_PATIENCE_MS = 5000;

const VISIT_PAUSE_MAX_MS = 800;

/** So many visitors just end instead of closing their member. */
const RUDE_PROBABILITY = 0.3;

/** So many visitors stand still for a while before their operation. */
const ABSENCE_PROBABILITY = 0.2;

const STANDSTILL_GAP_MAX_MS = 1000;

/** Each standstill ends the rest of all members, so few chances for one are taken. */
const RESTING_STANDSTILL_PROBABILITY = 0.15;

/** The number of the client that plays standstills, just below those of visitors. */
const STANDSTILL_CLIENT = 999;

/** Numbers of visitors among clients, behind those of all clients. */
const FIRST_VISITOR = 1000;

/** The number of the client that probes the members. */
const PROBER = 9000;

/** The clients of one run. */
export class Workload {
  readonly #options: WorkloadOptions;
  readonly #calls: ClientCalls;
  readonly #contention: ContentionLoad;
  readonly #random: RandomStream;
  #valueCount = 0;
  #isStopping = false;
  #runningCount = 0;

  constructor(options: WorkloadOptions) {
    this.#options = options;
    this.#calls = new ClientCalls(options);
    this.#contention = new ContentionLoad(options, options.contenderCount);
    this.#random = options.world.random("workload");
  }

  /** Clients that still have a call open or go on calling. */
  get runningCount(): number {
    return this.#runningCount;
  }

  /** Sets the clients to work. */
  start(): void {
    const { load, fleet } = this.#options;
    for (let client = 0; client < load.clientCount; client++)
      this.#run(this.#client(client, this.#random.fork(`client-${client}`)));
    for (const client of this.#contention.start(() => this.#isStopping)) this.#run(client);
    if (this.#options.hasStandstills) this.#run(this.#standStill(this.#random.fork("standstills")));
    if (this.#options.schedule.silenceMs !== undefined) this.#readRarely(this.#random.fork("rare-readers"));
    fleet.visitors.forEach((host, index) =>
      this.#run(this.#visit(host, FIRST_VISITOR + index, this.#random.fork(`visitor-${index}`))),
    );
  }

  /** No client begins another call, and each visitor comes one last time. */
  stop(): void {
    this.#isStopping = true;
  }

  /** Writes and reads through one host. True if both calls succeed. */
  async probe(host: Host): Promise<boolean> {
    if (host.member === undefined) return false;
    return await this.#calls.probe(host, PROBER, this.#newWrite(PROBE_KEY, this.#random, 0));
  }

  /** Reads every key through one member, as a client of its own. */
  async readAll(host: Host, client: number): Promise<void> {
    const { keys, load } = this.#options;
    for (const key of keys.single) await this.#calls.get(host, client, key);
    for (const group of keys.groups) await this.#calls.readGroup(host, client, group);
    if (load.scanShare > 0) await this.#calls.scan(host, client);
    await this.#contention.readAll(host, client);
  }

  #run(client: Promise<void>): void {
    this.#runningCount += 1;
    void client.finally(() => {
      this.#runningCount -= 1;
    });
  }

  async #client(client: number, random: RandomStream): Promise<void> {
    const { world, fleet, load, keys } = this.#options;
    const favourite = random.pick(fleet.hosts);
    const watched = client % WATCHER_ONE_IN === WATCHER_ONE_IN - 1 ? random.pick(keys.common) : undefined;
    while (true) {
      await this.#think(random.range(0, load.thinkMaxMs));
      if (this.#isStopping) return;
      const up = fleet.up();
      const isFaithful = watched !== undefined || random.chance(FAITHFUL_PROBABILITY);
      const host = isFaithful ? up.find((one) => one === favourite) : random.pick(up);
      if (host === undefined) await world.sleep(NOBODY_UP_MS);
      else if (watched === undefined) await this.#operate(client, host, random);
      else await this.#calls.get(host, client, watched);
    }
  }

  #think(ms: number): Promise<void> {
    const { world, schedule } = this.#options;
    return world.sleep(pauseMsOf(schedule, world.nowMs, ms));
  }

  #readRarely(random: RandomStream): void {
    const newWrite = (key: string): KeyWrite => this.#newWrite(key, random, 0);
    const options = { ...this.#options, calls: this.#calls, random, newWrite };
    const think = (ms: number): Promise<boolean> => this.#think(ms).then(() => !this.#isStopping);
    for (const reader of startRareReaders(options, think)) this.#run(reader);
  }

  async #standStill(random: RandomStream): Promise<void> {
    const { world, fleet, schedule } = this.#options;
    const rests = schedule.silenceMs !== undefined;
    const newWrite = (key: string): KeyWrite => this.#newWrite(key, random, 0);
    const options = { world, fleet, calls: this.#calls, random, newWrite };
    for (;;) {
      await this.#think(random.range(0, rests ? SPELL_MS : STANDSTILL_GAP_MAX_MS));
      if (this.#isStopping) return;
      if (rests && !random.chance(RESTING_STANDSTILL_PROBABILITY)) continue;
      await playStandstill(STANDSTILL_CLIENT, options, () => this.#isStopping);
    }
  }

  async #visit(host: Host, client: number, random: RandomStream): Promise<void> {
    const { world, fleet, isCalm } = this.#options;
    for (let isLast = false; !isLast;) {
      await world.sleep(random.range(0, VISIT_PAUSE_MAX_MS));
      // Under faults few servers outlast an absence, so one more follows them.
      isLast = this.#isStopping;
      fleet.start(host);
      const deadlineMs = world.nowMs + VISIT_PATIENCE_MS;
      const isPatient = (): boolean => (isCalm ? host.process !== undefined : world.nowMs < deadlineMs);
      while (host.member === undefined && isPatient()) await world.sleep(VISIT_POLL_MS);
      if (host.member !== undefined && !isCalm && (isLast || random.chance(ABSENCE_PROBABILITY))) {
        const newWrite = (key: string): KeyWrite => this.#newWrite(key, random, 0);
        await playAbsence(host, client, { world, fleet, calls: this.#calls, random, newWrite });
      }
      if (host.member !== undefined) await this.#operate(client, host, random);
      if (host.member === undefined || (!isCalm && random.chance(RUDE_PROBABILITY))) fleet.kill(host);
      else await fleet.leave(host);
    }
  }

  #operate(client: number, host: Host, random: RandomStream): Promise<void> {
    const { keys, load } = this.#options;
    const isOwn = client < FIRST_VISITOR && random.chance(OWN_KEY_PROBABILITY);
    const candidates = isOwn ? keys.own(client) : keys.common;
    const key = random.pick(candidates) ?? "";
    let dice = random.unit();
    const isIn = (share: number): boolean => {
      dice -= share;
      return dice < 0;
    };
    if (isIn(load.readShare)) return this.#calls.get(host, client, key);
    if (isIn(load.scanShare)) return this.#calls.scan(host, client);
    if (isIn(load.writeShare)) return this.#calls.write(host, client, [this.#newWrite(key, random, 0)]);
    if (isIn(load.groupShare)) return this.#operateGroup(client, host, random);
    if (!isIn(load.batchShare)) return this.#calls.write(host, client, [this.#newWrite(key, random, 1)]);
    const chosen = random.shuffle(candidates).slice(0, random.between(2, 3));
    const writes = chosen.map((one) => this.#newWrite(one, random, 0.15));
    return this.#calls.write(host, client, writes);
  }

  #operateGroup(client: number, host: Host, random: RandomStream): Promise<void> {
    const group = random.pick(this.#options.keys.groups);
    if (group === undefined) return Promise.resolve();
    if (random.chance(0.5)) return this.#calls.readGroup(host, client, group);
    return this.#calls.writeGroup(host, client, group, this.#newValue(random));
  }

  #newWrite(key: string, random: RandomStream, deletionProbability: number): KeyWrite {
    return { key, value: random.chance(deletionProbability) ? undefined : this.#newValue(random) };
  }

  #newValue(random: RandomStream): string {
    this.#valueCount += 1;
    const padding = random.chance(0.3) ? random.between(0, PADDING_MAX_BYTES) : 0;
    return padValue(`v${this.#valueCount}`, padding);
  }
}
