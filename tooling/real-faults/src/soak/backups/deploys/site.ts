/* The machines of one seed, with their bucket and their time. */
import { join } from "node:path";
import { Actor } from "../continuous/actor.ts";
import { FaultyBucket } from "../continuous/faulty-bucket.ts";
import type { SeedOptions } from "../continuous/run-seeds.ts";
import { all } from "../continuous/service.ts";
import { Dice } from "../dice.ts";
import { Ledger } from "./ledger.ts";
import { Machine, type MachineSite } from "./machine.ts";
import { memoryFiles } from "./memory-files.ts";

export const MINUTE_MS = 60_000;
export const DAY_MS = 86_400_000;

/** No clock of the drill jumps this far. */
export const FOREVER_MS: number = 10_000 * DAY_MS;

/** A call of one machine, and the patterns of the requests at which it may be overtaken. */
export interface Racer {
  readonly machine: Machine;
  readonly run: () => Promise<unknown>;
  readonly requests: readonly [string, ...string[]];
}

export class Site implements MachineSite {
  readonly options: SeedOptions;
  readonly dice: Dice;
  readonly bucket: FaultyBucket;
  readonly backup: MachineSite["backup"];
  readonly ledger: Ledger = new Ledger();
  readonly hasWrongClocks: boolean;
  /** The machines of which a request has failed. */
  readonly disturbed: Set<Machine> = new Set();
  passedMs = 0;
  /** True if a copy has a history. A restore compares its times with those of the owner. */
  hasCopy = false;
  /** True if a database may have written long after it lost the address. */
  mayHaveRival = false;
  readonly #running: Map<Machine, Actor> = new Map();
  readonly #late: (() => Promise<unknown>)[] = [];
  #machinesCount = 0;

  constructor(options: SeedOptions) {
    this.options = options;
    this.dice = new Dice(options.seed);
    this.bucket = new FaultyBucket(memoryFiles(), options.note);
    this.hasWrongClocks = this.dice.oneIn(3);
    const keepMs = this.dice.pick([0, MINUTE_MS, FOREVER_MS, FOREVER_MS]);
    this.backup = { address: join(options.directory, "bucket"), everyMs: DAY_MS, keepMs };
  }

  newMachine(): Machine {
    const machine = new Machine(this, `m${(this.#machinesCount += 1)}`);
    if (this.hasWrongClocks) machine.skewMs = this.anySkewMs();
    return machine;
  }

  anySkewMs(): number {
    return this.dice.pick([-1, 1]) * this.dice.pick([7 * MINUTE_MS, DAY_MS, 400 * DAY_MS]);
  }

  /** The process of a machine, until {@link release}. */
  actorOf(machine: Machine): Actor {
    const [{ actors, program }, busy] = [this.options, [...this.#running.values()]];
    let actor =
      this.#running.get(machine) ??
      [...actors.values()].find((each) => !each.isKilled && !busy.includes(each));
    if (actor === undefined) actors.set(String(actors.size), (actor = new Actor(program)));
    actor.connect(this.bucket.callsOf(machine.name));
    this.#running.set(machine, actor);
    return actor;
  }

  release(machine: Machine): void {
    this.#running.delete(machine);
  }

  async pass(ms: number): Promise<void> {
    this.options.note(`${ms / MINUTE_MS} minutes pass`);
    this.passedMs += ms;
    for (const machine of this.#running.keys()) await machine.setClocks(ms);
  }

  /** Runs `other` during one request of the racer, which may then fail. Without such a request, `other` runs afterwards. */
  async race({ machine, run, requests }: Racer, other: () => Promise<unknown>): Promise<void> {
    const kind = this.dice.pick([
      "slow requests",
      "slow requests",
      "slow answers",
      "lost requests",
      "lost answers",
      "late requests",
    ]);
    let overtaking: Promise<unknown> | undefined;
    this.bucket.trap = {
      pattern: new RegExp(`^${machine.name} ${this.dice.pick(requests)}`),
      fault: async (execute) => {
        this.options.count(`races with ${kind}`);
        const answer = kind.endsWith("answers") ? execute() : undefined;
        overtaking = Promise.resolve(answer).then(other);
        await Promise.allSettled([overtaking]);
        if (kind.startsWith("slow")) return await (answer ?? execute());
        if (kind === "late requests") this.#late.push(execute);
        this.disturbed.add(machine);
        throw new Error("no answer has come");
      },
    };
    await run();
    this.bucket.trap = undefined;
    await (overtaking ?? other());
  }

  /** Executes the requests that have failed for their callers, and are still on their way. */
  async landLate(): Promise<void> {
    await all(this.#late.splice(0).map((land) => land()));
  }
}
