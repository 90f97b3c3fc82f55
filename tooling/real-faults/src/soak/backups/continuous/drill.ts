/* One seed: a service with a continuous backup meets a kill and one other fault. A restore must then give one moment (judge.ts). */
import { rejects } from "node:assert/strict";
import { copyFile, mkdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { messageOf } from "@holdfast/environment/internal";
import { Dice } from "../dice.ts";
import { type Fault, FaultyBucket, type Files } from "./faulty-bucket.ts";
import { checkMoment } from "./judge.ts";
import type { SeedOptions } from "./run-seeds.ts";
import { all, MEMBERS, Service } from "./service.ts";

export interface DrillOptions extends SeedOptions {
  readonly address: string;
  readonly files: Files;
}

/** The process that restores, and that runs the copy. */
const GUEST = "guest";

const CONFLICT = { code: "ERR_HOLDFAST_BACKUP_CONFLICT" };

const DAY_MS = 86_400_000;

/** The places of faults, each with its request and the values of `keepMs` that lead to it. The cut has no request. */
const STEPS = [
  { name: "a step", pattern: / put .*\/0\//, keepMs: [0, 300, DAY_MS] },
  { name: "a blob", pattern: / put objects/, keepMs: [0, 300, DAY_MS] },
  { name: "a cut", pattern: undefined, keepMs: [0, 300, DAY_MS] },
  { name: "the reads of upkeep", pattern: / read /, keepMs: [0, 300] },
  { name: "a merged base", pattern: / put .*\/base\//, keepMs: [0, 300] },
  { name: "a merged step", pattern: / put .*\/1\//, keepMs: [DAY_MS] },
  { name: "the pruning of a base", pattern: / delete .*\/base\//, keepMs: [0, 300] },
  { name: "the pruning of a step", pattern: / delete .*\/0\//, keepMs: [0, 300] },
  { name: "the first base", pattern: / put .*\/base\//, keepMs: [0, DAY_MS] },
] as const;

/** Far more rounds than any request needs to come up. */
const ROUNDS_MAX = 200;

export class Drill {
  readonly #options: DrillOptions;
  readonly #dice: Dice;
  readonly #step: (typeof STEPS)[number];
  readonly #backup: { readonly address: string; readonly everyMs: number; readonly keepMs: number };
  readonly #bucket: FaultyBucket;
  readonly #service: Service;
  /** Requests that have failed for their callers, and are still on their way. */
  readonly #late: (() => Promise<unknown>)[] = [];

  constructor(options: DrillOptions) {
    const dice = (this.#dice = new Dice(options.seed));
    this.#options = options;
    this.#step = STEPS[options.seed % STEPS.length] ?? STEPS[0];
    this.#backup = {
      address: options.address,
      everyMs: dice.pick([50, 1000]),
      keepMs: dice.pick<number>(this.#step.keepMs),
    };
    this.#bucket = new FaultyBucket(options.files, options.note);
    this.#service = new Service({ ...options, dice, backup: this.#backup, bucket: this.#bucket });
  }

  async run(): Promise<void> {
    this.#options.note(JSON.stringify(this.#backup));
    await this.#kill();
    await this.#work();
    // Their number shares no factor with that of the steps, so consecutive seeds meet all pairs.
    const faults = [
      () => this.#outage(),
      () => this.#badAnswers(),
      () => this.#copy(),
      () => this.#slowRestore(),
      () => this.#loseFolder(),
    ];
    await faults[this.#options.seed % faults.length]?.();
    await this.#service.close();
    await this.#bucket.settled();
    if (this.#dice.oneIn(2)) await this.#lookBack();
  }

  /** A round with writes before it and during it. Late requests land afterwards. */
  async #work(): Promise<void> {
    await this.#service.write(1, "transaction");
    await all([this.#service.write(3), this.#service.flush()]);
    for (const land of this.#late.splice(0)) await land();
  }

  /** The service works until a request has met the fault. */
  async #provoke(pattern: RegExp, fault: Fault): Promise<void> {
    const service = this.#service;
    this.#bucket.trap = { pattern, fault };
    for (let round = 0; this.#bucket.trap !== undefined; round += 1) {
      if (round === ROUNDS_MAX) throw new Error(`no request has matched ${pattern}`);
      const kind = pattern.test(" put objects") ? "blob" : "any";
      await all([
        service.write(1, kind, service.writers.slice(0, round < 4 ? undefined : 1)),
        service.tryFlush(),
      ]);
    }
    await this.#bucket.settled();
  }

  async #kill(): Promise<void> {
    const [dice, service, { name, pattern }] = [this.#dice, this.#service, this.#step];
    const isRunning = name !== "the first base";
    if (isRunning) await this.#work();
    // After a failure, another member sends.
    if (isRunning && dice.oneIn(2))
      await this.#provoke(STEPS[0].pattern, () => Promise.reject(new Error("the request is lost")));
    const server = isRunning ? await service.server() : undefined;
    const [isOfServer, delayMs, when] = [
      dice.oneIn(4),
      dice.below(15),
      dice.pick(["before", "late", "after", "answered"]),
    ];
    const kill = (sender: string): Promise<void> => {
      const victim = (isOfServer ? server : undefined) ?? sender;
      this.#options.count(`kills at ${name}`);
      if (victim === server)
        this.#options.count(`kills of a server that ${victim === sender ? "sends" : "does not send"}`);
      return service.actor(victim).kill();
    };
    if (pattern === undefined) {
      const sender = this.#bucket.lastAuthor;
      await all([service.write(3), service.flush(), sleep(delayMs).then(() => kill(sender))]);
      return;
    }
    let killed: Promise<void> | undefined;
    await this.#provoke(pattern, async (execute, sender) => {
      if (when === "before" || when === "late") {
        await kill(sender);
        if (when === "late") this.#late.push(execute);
        throw new Error("the request has not arrived");
      }
      const result = await execute();
      if (when === "after") await kill(sender);
      else killed = sleep(delayMs).then(() => kill(sender));
      return result;
    });
    await killed;
  }

  async #outage(): Promise<void> {
    const service = this.#service;
    this.#options.count("outages");
    this.#bucket.outage = this.#dice.pick([/./, / put /]);
    await all([service.write(3), service.tryFlush()]);
    if (this.#dice.oneIn(2)) await service.close();
    await all([service.write(2), service.tryFlush()]);
    this.#bucket.outage = undefined;
    await this.#work();
    await this.#restore();
  }

  async #badAnswers(): Promise<void> {
    for (const kind of ["lost answers", "late answers", "late PUTs"]) {
      this.#options.count(kind);
      await this.#provoke(this.#dice.pick([/ put /, STEPS[0].pattern, STEPS[1].pattern]), async (execute) => {
        if (kind === "late answers") return await sleep(150, await execute());
        if (kind === "late PUTs") this.#late.push(execute);
        else await execute();
        throw new Error("no answer has come");
      });
    }
    await this.#work();
    await this.#restore();
  }

  /** The copy is restored from the bucket, or made from the file. It is refused, whether it is declared or not. */
  async #copy(): Promise<void> {
    const [service, folder] = [this.#service, join(this.#options.directory, "copy")];
    const [guest, isOfFile] = [service.actor(GUEST), this.#dice.oneIn(2)];
    this.#options.count(isOfFile ? "copies of the file" : "restored copies");
    if (isOfFile || this.#dice.oneIn(2)) await service.close();
    await mkdir(folder);
    if (isOfFile) await copyFile(join(service.folder, "volume.hf"), join(folder, "volume.hf"));
    else await guest.call("restoreToKeep", folder);
    await this.#work();
    const backup = { ...this.#backup, keepMs: 0 };
    await rejects(guest.call("open", folder, backup, { isCopy: isOfFile && this.#dice.oneIn(2) }), CONFLICT);
    if (this.#bucket.lastAuthor === GUEST) throw new Error("a copy has changed a history");
    await this.#work();
    await this.#restore();
  }

  /** The service sends, merges and prunes while one request of a restore waits. */
  async #slowRestore(): Promise<void> {
    this.#options.count(
      this.#backup.keepMs === DAY_MS ? "restores during rounds" : "restores during pruning",
    );
    const pattern = this.#dice.pick([/^guest read/, /^guest list .*\/0\//]);
    this.#bucket.trap = {
      pattern,
      fault: async (execute) => {
        await this.#work();
        await this.#work();
        return await execute();
      },
    };
    await this.#restore();
  }

  /** The machine loses its network during a PUT, and then its disk. That PUT may land after the restore. */
  async #loseFolder(): Promise<void> {
    const [service, isLate] = [this.#service, this.#dice.oneIn(2)];
    this.#options.count(isLate ? "lost folders with a late PUT" : "lost folders");
    await this.#provoke(STEPS[0].pattern, (execute) => {
      this.#bucket.outage = /./;
      if (isLate) this.#late.push(execute);
      return Promise.reject(new Error("the network is lost"));
    });
    await service.close();
    await rm(service.folder, { recursive: true });
    this.#bucket.outage = undefined;
    const lostMs = Date.now();
    for (const facts of await all(
      MEMBERS.map((name) => service.withMember(name, (actor) => actor.call("facts"))),
    )) {
      checkMoment(facts, service.writers, { fromMs: service.safeMs(), untilMs: lostMs });
      for (const writer of service.writers) writer.returnTo(facts, lostMs);
    }
    await this.#work();
    await this.#restore();
  }

  async #lookBack(): Promise<void> {
    const { flushes } = this.#service;
    const atMs = (flushes[this.#dice.below(flushes.length)]?.untilMs ?? 0) + this.#dice.below(50);
    try {
      await this.#restore(atMs);
    } catch (error) {
      const advised = /the next one is (\S+Z)/.exec(messageOf(error))?.[1];
      if (advised === undefined || atMs > Date.now() - this.#backup.keepMs) throw error;
      this.#options.count("followed pieces of advice");
      await this.#restore(Date.parse(advised));
    }
  }

  async #restore(atMs?: number): Promise<void> {
    const service = this.#service;
    const fromMs = service.safeMs(atMs);
    this.#options.note(`restoring ${atMs ?? "the newest moment"}`);
    const { facts, timeMs } = await service
      .actor(GUEST)
      .call("restore", join(this.#options.directory, "restored"), { atMs });
    this.#options.count(atMs === undefined ? "restores" : "restores with a time");
    const untilMs = Math.min(timeMs, atMs ?? Infinity);
    if (fromMs <= untilMs) return checkMoment(facts, service.writers, { fromMs, untilMs });
    // A flush without changes sends no moment. The older moment is right only if its state still held at that flush.
    checkMoment(facts, service.writers, { fromMs: 0, untilMs });
    checkMoment(facts, service.writers, { fromMs, untilMs: atMs ?? Infinity });
  }
}
