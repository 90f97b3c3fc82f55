/* One folder with the handles of this thread, and what it should hold. */
import { inspect, isDeepStrictEqual } from "node:util";
import { SILENT_LOGGER } from "@holdfast/environment";
import type { EncodedEntry } from "@holdfast/datasets";
import type { Workplace } from "@holdfast/workplace";
import type { Collection, Database, Items } from "../../../src/index.ts";
import { openPlayers, type Player, type Subject } from "../world.ts";
import { type Content, emptyContent, endOwner, type Part } from "./content.ts";
import type { OtherProcess } from "./other-process.ts";

export interface HandleOptions {
  readonly readOnly: boolean;
  readonly values: "json" | "structured";
  readonly texts: "text" | "bytes";
}

export interface Handle {
  readonly options: HandleOptions;
  readonly db: Database;
  readonly items: Readonly<Record<Part, Items>>;
  readonly players: Collection<Player>;
}

/** A scan that has given its first item. */
export interface OpenScan {
  readonly handle: Handle;
  readonly steps: AsyncGenerator<EncodedEntry<unknown>, void, void>;
  readonly expected: unknown;
  readonly excuses: readonly string[];
}

/** What the programs of one trial share. */
export interface Surroundings {
  readonly holdfast: Subject;
  readonly workplace: Workplace;
  readonly other: OtherProcess;
  /** A closed folder with the ballast. */
  readonly template: string;
}

export class World {
  readonly surroundings: Surroundings;
  readonly folder: string;
  readonly handles: (Handle | undefined)[] = [];
  readonly scans: OpenScan[] = [];
  content: Content = emptyContent();
  backup: Content | undefined;
  /** The membership of the other process, as the owner of its items. */
  visit: object | undefined;
  /** What happens outside this thread while calls go on. */
  outside: Promise<unknown> = Promise.resolve();
  /** True once a handle has written an ephemeral item; and once this process was evicted, which ends such items early. */
  hasEphemeral = false;
  wasEvicted = false;
  readonly #checks: Promise<Error | undefined>[] = [];

  constructor(surroundings: Surroundings, folder: string) {
    this.surroundings = surroundings;
    this.folder = folder;
  }

  async open(slot: number, options: HandleOptions): Promise<Handle> {
    await this.close(slot);
    const { readOnly } = options;
    // Killed processes and replaced files cause warnings.
    const db = await this.surroundings.holdfast.open(this.folder, {
      // The functions of transactions call these handles on purpose.
      independent: true,
      readOnly,
      volume: { log: SILENT_LOGGER },
    });
    db.on("lost", () => (this.wasEvicted = true));
    const values = await db.dataset("values", { encoding: options.values, independent: true });
    const texts = await db.dataset("texts", { encoding: options.texts, independent: true });
    const players = await openPlayers(db);
    return (this.handles[slot] = { options, db, items: { values, texts }, players });
  }

  /** Its pending calls must end well. */
  async close(slot: number): Promise<void> {
    const handle = this.handles[slot];
    if (handle === undefined) return;
    this.handles[slot] = undefined;
    await this.settleCalls();
    await handle.db.close();
    endOwner(this.content, handle);
  }

  /** Judges a call once it has ended. `expected` is its result or the code of its error; `excuses` are other codes that it may have. */
  expect(
    text: string,
    call: Promise<unknown>,
    expected: unknown,
    excuses: readonly string[] = [],
  ): Promise<unknown> {
    const check = call
      .catch((error: Error) => Reflect.get(error, "code") ?? error)
      .then((seen) =>
        isDeepStrictEqual(seen, expected) || excuses.some((code) => code === seen)
          ? undefined
          : new Error(`wrong result: ${text} gave ${inspect(seen)} in place of ${inspect(expected)}`),
      );
    this.#checks.push(check);
    return check;
  }

  async settleCalls(): Promise<void> {
    const failure = (await Promise.all(this.#checks.splice(0))).find(Boolean);
    if (failure !== undefined) throw failure;
  }

  async settle(): Promise<void> {
    await this.settleCalls();
    await this.outside;
  }
}
