/*
 * The calls that one member makes in a judged run. It catches no error. It needs nothing but `holdfast`, so that it can run in a guest.
 */
import { randomInt } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import type { Volume } from "holdfast";
import { ACCOUNTS, Books, type Transfer } from "./books.ts";
import type { Activity, Happening } from "./notes.ts";

export { Books } from "./books.ts";
export type { Activity, Happening } from "./notes.ts";

/** Long enough that a kill often meets a holder. */
const HOLD_MS = 2;

const AUDIT_PAUSE_MS = 20;
const READ_PAUSE_MS = 2;
const DATASET_PAUSE_MS = 2000;

/** The way to the record. Notes keep their order. */
export interface Notebook {
  /** The note may reach the record later, or never if the host loses power. */
  note(happening: Happening): void;
  /** The note is in the record when this has resolved. */
  noteFirst(happening: Happening): Promise<void> | void;
}

/** A watcher of the feed. It may outlast its member. */
export interface FeedReader {
  readonly name: string;
  /** Behind the last post that it has noted. */
  position: string;
}

/** Each method makes one round of an activity. An activity has one round under way at a time. */
export class Workload {
  readonly books: Books;
  readonly #volume: Volume;
  readonly #name: string;
  readonly #notebook: Notebook;
  #postCount = 0;

  private constructor(volume: Volume, books: Books, writer: { name: string; notebook: Notebook }) {
    this.#volume = volume;
    this.books = books;
    this.#name = writer.name;
    this.#notebook = writer.notebook;
  }

  /** @param name - Of this member alone: a call that fails has an unknown outcome, so its process goes on under another name. */
  static async open(volume: Volume, name: string, notebook: Notebook): Promise<Workload> {
    return new Workload(volume, await Books.open(volume), { name, notebook });
  }

  count(): Promise<void> {
    return this.#noted({ activity: "count" }, () => this.books.count(this.#name));
  }

  transfer(): Promise<void> {
    const drawn = {
      checking: randomInt(ACCOUNTS.length),
      savings: randomInt(ACCOUNTS.length),
      amount: randomInt(-1000, 1001),
    };
    return this.#noted({ activity: "transfer", transfer: drawn }, () =>
      this.books.transfer(this.#name, drawn),
    );
  }

  async audit(): Promise<void> {
    const { checking, savings } = await this.#noted({ activity: "audit" }, () => this.books.balances());
    const sum = [...checking, ...savings].reduce((total, balance) => total + balance);
    if (sum !== 0) throw new Error(`a transaction read balances whose sum is ${sum}, not 0`);
    await sleep(AUDIT_PAUSE_MS);
  }

  async read(): Promise<void> {
    const counter = await this.#noted({ activity: "read" }, () => this.books.counter());
    this.#notebook.note({ type: "read", counter });
    await sleep(READ_PAUSE_MS);
  }

  /** For runs in which no living holder may lose its lock. */
  async lock(): Promise<void> {
    const held = await this.#noted({ activity: "lock" }, () => this.#volume.lock("turn"));
    this.#notebook.note({ type: "locked", token: String(held.token) });
    await sleep(HOLD_MS);
    held.signal.throwIfAborted();
    await this.#notebook.noteFirst({ type: "unlocking" });
    await this.#noted({ activity: "lock" }, () => held.release());
  }

  /** For runs in which a holder may be frozen or cut off; see `LeaseJudge`. */
  async lease(): Promise<void> {
    const held = await this.#noted({ activity: "lock" }, () => this.#volume.lock("turn"));
    this.#notebook.note({ type: "granted", token: String(held.token) });
    await sleep(HOLD_MS);
    await this.#notebook.noteFirst({ type: "using" });
    if (held.isHeld) this.#notebook.note({ type: "still-held" });
    await held.release();
  }

  /** Keeps the server sweeping beside the books. */
  async useDataset(): Promise<void> {
    const [volume, name] = [this.#volume, this.#name];
    const call = { activity: "dataset" } as const;
    const dataset = await this.#noted(call, () => volume.createDataset(`new-${name}`));
    await this.#noted(call, () => dataset.batch(ACCOUNTS.map((key) => ({ key, value: name }))));
    await this.#noted(call, () => volume.renameDataset(dataset.name, `old-${name}`));
    await this.#noted(call, () => volume.destroyDataset(`old-${name}`));
    await sleep(randomInt(2 * DATASET_PAUSE_MS));
  }

  post(): Promise<void> {
    this.#postCount += 1;
    const post = { writer: this.#name, number: this.#postCount };
    return this.#noted({ activity: "watch" }, () => this.books.post(post));
  }

  /** Notes each post, until `signal` aborts or the watch fails. */
  async watch(reader: FeedReader, signal: AbortSignal): Promise<void> {
    for await (const { post, position } of this.books.posts(reader.position, signal)) {
      this.#notebook.note({ type: "saw", watcher: reader.name, post });
      reader.position = position;
    }
  }

  async #noted<T>(
    call: { readonly activity: Activity; readonly transfer?: Transfer },
    work: () => Promise<T>,
  ): Promise<T> {
    await this.#notebook.noteFirst({ type: "began", ...call });
    const result = await work();
    this.#notebook.note({ type: "ended", activity: call.activity });
    return result;
  }
}
