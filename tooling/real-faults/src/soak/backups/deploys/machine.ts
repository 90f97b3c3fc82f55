/* A machine with its own disk and clock. While it runs, it borrows processes of the site. */
import { copyFile, mkdir, rename } from "node:fs/promises";
import { join } from "node:path";
import { hasCode, messageOf } from "@holdfast/environment/internal";
import type { ContinuousBackupOptions } from "holdfast";
import type { Actor } from "../continuous/actor.ts";
import type { FaultyBucket } from "../continuous/faulty-bucket.ts";
import type { SeedOptions } from "../continuous/run-seeds.ts";
import { Writer } from "../continuous/writer.ts";
import { type Facts, factsAfter, type Write } from "../continuous/writes.ts";
import type { Dice } from "../dice.ts";
import type { Ledger } from "./ledger.ts";

const CONFLICT = "ERR_HOLDFAST_BACKUP_CONFLICT";
const SUPERSEDED = "ERR_HOLDFAST_SUPERSEDED";
export const UNAVAILABLE = "ERR_HOLDFAST_BACKUP_UNAVAILABLE";

/** What a machine shares with the others. */
export interface MachineSite {
  readonly options: SeedOptions;
  readonly dice: Dice;
  readonly bucket: FaultyBucket;
  readonly backup: Readonly<{ address: string; everyMs: number; keepMs: number }>;
  readonly ledger: Ledger;
  readonly disturbed: Set<Machine>;
  readonly passedMs: number;
  path: string;
  newMachine(): Machine;
  borrow(machine: Machine): Actor;
  release(actor: Actor): void;
}

type Start = Pick<ContinuousBackupOptions, "handOver" | "restoreOnly"> & { readonly isCopy?: boolean };

export class Machine {
  readonly name: string;
  folder: string;
  /** The error of its wall clock. */
  skewMs = 0;
  /** Undefined while its disk is empty. */
  facts: Facts | undefined;
  /** The receipts that it has written itself. */
  readonly receipts: string[] = [];
  /** The message of the conflict with which its last flush was rejected. */
  conflict: string | undefined;
  /** The processes on its disk. The first one makes the calls. */
  readonly processes: Actor[] = [];
  readonly #site: MachineSite;

  /** @param path - Where it mounts its disk. The name of its folder ends with that. */
  constructor(site: MachineSite, name: string, path: string) {
    this.#site = site;
    this.name = name;
    this.folder = join(site.options.directory, `${name}@${path}`);
  }

  get file(): string {
    return join(this.folder, "volume.hf");
  }

  get actor(): Actor {
    return (this.processes[0] ??= this.#site.borrow(this));
  }

  /** A start on an empty disk is a restore, and is judged as one. */
  async start({ isCopy = false, ...more }: Start = {}): Promise<void> {
    const { ledger, backup, options } = this.#site;
    const due = [...ledger.confirmed];
    options.note(`${this.name} starts with a clock error of ${this.skewMs} ms`);
    this.hear();
    await this.setClocks(0);
    await this.#despiteFault(() => this.actor.call("open", this.folder, { ...backup, ...more }, { isCopy }));
    if (this.facts !== undefined) return;
    this.facts = await this.actor.call("facts");
    ledger.check(this.facts, due);
  }

  /** False if the start is refused with a conflict. */
  async tryStart(options?: Start): Promise<boolean> {
    try {
      await this.start(options);
      return true;
    } catch (error) {
      if (!hasCode(error, CONFLICT)) throw error;
      this.#site.options.note(messageOf(error));
      this.#site.options.count("refused starts");
      this.deafen();
      this.drop(this.actor);
      return false;
    }
  }

  /** It answers no question, and learns of a successor only by its next round. */
  deafen(): void {
    this.#site.bucket.deaf.add(this.name);
  }

  hear(): void {
    this.#site.bucket.deaf.delete(this.name);
  }

  /** Starts a further process on a disk with data. */
  async join(role: "sender" | "no sender"): Promise<Actor> {
    const actor = this.#site.borrow(this);
    this.processes.push(actor);
    this.hear();
    await this.setClocks(0);
    await actor.call("open", this.folder, { ...this.#site.backup, restoreOnly: role === "no sender" });
    return actor;
  }

  /** Gives back a process that has ended. */
  drop(actor: Actor): void {
    this.processes.splice(this.processes.indexOf(actor), 1);
    this.#site.release(actor);
  }

  /** With 0, only the wall clock moves, as in a suspend. */
  async setClocks(passedMs: number): Promise<void> {
    const move = { aheadMs: this.#site.passedMs + this.skewMs, passedMs };
    await Promise.all([this.actor, ...this.processes.slice(1)].map((each) => each.call("moveClocks", move)));
  }

  /** A random write, and its receipt. False if the database refuses one of them, which must then leave no trace. */
  async write(): Promise<boolean> {
    const writer = new Writer("shop", this.#site.dice);
    writer.returnTo(this.facts ?? new Map(), 0);
    try {
      await writer.write(
        (write) => this.#execute(write),
        this.#site.dice.pick(["any", "any", "any", "blob"]),
      );
      const key = this.#site.ledger.newReceipt(this.name);
      await this.#execute({ type: "transaction", edits: [{ dataset: "main", key, value: "paid" }] });
      this.receipts.push(key);
      return true;
    } catch (error) {
      if (!hasCode(error, SUPERSEDED)) throw error;
      this.#site.options.count("refused writes");
      return false;
    }
  }

  /** False if the flush is rejected with a conflict. */
  async flush(): Promise<boolean> {
    const { ledger, options } = this.#site;
    try {
      await this.#despiteFault(() => this.actor.call("flush"));
    } catch (error) {
      if (!hasCode(error, CONFLICT)) throw error;
      this.conflict = messageOf(error);
      options.note(`${this.name}: ${this.conflict}`);
      options.count("rejected flushes");
      return false;
    }
    this.conflict = undefined;
    options.note(`${this.name} has flushed ${this.receipts.at(-1) ?? "nothing"}`);
    options.count("resolved flushes");
    for (const receipt of this.receipts) ledger.confirmed.add(receipt);
    return true;
  }

  async work(): Promise<boolean> {
    const isWritten = await this.write();
    return (await this.flush()) && isWritten;
  }

  async isHealthy(): Promise<boolean> {
    return !(await this.actor.call("problems")).some((problem) => problem.includes("ERR_HOLDFAST_BACKUP"));
  }

  async stop(): Promise<void> {
    this.#site.options.note(`${this.name} stops`);
    for (const actor of this.processes.toReversed()) await actor.call("close").then(() => this.drop(actor));
    this.deafen();
  }

  /** For the bucket this is a kill, and it costs no new process. */
  async die(): Promise<void> {
    this.#site.bucket.outage = new RegExp(`^${this.name} `);
    await this.stop();
    this.#site.bucket.outage = undefined;
  }

  /** Copies the disk of this stopped machine. */
  async clone(): Promise<Machine> {
    const clone = this.#site.newMachine();
    [clone.facts, clone.skewMs] = [this.facts, this.skewMs];
    await mkdir(clone.folder);
    await copyFile(this.file, clone.file);
    return clone;
  }

  /** Afterwards it counts as a clone of the disk that has written its claim. Later deploys use the new path. */
  async move(): Promise<void> {
    this.#site.path += "-moved";
    await rename(this.folder, (this.folder += "-moved"));
  }

  async #execute(write: Write): Promise<void> {
    const [facts, { states }] = [factsAfter(this.facts ?? new Map(), write), this.#site.ledger];
    states.push(facts);
    await this.actor.call("write", write).catch((error: unknown) => {
      states.splice(states.indexOf(facts), 1);
      throw error;
    });
    this.facts = facts;
  }

  /** Each request that the drill has made fail excuses one failed call. */
  async #despiteFault(call: () => Promise<void>): Promise<void> {
    try {
      await call();
    } catch (error) {
      if (!hasCode(error, UNAVAILABLE) || !this.#site.disturbed.delete(this)) throw error;
      await call();
    }
  }
}
