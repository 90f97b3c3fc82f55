/* One writer of the model. It has its own keys and makes one write at a time, so its states have an order. */
import type { Dice } from "../dice.ts";
import { type Edit, type Facts, factsAfter, JOBS, textOf, type Write } from "./writes.ts";

/** A span of the wall clock, with both its ends. */
export interface Span {
  readonly fromMs: number;
  readonly untilMs: number;
}

/** A state may hold from the start of its write until the end of the next one. */
interface State extends Span {
  readonly facts: Facts;
  untilMs: number;
}

/** Data of this length is a file of its own in the bucket. */
const BLOB_BYTES = 70_000;

export class Writer {
  readonly name: string;
  readonly #dice: Dice;
  #last: State = { facts: new Map(), fromMs: 0, untilMs: Infinity };
  readonly states: State[] = [this.#last];

  constructor(name: string, dice: Dice) {
    this.name = name;
    this.#dice = dice;
  }

  /** Makes a random write, or one of the kind that a fault waits for. */
  async write(execute: (write: Write) => Promise<void>, kind: "any" | "blob" | "transaction"): Promise<void> {
    const write =
      kind === "any" ? this.#choose() : kind === "blob" ? this.#upload(BLOB_BYTES) : this.#order();
    const former = this.#begin(factsAfter(this.#last.facts, write), Date.now());
    await execute(write);
    former.untilMs = Date.now();
  }

  /** Goes on from a restore that began at this time. */
  returnTo(restored: Facts, fromMs: number): void {
    this.#begin(this.partOf(restored), fromMs).untilMs = Date.now();
  }

  partOf(facts: Facts): Facts {
    return new Map([...facts].filter(([name]) => name.includes(` ${this.name}-`)));
  }

  /** Returns the former state. */
  #begin(facts: Facts, fromMs: number): State {
    const former = this.#last;
    this.#last = { facts, fromMs, untilMs: Infinity };
    this.states.push(this.#last);
    return former;
  }

  #choose(): Write {
    const [dice, name, { facts }] = [this.#dice, this.#anyName(), this.#last];
    if (dice.oneIn(3) && !facts.has(`dataset ${name}`)) return { type: "create", name };
    if (dice.oneIn(12)) return { type: "destroy", name };
    if (dice.oneIn(12)) return { type: "delete", name };
    return dice.oneIn(3) ? this.#upload(dice.pick([0, 20, 300, 5000, BLOB_BYTES])) : this.#order();
  }

  #upload(length: number): Write {
    const name = this.#anyName();
    const [old, text] = [
      this.#last.facts.get(`object ${name}`),
      textOf(`${name} ${this.states.length}`, length),
    ];
    return old !== undefined && this.#dice.oneIn(2)
      ? { type: "append", name, text: old + text }
      : { type: "put", name, text };
  }

  /** Its values refer to the present content of an object. */
  #order(): Write {
    const [dice, key, { facts }] = [this.#dice, this.#anyName(), this.#last];
    const value = `order ${this.states.length} of ${facts.get(`object ${key}`)?.slice(-8) ?? "nothing"}`;
    const own = [...facts.keys()].flatMap((name) => /^dataset (.+)/.exec(name)?.[1] ?? []);
    const [first = "main", ...others] = ["main", ...own].filter(() => !dice.oneIn(3));
    const edits: Edit[] = [
      { dataset: first, key, value },
      ...others.map((dataset) => ({ dataset, key, value: dice.oneIn(3) ? undefined : value })),
    ];
    if (dice.oneIn(3))
      edits.push({ dataset: JOBS, key, value: facts.has(`${JOBS} ${key}`) ? undefined : value });
    return { type: "transaction", edits };
  }

  #anyName(): string {
    return `${this.name}-${this.#dice.below(2)}`;
  }
}
