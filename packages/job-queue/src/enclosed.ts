/*
 * Changes of jobs within the transaction of a user (Q33 in docs/internals/protocols/queues.md).
 *
 * All producers and workers write the state records, so a transaction that had read them would conflict with them all. Instead it forecasts
 * the result of each change, and encloses the change in its commit. The server makes it there, and checks the forecast.
 */
import { encodeJson } from "@holdfast/environment/internal";
import type { ProcedureItems, TextReads } from "@holdfast/item-store/internal";
import { type Change, Changes, chosenIdOf, lacksIndex } from "./changes.ts";
import {
  dataKey,
  HEAD_KEY,
  INDEX_KEY,
  LATER_KEY,
  parsed,
  PRIORITY_MAX,
  rosterKey,
  TAIL_KEY,
  TICKS_KEY,
} from "./records.ts";

/** A change, and whether the transaction was told that it has an effect. */
type Enclosed = readonly [change: Change, isMade: boolean];

/** The items that belong to no id, apart from the rosters. */
const SHARED_KEYS = new Set([HEAD_KEY, LATER_KEY, TICKS_KEY, INDEX_KEY]);

/** A forecast numbers its jobs from here. At the real tail, they would hide the jobs that others add meanwhile. */
const OWN_NUMBERS_FROM = 9e14;

/** The ways of one attempt of a transaction to a queue. */
export interface EnclosingPorts {
  readonly nowMs: number;
  /** Reads within the transaction. */
  readonly read: TextReads["getMany"];
  /** Reads beside the transaction, which then does not depend on these items. */
  readonly peek: TextReads["getMany"];
  /** Completes the index by id. */
  readonly index: () => Promise<void>;
}

/** The changes of one attempt of a transaction in one queue. It makes them in memory, only to learn their results. */
export class EnclosedChanges {
  readonly #ports: EnclosingPorts;
  readonly #items: ProcedureItems;
  readonly #changes: Changes;
  readonly #written: Map<string, string | undefined> = new Map();

  constructor(ports: EnclosingPorts) {
    this.#ports = ports;
    this.#items = {
      nowMs: ports.nowMs,
      getMany: (keys) => this.#getMany(keys),
      scan: () => Promise.reject(new TypeError("a change of a job reads no range")),
      put: (key, value) => void this.#written.set(key, value),
      delete: (key) => void this.#written.set(key, undefined),
      useReserve: () => {},
    };
    this.#changes = new Changes(this.#items);
  }

  /** Tells whether the change will have an effect, and gives the request that the commit must enclose. Await it before the next change. */
  async forecast(
    change: Change,
  ): Promise<{ readonly isMade: boolean; readonly request: string | undefined }> {
    if (await lacksIndex(this.#items, [change])) await this.#ports.index();
    const isMade = await this.#changes.make(change);
    // Whether an id is taken follows from the transaction's own reads, so that refusal needs no write.
    const isRefused =
      !isMade && "add" in change && change.add.replaces !== true && change.add.runsAgain !== true;
    return { isMade, request: isRefused ? undefined : encodeJson([change, isMade] satisfies Enclosed) };
  }

  async #getMany(keys: readonly string[]): Promise<readonly (string | undefined)[]> {
    const { read, peek } = this.#ports;
    const texts: (string | undefined)[] = [];
    for (const key of keys) {
      if (this.#written.has(key)) texts.push(this.#written.get(key));
      else if (key === TAIL_KEY) texts.push(ownTail());
      else texts.push((await (isShared(key) ? peek : read)([key]))[0]);
    }
    return texts;
  }
}

/** A cancel reads the rosters, which each step of a worker writes. */
function isShared(key: string): boolean {
  return SHARED_KEYS.has(key) || key.startsWith(rosterKey(""));
}

function ownTail(): string {
  const tail: Record<number, number> = {};
  for (let priority = -PRIORITY_MAX; priority <= PRIORITY_MAX; priority += 1)
    tail[priority] = OWN_NUMBERS_FROM;
  return encodeJson(tail);
}

/** Makes the changes that transactions have enclosed in one commit. False if one has another result than its forecast. */
export async function makeEnclosedChanges(
  items: ProcedureItems,
  requests: readonly string[],
): Promise<boolean> {
  const enclosed = requests.map((text) => parsed<Enclosed>(text));
  const ids = enclosed.flatMap(([change]) => chosenIdOf(change));
  // Prefetches the keys in one call.
  if (ids.length > 1) await items.getMany(ids.map(dataKey));
  const changes = new Changes(items);
  for (const [change, isMade] of enclosed) if ((await changes.make(change)) !== isMade) return false;
  await changes.finish();
  return true;
}
