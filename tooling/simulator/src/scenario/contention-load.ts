/*
 * Clients that contend, each through one member, in a dataset of their own. They increment one ledger, and write neighbouring keys of one
 * lock range. Now and then they touch a neighbour's keys, or write more than can be shipped, so ranges
 * keep changing their state.
 */
import { utf8 } from "@holdfast/environment";
import { DatasetKeys, prefixRange, userKeyBytes } from "@holdfast/item-store/internal";
import type { ItemStore } from "@holdfast/sharing";
import type { Key } from "@holdfast/wire-format";
import { Ledger } from "../judge/ledger.ts";
import type { RandomStream } from "../world/random-stream.ts";
import { type ClientCallsOptions, isDoubtful } from "./client-calls.ts";
import type { CallEnd, Host } from "./fleet.ts";

/** Where neither a snapshot nor a repair needs a name for it, the dataset is in no catalog. */
export const NAMELESS_DATASET: bigint = 1n << 40n;

/** Two copies, in two lock ranges. */
export const LEDGER_KEYS: readonly string[] = ["counts", "mirror"];

const NEIGHBOURHOOD = "user:";

/** Numbers of these clients in the history. */
const FIRST_CLIENT = 3000;

const THINK_MAX_MS = 25;

/** Rare enough that neighbours are often left alone for a second. */
const TRESPASS_PROBABILITY = 0.01;

/** Deletions that make a write too large to ship, so that it insists on its lock. */
const BALLAST = Array.from({ length: 250 }, () => NEIGHBOURHOOD.padEnd(1024, "~"));

const BALLAST_PROBABILITY = 0.03;

/** The contending clients of one run. */
export class ContentionLoad {
  readonly #options: ClientCallsOptions;
  readonly #ledger: Ledger;
  /** The key of each client. */
  readonly #keys: readonly string[];
  /** Values that a later write of the same caller has replaced. */
  readonly #replaced: Set<string> = new Set();
  #valueCount = 0;
  #dataset = NAMELESS_DATASET;

  constructor(options: ClientCallsOptions, clientCount: number) {
    this.#options = options;
    this.#ledger = new Ledger(options.onViolation);
    this.#keys = Array.from({ length: clientCount }, (_, client) => `${this.#prefixOf(client)}${client}`);
  }

  /** Starts the clients. Each promise resolves when its client has stopped. */
  start(isStopping: () => boolean): readonly Promise<void>[] {
    const { world, fleet } = this.#options;
    return this.#keys.map(async (_, client) => {
      const random = world.random(`contender-${client}`);
      const host = fleet.hosts[client % fleet.hosts.length];
      while (!isStopping()) {
        if (host?.member?.store !== undefined) await this.#operate(host, client, random);
        await world.sleep(random.range(0, THINK_MAX_MS));
      }
    });
  }

  /** Judges the final state as one member sees it. */
  async readAll(host: Host, client: number): Promise<void> {
    if (this.#keys.length === 0 || host.member?.store === undefined) return;
    await this.#count(host, client);
    await this.#scan(host, client, NEIGHBOURHOOD);
  }

  async #operate(host: Host, client: number, random: RandomStream): Promise<void> {
    if (random.chance(0.4)) return await this.#count(host, client);
    const isTrespassing = random.chance(TRESPASS_PROBABILITY);
    const key = (isTrespassing ? random.pick(this.#keys) : this.#keys[client]) ?? "";
    if (random.chance(0.5)) return await this.#write(host, client, key, random);
    if (random.chance(0.7)) return await this.#get(host, client, key);
    await this.#scan(host, client, isTrespassing ? NEIGHBOURHOOD : this.#prefixOf(client));
  }

  async #count(host: Host, client: number): Promise<void> {
    const increment = this.#ledger.begin(client);
    const operation = this.#options.recorder.begin(FIRST_CLIENT, [
      { ...increment.write, operation: "write" },
    ]);
    const end = await this.#call(host, "increment", (store) =>
      store.transaction(async (transaction) => {
        const copies: (string | undefined)[] = [];
        for (const key of LEDGER_KEYS) copies.push(textOf(await transaction.get(this.#key(key))));
        for (const key of LEDGER_KEYS)
          transaction.put(this.#key(key), utf8.encode(increment.applyTo(copies[0])));
        return copies;
      }),
    );
    if (end.type === "value") {
      increment.succeed(end.value);
      operation.succeed();
    } else {
      increment.forget();
      operation.forget();
    }
  }

  /** Writes several values to one key, without an await between them. */
  async #write(host: Host, client: number, key: string, random: RandomStream): Promise<void> {
    const count = random.between(1, 2);
    const ballast = count > 1 && random.chance(BALLAST_PROBABILITY) ? BALLAST : [];
    const values = Array.from({ length: count }, (_, index) => `n${this.#valueCount + index}`);
    this.#valueCount += count;
    const operations = values.map((value, index) =>
      this.#options.recorder.begin(FIRST_CLIENT + 2 * client + index, [{ key, operation: "write", value }]),
    );
    const end = await this.#call(host, "neighbour write", (store) =>
      Promise.all(
        values.map((value, index) =>
          store.transact([
            { key: this.#key(key), value: utf8.encode(value) },
            ...(index === 0 ? ballast.map((name) => ({ key: this.#key(name) })) : []),
          ]),
        ),
      ),
    );
    if (end.type !== "value") return operations.forEach((operation) => operation.forget());
    for (const operation of operations) operation.succeed();
    for (const value of values.slice(0, -1)) this.#replaced.add(value);
  }

  async #get(host: Host, client: number, key: string): Promise<void> {
    const replaced = new Set(this.#replaced);
    const found = await this.#read(
      host,
      client,
      [key],
      async (store) => new Map([[key, textOf(await store.get(this.#key(key)))]]),
    );
    const value = found?.get(key);
    if (value === undefined || !replaced.has(value)) return;
    const message = `key ${key} holds ${value}, which the next write of the same caller had replaced`;
    this.#options.onViolation({ type: "not-linearizable", message });
  }

  async #scan(host: Host, client: number, prefix: string): Promise<void> {
    const keys = this.#keys.filter((key) => key.startsWith(prefix));
    await this.#read(host, client, keys, async (store) => {
      const found = new Map<string, string | undefined>();
      for await (const page of store.scan(prefixRange(this.#dataset, utf8.encode(prefix))))
        for (const { key, value } of page) found.set(utf8.decode(userKeyBytes(key)), textOf(value));
      return found;
    });
  }

  async #read(
    host: Host,
    client: number,
    keys: readonly string[],
    read: (store: ItemStore) => Promise<ReadonlyMap<string, string | undefined>>,
  ): Promise<ReadonlyMap<string, string | undefined> | undefined> {
    const { recorder, world } = this.#options;
    const operation = recorder.begin(
      FIRST_CLIENT + 2 * client,
      keys.map((key) => ({ key, operation: "read" })),
    );
    const end = await this.#call(host, "neighbour read", read);
    if (end.type !== "value" || isDoubtful(world)) {
      operation.fail();
      return undefined;
    }
    operation.succeed((key) => end.value.get(key));
    return end.value;
  }

  async #call<T>(host: Host, what: string, action: (store: ItemStore) => Promise<T>): Promise<CallEnd<T>> {
    const store = host.member?.store;
    if (store === undefined) return { type: "died" };
    this.#dataset = host.member?.datasets?.sideId ?? NAMELESS_DATASET;
    const end = await this.#options.fleet.call(host, () => action(store));
    this.#options.counters.add(`${what} ${end.type}`);
    return end;
  }

  #key(name: string): Key {
    return new DatasetKeys(this.#dataset).key(name);
  }

  #prefixOf(client: number): string {
    return `${NEIGHBOURHOOD}${client % this.#options.fleet.hosts.length}:`;
  }
}

function textOf(value: Uint8Array | undefined): string | undefined {
  return value === undefined ? undefined : utf8.decode(value);
}
