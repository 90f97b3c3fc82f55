/* The service of the drill. It records each of its changes in the model. */
import { createHash, randomBytes } from "node:crypto";
import { SILENT_LOGGER } from "@holdfast/environment/internal";
import { type Database, objectReference, open, parseObjectReference } from "holdfast";
import type { Dice } from "./dice.ts";
import type { Fact, History, State } from "./history.ts";
import { DAY_MS, today } from "./moved-clock.ts";

const CUSTOMERS = ["customers/a", "customers/b"] as const;
const QUEUES = ["mail", "texts"] as const;
const SESSION_DAYS = 5;

/** The value of the fact for an object that an item names and the store lacks. */
export const MISSING = "missing";

export function openShop(folder: string): Promise<Database> {
  // A thread would not follow the moved clock.
  return open(folder, { volume: { usesServerThread: false, log: SILENT_LOGGER } });
}

/** One run of the service's program. */
export class Shop {
  readonly db: Database;
  readonly #history: History;
  readonly #dice: Dice;

  constructor(db: Database, history: History, dice: Dice) {
    this.db = db;
    this.#history = history;
    this.#dice = dice;
  }

  /** One transaction across two datasets and a queue. It also removes the oldest job of a long queue. */
  async order(): Promise<void> {
    const [customerName, queueName] = [this.#dice.pick(CUSTOMERS), this.#dice.pick(QUEUES)];
    const [customer, queue] = [await this.db.dataset(customerName), await this.db.queue(queueName)];
    const id = `order-${this.#history.moment}`;
    const { jobs } = await queue.list("waiting");
    const doneId = jobs.length > 3 ? jobs[0]?.id : undefined;
    await this.db.transaction(async (transaction) => {
      transaction.put(id, id);
      transaction.put(`session/${id}`, id, { expiresMs: (SESSION_DAYS - 0.5) * DAY_MS });
      transaction.in(customer).put(id, id);
      await transaction.in(queue).add(id, { id });
      if (doneId !== undefined) await transaction.in(queue).remove(doneId);
    });
    this.#history.record((state) => {
      for (const name of ["main", customerName, `queues/${queueName}`])
        state.set(`${name} ${id}`, factOf(id));
      state.set(`main session/${id}`, { ...factOf(id), endDay: today() + SESSION_DAYS });
      state.delete(`queues/${queueName} ${doneId}`);
    });
  }

  /** Replaces a photo by the manual's three steps, or under the name of the old one. */
  async upload(key: string = this.#dice.pick(["front", "back"])): Promise<void> {
    const [files, photos] = [
      await this.db.objects("files"),
      await this.db.dataset("photos", { encoding: "bytes" }),
    ];
    const stored = await photos.get(key);
    const oldName = stored && parseObjectReference(stored)?.name;
    const name = (this.#dice.oneIn(4) ? oldName : undefined) ?? `${key}-${this.#history.moment}`;
    const content = randomBytes(1 + this.#dice.below(100_000));
    const object = await files.put(name, content);
    await photos.put(key, objectReference(files.name, object));
    this.#history.record((state) =>
      state.set(`photos ${key}`, factOf(object.version)).set(`object ${key}`, factOf(content)),
    );
    if (oldName !== undefined && oldName !== name) await files.delete(oldName);
  }

  /** Destroys a customer or a queue, which a later order creates again. Resolves with its name. */
  async destroy(): Promise<string> {
    const name = this.#dice.pick([...CUSTOMERS, ...QUEUES.map((queue) => `queues/${queue}`)]);
    if (!(await this.db.datasets()).includes(name)) return "nothing";
    await this.db.destroyDataset(name);
    this.#history.record((state) => {
      for (const fact of state.keys()) if (fact.startsWith(`${name} `)) state.delete(fact);
    });
    return name;
  }

  /** Rewrites 5 MB, so that the snapshots of a few nights outgrow the source. */
  async rewriteCatalog(): Promise<void> {
    for (let page = 0; page < 20; page += 1) {
      const text = randomBytes(125_000).toString("hex");
      await this.db.put(`catalog/${page}`, text);
      this.#history.record((state) => state.set(`main catalog/${page}`, factOf(text)));
    }
  }
}

/** All that a program finds in a database. */
export async function stateOf(db: Database): Promise<State> {
  const state = new Map<string, Fact>();
  for (const name of await db.datasets())
    for await (const [fact, value] of factsIn(db, name)) state.set(fact, value);
  return state;
}

async function* factsIn(db: Database, name: string): AsyncIterable<readonly [string, Fact]> {
  if (name.startsWith("queues/")) {
    const { jobs } = await (await db.queue<string>(name.slice("queues/".length))).list("waiting");
    for (const { id, data } of jobs) yield [`${name} ${id}`, factOf(data)];
  } else if (name === "photos") {
    for await (const { key, value } of (await db.dataset(name, { encoding: "bytes" })).scan()) {
      yield [`photos ${key}`, factOf(String(parseObjectReference(value)?.version))];
      yield [`object ${key}`, await objectNamedBy(db, value)];
    }
  } else {
    for await (const { key, value } of (await db.dataset<string>(name)).scan())
      yield [`${name} ${key}`, factOf(value)];
  }
}

async function objectNamedBy(db: Database, value: Uint8Array): Promise<Fact> {
  const reference = parseObjectReference(value);
  if (reference === undefined) throw new Error("a photo is not a reference to an object");
  const files = await db.objects("files");
  const isThere = (await files.stat(reference.name))?.version === reference.version;
  return isThere ? factOf(await files.read(reference.name)) : { value: MISSING };
}

function factOf(content: string | Uint8Array): Fact {
  return { value: createHash("sha1").update(content).digest("hex") };
}
