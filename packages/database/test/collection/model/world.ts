/* Three peers on one folder, and the comparisons of their results with the model. */
import { isDeepStrictEqual } from "node:util";
import { timeOptions } from "@holdfast/workplace/times";
import { expect } from "vitest";
import { Choices } from "./choices.ts";
import { applyBatch, type Content, type IndexName, select, valuesIn } from "./content.ts";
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
  content: Content = { records: new Map(), indexes: new Set() };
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
    const way = choices.one(["write", "write", "transact", "batch", "score"] as const);
    if (way === "score") return await this.score(peer);
    const change = choices.change();
    const changes = way === "batch" ? [change, choices.change(), choices.change()] : [change];
    const call = way === "batch" ? peer.call(way, changes) : peer.call(way, change);
    await agree(`${way} of ${change.key}`, call, applyBatch(content, changes));
  }

  /** Its effect is the same before and after a migration. */
  async score(peer: Peer, key: string = this.choices.put().key): Promise<void> {
    const { records } = this.content;
    const record = records.get(key);
    if (record !== undefined)
      records.set(key, { ...record, value: { ...record.value, points: record.value.points + 1 } });
    await agree(`an update of ${key}`, peer.call("score", key), record !== undefined);
  }

  async query(index: IndexName): Promise<void> {
    const { choices, content } = this;
    const range = choices.range(index);
    const expected = select(content, index, range);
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
    const prefix = valuesIn(index, choices.put().value);
    if (prefix.length > 0)
      await agree(
        `a look-up by ${index}`,
        this.anyPeer().call("find", index, prefix),
        select(content, index, { prefix })[0],
      );
  }

  async compareAll(): Promise<void> {
    const { content, old } = this;
    await agree("the content", old.call("content"), content);
    const entriesCount = [...content.indexes].flatMap((index) => select(content, index, {})).length;
    await agree("the check", old.call("check"), {
      recordsCount: content.records.size,
      entriesCount,
      problemsCount: 0,
      problems: [],
    });
  }
}
