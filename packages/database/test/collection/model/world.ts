/* Three peers on one folder, and the comparisons of their results with the model. */
import { isDeepStrictEqual } from "node:util";
import type { RecordChange } from "@holdfast/collection";
import { timeOptions } from "@holdfast/workplace/times";
import { expect } from "vitest";
import { Choices } from "./choices.ts";
import { applyBatch, type Content, type Definition, NOT_UNIQUE, select, type User } from "./content.ts";
import type { Peer } from "./peers.ts";

export const DIFFERS = "differs from the model";

/** The result of a call, or the code of its error. */
export function outcomeOf(call: Promise<unknown>): Promise<unknown> {
  return call.catch((error: Error) => Reflect.get(error, "code") ?? error);
}

export async function agree(what: string, call: Promise<unknown>, expected: unknown): Promise<void> {
  const seen = await outcomeOf(call);
  // Node.js compares large maps much sooner, and Vitest shows the difference.
  if (!isDeepStrictEqual(seen, expected)) expect(seen, `${what} ${DIFFERS}`).toStrictEqual(expected);
}

export class World {
  readonly choices: Choices;
  /** It declares no index, like an older release in a deploy. */
  readonly old: Peer;
  declaring: readonly [Peer, Peer];
  content: Content = { records: new Map(), indexes: new Map() };
  folder = "";
  readonly #newPeer: () => Peer;

  constructor(seed: number, newPeer: () => Peer) {
    this.choices = new Choices(seed);
    this.#newPeer = newPeer;
    this.old = newPeer();
    this.declaring = [newPeer(), newPeer()];
  }

  get peers(): readonly Peer[] {
    return [this.old, ...this.declaring];
  }

  anyPeer(): Peer {
    return this.choices.one(this.peers);
  }

  /** The first one serves the others, so some kills hit the server. */
  async open(folder: string): Promise<void> {
    this.folder = folder;
    for (const peer of this.choices.shuffled(this.peers)) await peer.call("open", folder, timeOptions());
  }

  /** Kills the first declaring peer. A new one becomes the second. */
  async replacePeer(): Promise<void> {
    await this.declaring[0].kill();
    this.declaring = [this.declaring[1], this.#newPeer()];
    await this.declaring[1].call("open", this.folder, timeOptions());
  }

  async write(peer: Peer): Promise<void> {
    const { choices, content } = this;
    const way = choices.one(["write", "write", "insert", "transact", "batch", "swap", "score"] as const);
    if (way === "score") return await this.score(peer);
    if (way === "insert") {
      const put = choices.put();
      const expected = content.records.has(put.key) ? NOT_UNIQUE : applyBatch(content, [put]);
      return await agree(`an insert of ${put.key}`, peer.call(way, put), expected);
    }
    const change = choices.change();
    const changes =
      way === "write"
        ? [change]
        : way === "swap"
          ? this.#swap()
          : [change, choices.change(), choices.change()];
    const call =
      way === "write" ? peer.call(way, change) : peer.call(way === "swap" ? "transact" : way, changes);
    await agree(`${way} of ${changes[0]?.key}`, call, applyBatch(content, changes));
  }

  /** Records pass their unique values on in a ring. If the ring is left open, the last one is a duplicate. */
  #swap(): RecordChange<User>[] {
    const ring = this.choices.shuffled([...this.content.records]).slice(0, 3);
    const changes = ring.map(([key, { value }], at) => {
      const { email, aliases } = ring[(at + 1) % ring.length]?.[1].value ?? value;
      return { key, value: { ...value, email, aliases } };
    });
    return this.choices.shuffled(changes).slice(this.choices.below(2));
  }

  /** Deletes the first few records of a range. */
  async deleteSome(name: string, index: Definition): Promise<void> {
    const [range, limit] = [this.choices.range(index), this.choices.below(4)];
    const keys = [...new Set(select(this.content, index, range).map(({ key }) => key))].slice(0, limit);
    applyBatch(
      this.content,
      keys.map((key) => ({ key })),
    );
    await agree(
      `a deletion by ${name}`,
      this.anyPeer().call("deleteRange", name, { ...range, limit }),
      keys.length,
    );
  }

  /** Its effect is the same before and after a migration. */
  async score(peer: Peer, key: string = this.choices.put().key): Promise<void> {
    const { records } = this.content;
    const record = records.get(key);
    if (record !== undefined)
      records.set(key, { ...record, value: { ...record.value, points: record.value.points + 1 } });
    await agree(`an update of ${key}`, peer.call("score", key), record !== undefined);
  }

  async query(index: string, definition: Definition): Promise<void> {
    const { choices, content } = this;
    const bounds = choices.range(definition);
    const inRange = select(content, definition, bounds);
    await agree(
      `the keys of ${index}`,
      this.anyPeer().call("keys", index, bounds),
      inRange.map(({ key }) => key),
    );
    const range = { ...bounds, wanted: choices.below(2) === 0 ? undefined : this.#someSeats() };
    const expected = inRange.filter(({ value }) => range.wanted?.includes(value.seat) ?? true);
    await agree(`a count by ${index}`, this.anyPeer().call("count", index, range), expected.length);
    const limit = 1 + Math.floor(expected.length / (1 + choices.below(4)));
    const walk = async (cursor: string | undefined): Promise<unknown[]> => {
      if (cursor === undefined) return [];
      const page = await this.anyPeer().call("page", index, { ...range, limit, cursor });
      return [...page.items, ...(await walk(page.cursor))];
    };
    await agree(
      `a range of ${index}`,
      choices.below(3) === 0 ? this.anyPeer().call("scan", index, range) : walk(""),
      expected,
    );
    const prefix = choices.row(definition);
    await agree(
      `a look-up by ${index}`,
      this.anyPeer().call("find", index, prefix),
      select(content, definition, { prefix })[0],
    );
  }

  async queryByKey(): Promise<void> {
    const range = { wanted: this.#someSeats(), limit: 5 + this.choices.below(40) };
    const walk = async (cursor: string | undefined): Promise<unknown[]> => {
      if (cursor === undefined) return [];
      const page = await this.anyPeer().call("pageByKey", { ...range, cursor });
      return [...page.items, ...(await walk(page.cursor))];
    };
    const expected = Array.from(this.content.records, ([key, { value }]) => ({ key, value }))
      .filter(({ value }) => range.wanted.includes(value.seat))
      .sort((one, other) => (one.key < other.key ? -1 : 1));
    await agree("the filtered records", walk(""), expected);
  }

  #someSeats(): bigint[] {
    const rarity = 1 + this.choices.below(8);
    return Array.from(this.content.records.values(), ({ value }) => value.seat).filter(
      () => this.choices.below(rarity) === 0,
    );
  }

  async compareAll(): Promise<void> {
    const { content, old } = this;
    await agree("the content", old.call("content"), { ...content, indexes: new Set(content.indexes.keys()) });
    const entriesCount = [...content.indexes.values()].flatMap((index) => select(content, index, {})).length;
    await agree("the check", old.call("check"), {
      recordsCount: content.records.size,
      entriesCount,
      problemsCount: 0,
      problems: [],
    });
  }
}
