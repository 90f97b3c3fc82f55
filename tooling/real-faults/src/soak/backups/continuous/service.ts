/* The processes of one seed, with the model of their writes and the times of their flushes. */
import { join } from "node:path";
import { hasCode } from "@holdfast/environment/internal";
import type { ContinuousBackupOptions } from "holdfast";
import { Dice } from "../dice.ts";
import { Actor } from "./actor.ts";
import type { FaultyBucket } from "./faulty-bucket.ts";
import { type Span, Writer } from "./writer.ts";

/** The processes by their names. They outlast a seed. */
export interface Cast {
  readonly program: string;
  readonly actors: Map<string, Actor>;
}

export interface ServiceOptions extends Cast {
  readonly directory: string;
  readonly backup: ContinuousBackupOptions;
  readonly bucket: FaultyBucket;
  readonly dice: Dice;
}

export const MEMBERS = ["ada", "bob", "cyd"] as const;

export class Service {
  readonly folder: string;
  readonly writers: readonly Writer[];
  /** The flushes that have resolved. */
  readonly flushes: Span[] = [];
  readonly #options: ServiceOptions;
  readonly #openings: Map<Actor, Promise<void>> = new Map();

  constructor(options: ServiceOptions) {
    this.#options = options;
    this.folder = join(options.directory, "data");
    this.writers = MEMBERS.map((name) => new Writer(name, new Dice(options.dice.u32())));
  }

  /** The process with this name. A killed one is replaced. */
  actor(name: string): Actor {
    const { actors, program, bucket } = this.#options;
    const known = actors.get(name);
    const actor = known?.isKilled === false ? known : new Actor(program);
    actors.set(name, actor);
    actor.connect(bucket.callsOf(name));
    return actor;
  }

  /** Runs `use` with a process that has the database open, and again if the drill kills that process. */
  async withMember<T>(name: string, use: (actor: Actor) => Promise<T>): Promise<T> {
    for (;;) {
      const actor = this.actor(name);
      try {
        if (!this.#openings.has(actor))
          this.#openings.set(actor, actor.call("open", this.folder, this.#options.backup));
        await this.#openings.get(actor);
        return await use(actor);
      } catch (error) {
        if (!actor.isKilled) throw error;
      }
    }
  }

  /** Each member makes `count` writes, all members at once. */
  async write(
    count: number,
    kind: Parameters<Writer["write"]>[1] = "any",
    writers: readonly Writer[] = this.writers,
  ): Promise<void> {
    await all(
      writers.map(async (writer) => {
        for (let left = count; left > 0; left -= 1)
          await writer.write(
            (write) => this.withMember(writer.name, (actor) => actor.call("write", write)),
            kind,
          );
      }),
    );
  }

  async flush(): Promise<void> {
    const fromMs = Date.now();
    await this.withMember(this.#options.dice.pick(MEMBERS), (actor) => actor.call("flush"));
    this.flushes.push({ fromMs, untilMs: Date.now() });
  }

  /** A flush during a fault of the bucket. */
  async tryFlush(): Promise<void> {
    try {
      await this.flush();
    } catch (error) {
      if (!hasCode(error, "ERR_HOLDFAST_BACKUP_UNAVAILABLE")) throw error;
    }
  }

  /** By the time `atMs`, the bucket had all writes before the time that this returns. */
  safeMs(atMs: number = Infinity): number {
    return this.flushes.findLast(({ untilMs }) => untilMs <= atMs)?.fromMs ?? 0;
  }

  async server(): Promise<string | undefined> {
    for (const name of MEMBERS)
      if (await this.withMember(name, (actor) => actor.call("isServer"))) return name;
    return undefined;
  }

  /** The next use of a member opens the database again. */
  async close(): Promise<void> {
    await all(
      [...this.#openings.keys()].filter(({ isKilled }) => !isKilled).map((actor) => actor.call("close")),
    );
    this.#openings.clear();
  }
}

/** Like `Promise.all`, but no work goes on after a failure. */
export async function all<T>(work: readonly Promise<T>[]): Promise<T[]> {
  await Promise.allSettled(work);
  return await Promise.all(work);
}
