/*
 * A model of databases that share an address for days, with rivals, branches and pruning. A move is a whole round, a restore or a pruning,
 * which the product's own functions make in a bucket in memory. The model beside it covers the order of single requests.
 */
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { hasCode, messageOf, SILENT_LOGGER } from "@holdfast/environment/internal";
import type { Bucket } from "../../../src/buckets/bucket.ts";
import { CLAIMS, endKey, newClaim, parseClaim } from "../../../src/format/claim-names.ts";
import { type Moment, newMoment, parseMoment, pieceKey } from "../../../src/format/names.ts";
import { type BucketAccess, writeEntries } from "../../../src/format/piece-file.ts";
import { Chains } from "../../../src/history/chains.ts";
import { listClaims } from "../../../src/history/claims.ts";
import { parseState, type SenderState } from "../../../src/history/sender-state.ts";
import { chooseHistory } from "../../../src/restoring/choose-history.ts";
import { findMoment } from "../../../src/restoring/find-moment.ts";
import { withMoment } from "../../../src/restoring/read-moment.ts";
import { Ownership } from "../../../src/sending/ownership.ts";
import { findPosition, type Position } from "../../../src/sending/position.ts";
import { pruneBefore } from "../../../src/sending/pruning.ts";
import { sendingState } from "../../../src/sending/sender.ts";
import type { Run } from "../../../src/sending/standing.ts";

/** A mutant takes from the product's functions the fact or the file on which this rule depends. */
export type Rule =
  | "a superseded database that writes for long is a rival"
  | "the first boot of an old disk begins that time anew"
  | "a running original marks its clone"
  | "a silent rival expires"
  | "a sender notes its branch"
  | "a restore looks for a branch at the last change of the owner"
  | "a start notes the branches that it finds"
  | "the first claim after a restore by the command notes them too"
  | "pruning keeps a branch"
  | "pruning keeps the ends of claims"
  | "a sender lists after a gap on the wall clock";

/** A set of writes. Each has a bit of its own. */
export type Writes = number;

export interface Database {
  readonly state: SenderState;
  readonly writes: Writes;
  readonly run: Run;
  /** The claim that the running thread has written. */
  readonly held?: string | undefined;
  /** Its last listing, if it has owned the address since. */
  readonly listed?: { readonly position: Position; readonly timeMs: number } | undefined;
}

/** A write that was sent. */
export interface Sent {
  readonly bit: Writes;
  readonly writer: number;
  readonly timeMs: number;
  readonly isConfirmed: boolean;
  /** False if its round has failed, or its base was pruned before. The next round sends it again; without one, it is lost like any unsent write. */
  readonly hasArrived: boolean;
}

/** What a restore without a choice does. */
export interface Restore {
  /** Undefined if it refuses. */
  readonly writes: Writes | undefined;
  /** The ids in its refusal or its warnings. */
  readonly named: readonly string[];
}

/** A volume without a file, so that no copy lies beside its original. */
const URL = "nbd://127.0.0.1/model";
const NOTHING = new Uint8Array(0);
const { signal } = new AbortController();

/** A bucket and its databases. The caller makes the product's wall clock show `nowMs`. */
export class Site {
  nowMs: number = 1e12;
  databases: readonly (Database | undefined)[] = [
    { state: {}, writes: 0, run: { wasOwner: false, startedMs: this.nowMs } },
  ];
  sent: readonly Sent[] = [];
  #files: Map<string, Uint8Array> = new Map();
  #sortedKeys: readonly string[] | undefined;
  #contents: Map<string, Writes> = new Map();
  readonly #without: Rule | undefined;

  constructor(without: Rule | undefined) {
    this.#without = without;
  }

  copy(): Site {
    const copy = Object.assign(new Site(this.#without), this);
    [copy.#files, copy.#contents] = [new Map(this.#files), new Map(this.#contents)];
    return copy;
  }

  /** A database writes and flushes. False if it does not exist. */
  async flush(self: number): Promise<boolean> {
    const database = this.databases[self];
    if (database === undefined) return false;
    const { state, run, held } = database;
    const seeker = {
      ...run,
      url: URL,
      wasOwner: run.wasOwner && this.#has("a running original marks its clone"),
    };
    const known = this.#has("a superseded database that writes for long is a rival")
      ? state
      : { ...state, supersededMs: undefined };
    const found = await findPosition(this.#access(), known, seeker);
    const isOwner = found.standing === "owner";
    const notes = this.#has(
      isOwner ? "the first claim after a restore by the command notes them too" : "a sender notes its branch",
    );
    const ownership = new Ownership(URL, held);
    const position = await ownership.secure(this.#access({ notes }), state, found);
    const listed = { position, timeMs: this.nowMs };
    await this.#send(
      self,
      { ...database, held: ownership.held, run: { ...run, wasOwner: run.wasOwner || isOwner } },
      listed,
    );
    return true;
  }

  /** An owner sends on the strength of its last listing, and may have slept since it began. False if it has none. */
  async flushUnlisted(self: number): Promise<boolean> {
    const database = this.databases[self];
    if (database?.listed === undefined) return false;
    await this.#send(self, database, database.listed);
    return true;
  }

  /** A new process starts on the disk. */
  boot(self: number): void {
    const database = this.databases[self];
    if (database === undefined) return;
    const isNew = this.#has("the first boot of an old disk begins that time anew");
    const run = isNew ? { wasOwner: false, startedMs: this.nowMs } : database.run;
    this.#set(self, { state: database.state, writes: database.writes, run });
  }

  clone(self: number, original: number): void {
    this.#set(self, this.databases[original]);
    this.boot(self);
  }

  /** An empty disk gets the newest moment, from `open` with a claim or from the command without one. False if that is refused. */
  async deploy(self: number, claims: boolean): Promise<boolean> {
    if (this.databases[self] !== undefined || (await this.restore()).writes === undefined) return false;
    const notes = this.#has("a start notes the branches that it finds");
    const access = { ...this.#access({ notes }), log: SILENT_LOGGER };
    const state = parseState(await withMoment(access, { claims }, async (found) => found.senderState));
    const run = { wasOwner: false, startedMs: this.nowMs };
    this.#set(self, { state, writes: this.#writesOf(parseMoment(state.moment)), run, held: state.claim });
    return true;
  }

  /** A database that takes itself for the owner merges its chain into a base, and keeps no older moment. False if it has no step. */
  async prune(self: number): Promise<boolean> {
    const database = this.databases[self];
    const last = database?.listed?.position.chain.at(-1);
    if (database?.listed === undefined || last?.from === undefined) return false;
    const [access, place] = [this.#access(), { level: "base", from: undefined, to: last.to } as const];
    const key = pieceKey(database.listed.position.history, place);
    const base = { ...place, ...(await writeEntries(access, key, Readable.from([]))) };
    const position = { ...database.listed.position, chain: [base] };
    await pruneBefore(access, position, base, {
      nowMs: this.#has("pruning keeps a branch") ? this.nowMs : Infinity,
    });
    if (!this.#has("pruning keeps the ends of claims"))
      this.deleteEnds((await listClaims(access, 0)).at(-1)?.number ?? 0);
    this.#set(self, { ...database, listed: { ...database.listed, position } });
    return true;
  }

  /** The owner restarts so often that pruning deletes the first claims. False if this database does not have the highest claim. */
  async restartOften(self: number): Promise<boolean> {
    const [highest] = await listClaims(this.#access());
    const own = parseClaim(this.databases[self]?.state.claim);
    if (own === undefined || own.name !== highest?.name) return false;
    for (let { number } = own; number < own.number + 64; number += 1) {
      this.#put(endKey(number), NOTHING);
      this.#put(CLAIMS + newClaim({ ...own, number: number + 1 }).name, NOTHING);
    }
    this.boot(self);
    return await this.flush(self);
  }

  /** Release 0.4 does that to the ends of old claims. */
  deleteEnds(below: number): void {
    for (let number = 1; number < below; number += 1) this.#put(endKey(number), undefined);
  }

  /** It changes nothing. */
  async restore(): Promise<Restore> {
    const [named, { nowMs }]: [string[], Site] = [[], this];
    const log = { ...SILENT_LOGGER, warn: (facts: object) => void named.push(Reflect.get(facts, "history")) };
    const peeks = this.#has("a restore looks for a branch at the last change of the owner");
    if (!this.#has("a silent rival expires")) this.nowMs = 0;
    try {
      const chosen = await chooseHistory(this.#access({ peeks }), {}, log);
      const { tail = [], newest } = chosen?.main ?? {};
      return { writes: this.#writesOf(new Chains(tail).to(newest).at(-1)?.to), named };
    } catch (error) {
      if (!hasCode(error, "ERR_HOLDFAST_BACKUP_CONFLICT")) throw error;
      return { writes: undefined, named: messageOf(error).match(/(?<=--history )\w+/g) ?? [] };
    } finally {
      this.nowMs = nowMs;
    }
  }

  /** The writes that `--history` gives. */
  async restoreHistory(history: string): Promise<Writes> {
    const access = this.#access();
    const chosen = await chooseHistory(access, { history }, SILENT_LOGGER);
    const found = chosen && (await findMoment(access, chosen, { history }));
    return this.#writesOf(found && new Chains(found.pieces).to(found.moment).at(-1)?.to);
  }

  async #send(self: number, database: Database, listed: NonNullable<Database["listed"]>): Promise<void> {
    const [{ position }, access, bit] = [listed, this.#access(), 1 << this.sent.length];
    const [writes, from] = [database.writes | bit, position.chain.at(-1)?.to];
    const state = sendingState({ ...database.state, hasNoData: undefined }, position);
    const to = newMoment({ number: state.lastNumber, timeMs: this.nowMs, owner: position.claim?.owner });
    const place = { level: from === undefined ? "base" : "0", from, to } as const;
    const piece = { ...place, key: pieceKey(position.history, place), sizeBytes: 0 };
    this.#put(piece.key, NOTHING);
    this.#contents.set(to.name, writes);
    const isLately =
      this.nowMs - listed.timeMs < 60_000 || !this.#has("a sender lists after a gap on the wall clock");
    const isSent = await new Ownership(URL, database.held)
      .confirm(access, position, () => isLately)
      .then(
        () => true,
        (error: unknown) =>
          /another sender has claimed/.test(messageOf(error)) ? false : Promise.reject(error),
      );
    const isConfirmed = isSent && position.standing === "owner";
    const hasArrived = isSent && [...position.chain, piece].every(({ key }) => this.#files.has(key));
    this.sent = [...this.sent, { bit, writer: self, timeMs: this.nowMs, isConfirmed, hasArrived }];
    this.#set(self, {
      ...database,
      writes,
      state: isSent ? { ...state, moment: to.name } : state,
      listed: isConfirmed
        ? { ...listed, position: { ...position, chain: [...position.chain, piece] } }
        : undefined,
    });
  }

  #has(rule: Rule): boolean {
    return rule !== this.#without;
  }

  #set(self: number, database: Database | undefined): void {
    this.databases = Object.assign([...this.databases], { [self]: database });
  }

  #writesOf(moment: Moment | undefined): Writes {
    return this.#contents.get(moment?.name ?? "") ?? 0;
  }

  #put(key: string, bytes: Uint8Array | undefined): void {
    if (bytes === undefined) this.#files.delete(key);
    else this.#files.set(key, bytes);
    this.#sortedKeys = undefined;
  }

  /** Without `notes`, it drops the notes of branches. Without `peeks`, the search for a branch finds no step. */
  #access({ notes = true, peeks = true } = {}): BucketAccess {
    const files = this.#files;
    const below = (folder: string): string[] =>
      (this.#sortedKeys ??= [...files.keys()].sort()).filter((key) => key.startsWith(folder));
    const bucket: Bucket = {
      address: "model",
      remembersMissing: false,
      prepare: async () => {},
      put: async (key, bytes) => {
        const content = key.includes("/base/") ? await buffer(bytes) : NOTHING;
        if (notes || !key.startsWith("branches/")) this.#put(key, content);
        return content.length;
      },
      read: async (key, { start, length }) => files.get(key)?.subarray(start, start + length),
      async *list(folder, { after = "", isPeek }) {
        for (const key of isPeek === true && !peeks ? [] : below(folder))
          if (key > after) yield { key, sizeBytes: files.get(key)?.length ?? 0 };
      },
      folders: async (folder) => [
        ...new Set(below(folder).map((key) => key.slice(folder.length, key.indexOf("/", folder.length)))),
      ],
      delete: async (key) => this.#put(key, undefined),
      close() {},
    };
    return { bucket, signal };
  }
}
