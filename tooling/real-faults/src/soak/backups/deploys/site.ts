/* The machines of one seed, with their bucket and their time. */
import { join } from "node:path";
import { TIMES } from "@holdfast/backup";
import { Actor } from "../continuous/actor.ts";
import { type DrillCalls, FaultyBucket, type Files } from "../continuous/faulty-bucket.ts";
import type { SeedOptions } from "../continuous/run-seeds.ts";
import { all } from "../continuous/service.ts";
import { Dice } from "../dice.ts";
import { Ledger } from "./ledger.ts";
import { Machine, type MachineSite } from "./machine.ts";
import { memoryFiles, type Store, withQuota } from "./memory-files.ts";

export const MINUTE_MS = 60_000;
export const DAY_MS = 86_400_000;

/** A failed merge is repeated within this time. */
export const PAST_RETRY_MS: number = 11 * MINUTE_MS;

/** No clock of the drill jumps this far. */
export const FOREVER_MS: number = 10_000 * DAY_MS;

/** It makes the interval about a day, so that only the drill begins rounds. The wait for an answer grows with it, so no running owner is late. */
const STRETCH = 2 ** 14;

const QUESTION = /^(talks\/.*\/)(?:status|stop)-/;

/** A call of one machine, and the patterns of the requests at which it may be overtaken. */
export interface Racer {
  readonly machine: Machine;
  readonly run: () => Promise<unknown>;
  readonly requests: readonly [string, ...string[]];
}

export class Site implements MachineSite {
  readonly options: SeedOptions;
  readonly dice: Dice;
  readonly store: Store;
  readonly bucket: FaultyBucket;
  readonly backup: MachineSite["backup"];
  readonly ledger: Ledger = new Ledger();
  readonly hasWrongClocks: boolean;
  readonly isS3: boolean;
  /** The machines of which a request has failed. */
  readonly disturbed: Set<Machine> = new Set();
  passedMs = 0;
  /** Where the containers of the service mount their disks. */
  path = "data";
  /** The number of questions that have met silence. */
  silencesCount = 0;
  /** The id in each machine's last claim. */
  readonly #ids: Map<Machine, string | undefined> = new Map();
  readonly #running: Map<Actor, Machine> = new Map();
  readonly #late: (() => Promise<unknown>)[] = [];
  #machinesCount = 0;

  /** @param served - The files of the store behind an S3 server. By default the requests go to the store itself. */
  constructor(options: SeedOptions, store: Store, served?: Files) {
    this.options = options;
    this.dice = new Dice(options.seed);
    this.store = store;
    this.bucket = new FaultyBucket(
      served === undefined ? memoryFiles(store) : withQuota(served, store),
      options.note,
    );
    this.hasWrongClocks = this.dice.oneIn(3);
    const keepMs = this.dice.pick([0, MINUTE_MS, FOREVER_MS, FOREVER_MS]);
    this.isS3 = this.dice.oneIn(2) || served !== undefined;
    if (!this.isS3 && this.dice.oneIn(2)) this.store.missed = new Set();
    options.count(this.isS3 ? "addresses of S3" : "addresses of folders");
    this.backup = {
      address: join(options.directory, this.isS3 ? "s3" : "bucket"),
      everyMs: 5000 * STRETCH,
      keepMs,
    };
  }

  newMachine(path: string = this.path): Machine {
    const machine = new Machine(this, `m${(this.#machinesCount += 1)}`, path);
    if (this.hasWrongClocks) machine.skewMs = this.anySkewMs();
    return machine;
  }

  /** A deploy on an empty disk. */
  async started(options?: Parameters<Machine["start"]>[0]): Promise<Machine> {
    const machine = this.newMachine();
    await machine.start(options);
    return machine;
  }

  anySkewMs(): number {
    return this.dice.pick([-1, 1]) * this.dice.pick([7 * MINUTE_MS, DAY_MS, 400 * DAY_MS]);
  }

  /** A process for a machine, until {@link release}. */
  borrow(machine: Machine): Actor {
    const { actors, program } = this.options;
    let actor = [...actors.values()].find((each) => !each.isKilled && !this.#running.has(each));
    if (actor === undefined) actors.set(String(actors.size), (actor = new Actor(program)));
    actor.connect(this.#callsOf(machine));
    this.#running.set(actor, machine);
    return actor;
  }

  release(actor: Actor): void {
    this.#running.delete(actor);
  }

  /** The machines that are `suspended` notice nothing until their clocks are set. */
  async pass(ms: number, suspended: readonly Machine[] = []): Promise<void> {
    this.options.note(`${ms / MINUTE_MS} minutes pass`);
    this.passedMs += ms;
    for (const machine of new Set(this.#running.values()))
      if (!suspended.includes(machine)) await machine.setClocks(ms);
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

  /** If nobody can answer a machine's question, the wait passes at once on its monotonic clock. */
  #callsOf(machine: Machine): DrillCalls {
    const calls = this.bucket.callsOf(machine.name);
    const answers = (id: string): boolean =>
      [...this.#ids].some(
        ([other, own]) => own === id && other !== machine && !this.bucket.deaf.has(other.name),
      );
    let question: string | undefined;
    const passUnlessAnswered = async (): Promise<void> => {
      if (answers(question?.split("/")[1] ?? "")) return;
      this.silencesCount += 1;
      await machine.setClocks(TIMES.waitMs * STRETCH);
    };
    return {
      ...calls,
      put: (key, bytes) => {
        if (key.startsWith("claims/")) this.#ids.set(machine, key.split("-")[2]);
        if (QUESTION.test(key)) question = key;
        return calls.put(key, bytes);
      },
      read: async (key, range) => {
        const bytes = await calls.read(key, range);
        if (key === question?.replace(QUESTION, "$1busy-")) await passUnlessAnswered();
        return bytes !== undefined && key.startsWith("claims/") ? asSeenBy(machine, bytes) : bytes;
      },
      list: async (folder, after) => {
        const files = await calls.list(folder, after);
        if (files.some(({ key }) => key === question)) await passUnlessAnswered();
        return files;
      },
    };
  }
}

/** Containers have their disks at one path, which folders cannot. So a machine reads its own folder in the claims of those with its path. */
function asSeenBy({ folder }: Machine, claim: Uint8Array): Uint8Array {
  const [text, path] = [Buffer.from(claim).toString(), folder.slice(folder.lastIndexOf("@"))];
  return Buffer.from(
    text.replace(/(?<=^location: ).*/m, (location) =>
      location.endsWith(`${path}/`) ? `${folder}/` : location,
    ),
  );
}
