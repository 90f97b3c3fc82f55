/*
 * A model of databases that share an address for days, with branches, copies and pruning. A move is a whole round, a restore or a pruning,
 * which the product's own functions make in a bucket in memory. The model beside it covers the order of single requests.
 */
import { Readable } from "node:stream";
import { type Logger, messageOf, SILENT_LOGGER, unlessError } from "@holdfast/environment/internal";
import type { Bucket } from "../../../src/buckets/bucket.ts";
import { CLAIMS, endKey, newClaim, parseClaim } from "../../../src/format/claim-names.ts";
import { type Moment, newHistory, newMoment, parseMoment, pieceKey } from "../../../src/format/names.ts";
import { type BucketAccess, writeEntries } from "../../../src/format/piece-file.ts";
import { Chains } from "../../../src/history/chains.ts";
import { listClaims } from "../../../src/history/claims.ts";
import { parseState, type SenderState } from "../../../src/history/sender-state.ts";
import { surveyAddress } from "../../../src/history/survey.ts";
import { takeOver } from "../../../src/history/take-over.ts";
import { chooseHistory, type MomentChoice } from "../../../src/restoring/choose-history.ts";
import { findMoment } from "../../../src/restoring/find-moment.ts";
import { withMoment } from "../../../src/restoring/read-moment.ts";
import { BehindError, conflictOf } from "../../../src/sending/conflicts.ts";
import { Ownership } from "../../../src/sending/ownership.ts";
import { findPosition, type Position } from "../../../src/sending/position.ts";
import { pruneBefore } from "../../../src/sending/pruning.ts";
import { sendingState } from "../../../src/sending/sender.ts";
import type { Rule } from "./rules.ts";

/** A set of writes. Each has a bit of its own. */
export type Writes = number;

/** What a database or a moment has. */
export interface Content {
  readonly writes: Writes;
  /** The states that have led to it and have reached the bucket, oldest first. */
  readonly past: readonly { readonly timeMs: number; readonly writes: Writes }[];
}

export interface Database extends Content {
  readonly state: SenderState;
  /** True from a restore with `--at` or `--history` until a take-over. */
  readonly isCopy?: boolean | undefined;
  /** The message with which its last round has ended, if any. */
  readonly conflict?: string | undefined;
  /** True once `open` has admitted it. */
  readonly isRunning?: boolean;
  /** The claim that the running thread has written. */
  readonly held?: string | undefined;
  /** Its last listing, if it has owned the address since. */
  readonly listed?: { readonly position: Position; readonly timeMs: number } | undefined;
}

/** A write that was sent. */
export interface Sent {
  readonly bit: Writes;
  readonly timeMs: number;
  readonly isConfirmed: boolean;
  readonly isOfCopy: boolean;
  /** False if its round has failed, or its base was pruned before. The next round sends it again; without one, it is lost like any unsent write. */
  readonly hasArrived: boolean;
}

/** The volumes have no files, so that no copy lies beside its original. The number of the database follows. */
const URL = "nbd://127.0.0.1/disk";
const EMPTY: Content = { writes: 0, past: [] };
const NOTHING = new Uint8Array(0);
const { signal } = new AbortController();

/** A bucket and its databases. The caller makes the product's wall clock show `nowMs`. */
export class Site {
  nowMs: number = 1e12;
  databases: readonly (Database | undefined)[] = [{ ...EMPTY, state: {} }];
  sent: readonly Sent[] = [];
  /** The writes of each resolved flush, except those that a person has given up since. */
  confirmed: Writes = 0;
  takenOverMs = 0;
  #files: Map<string, Uint8Array> = new Map();
  #sortedKeys: readonly string[] | undefined;
  #contents: Map<string, Content> = new Map();
  readonly #without: Rule | undefined;

  constructor(without: Rule | undefined) {
    this.#without = without;
  }

  copy(): Site {
    const copy = Object.assign(new Site(this.#without), this);
    [copy.#files, copy.#contents] = [new Map(this.#files), new Map(this.#contents)];
    return copy;
  }

  /** A write, and the round that flushes it. False if the database does not exist, or takes no writes. */
  async flush(self: number): Promise<boolean> {
    if (this.databases[self]?.isRunning !== true && !(await this.boot(self))) return false;
    const database = this.databases[self];
    if (database === undefined || database.state.stop !== undefined) return false;
    const [{ state, held }, url] = [database, URL + self];
    const found = await findPosition(this.#access(), state, url);
    const isOwner = found.standing === "owner";
    if (isOwner || (found.standing !== "copy" && found.claim !== undefined && found.chain.length > 0)) {
      const ownership = new Ownership(url, held);
      const notes = this.#has("a sender notes its branch");
      const position = await ownership.secure(this.#access({ notes, self }), state, found);
      await this.#send(self, { ...database, held: ownership.held, listed: { position, timeMs: this.nowMs } });
    } else {
      const writes = database.writes | this.#note(self, { isConfirmed: false, hasArrived: false });
      const stop = found.standing === "copy" ? undefined : "lost";
      this.#change(self, { writes, state: { ...state, moment: undefined, supersededMs: this.nowMs, stop } });
    }
    this.#change(self, { conflict: conflictOf(this.#access(), found, url)?.message });
    return true;
  }

  /** An owner sends on the strength of its last listing, and may have slept since it began. False if it has none. */
  async flushUnlisted(self: number): Promise<boolean> {
    const database = this.databases[self];
    if (database?.listed === undefined) return false;
    await this.#send(self, { ...database, listed: database.listed });
    return true;
  }

  /** As `open` on a disk with a volume, while no owner answers. False if it is refused. */
  async boot(self: number): Promise<boolean> {
    const database = this.databases[self];
    if (database === undefined) return false;
    const [{ state, writes, past, isCopy }, ownership] = [database, new Ownership(URL + self, undefined)];
    const notes = this.#has("the first claim after a restore by the command notes them too");
    const access = this.#access({ notes, self });
    // Each step of this model has a change, so none is read.
    const { standing, other } = await ownership.locate(access, state);
    const started =
      standing === "behind"
        ? { state, conflict: new BehindError(access, other, URL + self).message }
        : { state: await ownership.admit(access, state, {}), held: ownership.held, isRunning: true };
    this.#set(self, { writes, past, isCopy, ...started });
    return standing !== "behind";
  }

  clone(self: number, original: number): boolean {
    const database = this.databases[original];
    if (database === undefined || this.databases[self] !== undefined) return false;
    this.#set(self, { ...database, isRunning: false, listed: undefined });
    return true;
  }

  /** An empty disk gets a moment, with a claim from `open` and `--take-over`. False if it is not empty. */
  async deploy(self: number, claims: boolean, choice: MomentChoice = {}): Promise<boolean> {
    if (this.databases[self] !== undefined) return false;
    const notes = this.#has("a start notes the branches that it finds");
    const access = { ...this.#access({ notes, self }), log: SILENT_LOGGER };
    const given = parseState(
      await withMoment(access, { ...choice, claims }, async (found) => found.senderState),
    );
    let state = given;
    if (!this.#has("a folder from --history is a copy")) state = { ...given, copy: undefined };
    if (!this.#has("a folder from --at is a copy") && given.link !== undefined) {
      // Release 0.5 begins a history that follows the newest moment.
      const heir = newHistory((await surveyAddress(access)).histories, { ...given.link, kind: "follows" });
      state = { history: heir.name, restoredMs: given.restoredMs };
    }
    this.#set(self, {
      ...this.#contentOf(parseMoment(given.moment)),
      state,
      isRunning: claims,
      held: state.claim,
      isCopy: choice.atMs !== undefined || choice.history !== undefined,
    });
    return true;
  }

  async mainId(): Promise<string | undefined> {
    return (await surveyAddress(this.#access())).main?.history.id;
  }

  /** As `holdfast backup --take-over`, or as the end of `holdfast restore --take-over`. False if that fails. */
  async takeOver(self: number, command: "backup" | "restore"): Promise<boolean> {
    const [database, access] = [this.databases[self], this.#access({ self })];
    if (database === undefined) return false;
    const former = this.#has("a take-over continues the winner's own history")
      ? database.state
      : { ...database.state, history: undefined, link: undefined };
    const checks =
      command === "restore" && this.#has("the take-over of a restore fails if a later claim has data");
    const state = await unlessError(takeOver(access, former, checks), "ERR_HOLDFAST_BACKUP_CONFLICT");
    if (state === undefined) return false;
    // A restore of the newest moment gives up nothing.
    if (command === "backup" || database.isCopy === true) this.confirmed &= database.writes;
    this.takenOverMs = this.nowMs;
    this.#change(self, { state, held: state.claim, isCopy: false, isRunning: true });
    await this.flush(self);
    // The command is another process.
    this.#change(self, { held: database.held, listed: undefined });
    return true;
  }

  /** Runs the command in the last error of a database. False without a command. */
  async followConflict(self: number): Promise<boolean> {
    const [, disk] =
      /`holdfast backup \S+disk(\d) model --take-over`$/.exec(this.databases[self]?.conflict ?? "") ?? [];
    if (disk !== undefined) await this.takeOver(Number(disk), "backup");
    return disk !== undefined;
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
    this.#change(self, { held: undefined, listed: undefined });
    return await this.flush(self);
  }

  /** Release 0.4 does that to the ends of old claims. */
  deleteEnds(below: number): void {
    for (let number = 1; number < below; number += 1) this.#put(endKey(number), undefined);
  }

  /** What a restore gives, and the ids that its warnings name. It changes nothing. */
  async restore(choice: Pick<MomentChoice, "atMs"> = {}): Promise<Content & { named: string[] }> {
    const named: string[] = [];
    const log = { ...SILENT_LOGGER, warn: (facts: object) => void named.push(Reflect.get(facts, "history")) };
    const peeks = this.#has("a restore looks for a branch at the last change of the owner");
    return { ...(await this.#read(this.#access({ peeks }), choice, log)), named };
  }

  /** The writes that `--history` gives. */
  async restoreHistory(history: string): Promise<Writes> {
    return (await this.#read(this.#access(), { history }, SILENT_LOGGER)).writes;
  }

  async #read(access: BucketAccess, choice: MomentChoice, log: Logger): Promise<Content> {
    const chosen = await chooseHistory(access, choice, log);
    if (chosen === undefined) return EMPTY;
    const lineage = this.#has("a restore of a time leaves an ancestor where its heir did")
      ? chosen.lineage
      : chosen.lineage.map((history) => ({ ...history, link: undefined }));
    const { pieces, moment } = await findMoment(access, { ...chosen, lineage }, choice);
    return this.#contentOf(new Chains(pieces).to(moment).at(-1)?.to);
  }

  /** Returns the bit of a new write. */
  #note(self: number, fate: Pick<Sent, "isConfirmed" | "hasArrived">): Writes {
    const [bit, isOfCopy] = [1 << this.sent.length, this.databases[self]?.isCopy === true];
    this.sent = [...this.sent, { ...fate, bit, timeMs: this.nowMs, isOfCopy }];
    return bit;
  }

  async #send(self: number, database: Database & { readonly listed: object }): Promise<void> {
    const [{ listed }, access] = [database, this.#access()];
    const { position } = listed;
    const [isOwner, from] = [position.standing === "owner", position.chain.at(-1)?.to];
    const state = sendingState(database.state, position);
    const to = newMoment({ number: state.lastNumber, timeMs: this.nowMs, owner: position.claim?.owner });
    const place = { level: from === undefined ? "base" : "0", from, to } as const;
    const piece = { ...place, key: pieceKey(position.history, place), sizeBytes: 0 };
    this.#put(piece.key, NOTHING);
    const isLately =
      this.nowMs - listed.timeMs < 60_000 || !this.#has("a sender lists after a gap on the wall clock");
    const isSent = await new Ownership(URL, database.held)
      .confirm(access, position, () => isLately)
      .then(
        () => true,
        (error: unknown) =>
          /another sender has claimed/.test(messageOf(error)) ? false : Promise.reject(error),
      );
    const isConfirmed = isSent && isOwner;
    const hasArrived = isSent && [...position.chain, piece].every(({ key }) => this.#files.has(key));
    const writes = database.writes | this.#note(self, { isConfirmed, hasArrived });
    const content = { writes, past: [...database.past, { timeMs: this.nowMs, writes }] };
    this.#contents.set(to.name, content);
    if (isConfirmed) this.confirmed |= writes;
    this.#set(self, {
      ...database,
      ...content,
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

  #change(self: number, changes: Partial<Database>): void {
    const database = this.databases[self];
    this.#set(self, database && { ...database, ...changes });
  }

  #contentOf(moment: Moment | undefined): Content {
    return this.#contents.get(moment?.name ?? "") ?? EMPTY;
  }

  #put(key: string, bytes: Uint8Array | undefined): void {
    if (bytes === undefined) this.#files.delete(key);
    else this.#files.set(key, bytes);
    this.#sortedKeys = undefined;
  }

  /** Without `notes`, it drops the notes of branches. Without `peeks`, the search for a branch finds no step. Notes name the disk of `self`. */
  #access({ notes = true, peeks = true, self = 0 } = {}): BucketAccess {
    const files = this.#files;
    const below = (folder: string): string[] =>
      (this.#sortedKeys ??= [...files.keys()].sort()).filter((key) => key.startsWith(folder));
    const bucket: Bucket = {
      address: "model",
      remembersMissing: false,
      prepare: async () => {},
      put: async (key, bytes) => {
        const content = /^(claims|branches)\/|\/base\//.test(key)
          ? Buffer.concat(await Array.fromAsync(bytes))
          : NOTHING;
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
    return { bucket, signal, location: URL + self, waitMs: 0 };
  }
}
