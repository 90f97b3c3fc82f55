/* The server's part of a continuous backup: it collects the changes, orders a member to send them, and records the progress. */
import { type Cancel, encodeJson, Mutex } from "@holdfast/environment/internal";
import {
  BackupCommand,
  type BackupHome,
  BackupMoment,
  BackupNotice,
  BackupOffer,
  BackupOutcome,
  type BackupProblem,
  type BackupRecord,
  BackupVerdict,
  BeginMomentRequest,
  CHANGES_PER_PAGE,
  ChangesPage,
  ChangesRequest,
  conflictIn,
  type ContinuousBackupStatus,
  EMPTY_BODY,
  FlushBackupRequest,
  LookReply,
  LookRequest,
  NoSpaceError,
  Refusal,
  ReplaceStateRequest,
  ReserveIdsRequest,
  ResumeBackupRequest,
  SaveBackupRequest,
  stopIn,
  StoredBackup,
  wallTime,
  WriteNotice,
} from "@holdfast/volume/internal";
import type { VolumeTrees } from "../commits/volume-trees.ts";
import { RefusedError } from "../refusals.ts";
import type { Handler, Removal, Service, ServiceContext } from "../service.ts";
import { Writers } from "../snapshots/writers.ts";
import { amendRecord, baseRemovals, commitEdits } from "./backup-bases.ts";
import { BackupSchedule, type RoundResult } from "./backup-schedule.ts";
import { lagOf } from "./backup-status.ts";
import { reservations, resumption } from "./continuation.ts";
import { Subscribers } from "./subscribers.ts";
import { homeAfter, isOfProgram } from "./home.ts";
import { Moments, type TakenMoment } from "./moments.ts";
import { type Sender, Senders } from "./senders.ts";
import { Turns } from "./turns.ts";
import { UnsentChanges } from "./unsent-changes.ts";
import { WriteStop } from "./write-stop.ts";

/**
 * The record that changes were sent waits this long to share a commit with the next sending. If a crash loses that
 * record, these changes are sent again.
 */
const CONFIRMATION_MS = 2000;

/** The continuous backup at one server. */
export class ContinuousBackupService implements Service {
  readonly commands: ReadonlyMap<number, Handler> = new Map<number, Handler>([
    [BackupCommand.written, (_rid, body) => this.#noteWrite(WriteNotice.decode(body))],
    [BackupCommand.offer, (rid, body) => this.#offer(rid, BackupOffer.decode(body))],
    [BackupCommand.flush, (rid, body) => this.#flush(rid, FlushBackupRequest.decode(body))],
    [BackupCommand.read, () => this.#read()],
    [BackupCommand.reset, (_rid, body) => this.#reset(StoredBackup.decode(body))],
    [BackupCommand.begin, (_rid, body) => this.#begin(BeginMomentRequest.decode(body))],
    [BackupCommand.changes, (_rid, body) => this.#listChanges(ChangesRequest.decode(body))],
    [BackupCommand.save, (_rid, body) => this.#save(SaveBackupRequest.decode(body))],
    [BackupCommand.awaitUnsent, (rid) => this.#awaitUnsent(rid)],
    [BackupCommand.reserve, (rid, body) => this.#reserve(rid, ReserveIdsRequest.decode(body))],
    [BackupCommand.resume, (_rid, body) => this.#resume(ResumeBackupRequest.decode(body))],
    [BackupCommand.look, (rid, body) => this.#look(rid, LookRequest.decode(body))],
    [BackupCommand.replace, (_rid, body) => this.#replace(ReplaceStateRequest.decode(body))],
    [BackupCommand.withdraw, (rid) => this.#withdraw(rid)],
    [BackupCommand.subscribe, (rid, body) => this.#subscribe(rid, BackupNotice.decode(body))],
    [BackupCommand.mayWrite, () => Promise.resolve(EMPTY_BODY)],
    [BackupCommand.takeTurn, (rid) => this.#turns.take(rid, this.#writers.known()).then(() => EMPTY_BODY)],
    [BackupCommand.keepTurn, async (rid) => (this.#isMember(rid) && this.#turns.keep(rid), EMPTY_BODY)],
    [BackupCommand.endTurn, async (rid) => (this.#turns.end(rid), EMPTY_BODY)],
  ]);
  /** A member sends these to a new server before it reports, so it is not present yet. */
  readonly openCommands: ReadonlySet<number> = new Set([
    BackupCommand.offer,
    BackupCommand.subscribe,
    BackupCommand.keepTurn,
  ]);
  readonly pass: WriteStop["pass"] = (command, handle) => this.#stop.pass(command, handle);
  readonly #stop: WriteStop;
  readonly #context: ServiceContext;
  readonly #unsent: UnsentChanges = new UnsentChanges();
  readonly #writers: Writers;
  readonly #moments: Moments;
  readonly #senders: Senders;
  readonly #subscribers: Subscribers;
  readonly #turns: Turns;
  readonly #schedule: BackupSchedule;
  /**
   * Serializes access to the state that is being backed up and to the backup's record. A request of a member that was
   * replaced as the sender may still be running.
   */
  readonly #mutex: Mutex = new Mutex();
  /** The senders that wait for the next change. */
  readonly #sleepers: Map<bigint, PromiseWithResolvers<Uint8Array>> = new Map();
  #cancelCommit: Cancel | undefined;
  #loaded: Promise<void> | undefined;
  /** The backup's record as of the end of the last attempt to send changes. */
  #record: BackupRecord | undefined;
  /** The address of the record's target. */
  #address: string | undefined;
  #home: BackupHome | undefined;

  constructor(context: ServiceContext) {
    this.#context = context;
    this.#writers = new Writers(context);
    this.#subscribers = new Subscribers(context);
    this.#turns = new Turns(context.roster);
    this.#stop = new WriteStop(context, () => this.#known(), this.#subscribers);
    this.#moments = new Moments(context, this.#writers, this.#unsent);
    this.#senders = new Senders(context);
    this.#schedule = new BackupSchedule(context, {
      hasUnsent: () => this.#hasUnsent(),
      candidates: () => this.#senders.candidates(this.#record),
      send: (sender, isForProgram) => this.#send(sender, isForProgram),
    });
  }

  opened(members: readonly bigint[]): void {
    this.#writers.expect(members);
    this.#loaded = this.#mutex.run(async () => {
      await this.#context.committer.read((trees) => this.#load(trees));
      if (this.#record !== undefined) await this.#tidy(() => this.#moments.release());
    });
    this.#loaded.catch(this.#context.onFatal);
  }

  memberEntered(rid: bigint): void {
    this.#writers.reported(rid);
  }

  memberGone(rid: bigint): void {
    this.#sleepers.delete(rid);
    this.#turns.end(rid);
    this.#dismiss(rid);
  }

  memberRemoved(rid: bigint, how: Removal): void {
    this.#writers.removed(rid, how);
    this.memberGone(rid);
    this.#subscribers.remove(rid);
    if (how === "left") return;
    // The member did not leave in order. It may have died after a write and before it told the server, so the backup
    // assumes that there are unsent writes.
    this.#unsent.noteUnknownWrites(this.#context.committer.committed.cut);
    this.#changed();
  }

  isWanted(rid: bigint): boolean {
    return this.#writers.isAwaited(rid) || this.#subscribers.isAwaited(rid) || this.#turns.isAwaited(rid);
  }

  backupStatus(): ContinuousBackupStatus | undefined {
    const [sender] = this.#senders.candidates(this.#record);
    // A backup that was turned on in an outage has no record yet.
    const turnedOn = { target: this.#home?.address, everyMs: this.#home?.everyMs };
    const { target = "", everyMs = 0 } = sender?.offer ?? this.#record ?? turnedOn;
    if (target === "") return undefined;
    const lag = lagOf({ everyMs, sinceMs: this.#unsent.sinceMs }, this.#wallMs(), this.#schedule.roundMs);
    return {
      ...lag,
      address: sender?.offer.address ?? this.#address,
      hasSender: sender !== undefined,
      problem: this.#schedule.problem ?? conflictIn(this.#record),
      stop: stopIn(this.#record),
    };
  }

  close(error: unknown): void {
    this.#schedule.close();
    this.#cancelCommit?.();
    this.#senders.cancel();
    this.#subscribers.close();
    this.#writers.close(error);
  }

  /** Loads the backup's record. The former server's lists of changes were in its memory, so all datasets count as written. */
  async #load(trees: VolumeTrees): Promise<void> {
    const [{ backup }, unsent] = [trees.datasets, this.#unsent];
    this.#record = await backup.read();
    this.#setHome(await backup.home());
    this.#stop.set(stopIn(this.#record));
    this.#address = this.#record && (await backup.addressOf(this.#record.target));
    this.#schedule.problem = this.#record && (await backup.failureOf(this.#record));
    unsent.noteUnknownWrites(trees.state.cut);
    unsent.earlier.isIncomplete = await backup.hasChanges();
    unsent.sinceMs = this.#record?.unsentSinceMs ?? this.#wallMs();
    backup.onChange = (change) => {
      unsent.later.add(change);
      // A change of a dataset's record counts as a write to its items too, because a rollback, a clone and a receive
      // change both together.
      if (change.type === "dataset") unsent.noteWrite(change.id, trees.state.cut);
      this.#changed();
      this.#recordLagWithoutSender();
    };
  }

  #isMember(rid: bigint): boolean {
    return this.#context.roster.isPresent(rid) || this.#writers.isExpected(rid);
  }

  /** Resolves when the locks, the offers and the subscribers of all members are known. */
  #known(): Promise<unknown> {
    return Promise.all([this.#loaded, this.#writers.known()]);
  }

  #changed(): void {
    if (this.#unsent.sinceMs !== undefined) return;
    this.#unsent.sinceMs = this.#wallMs();
    this.#schedule.review();
    for (const sleeper of this.#sleepers.values()) sleeper.resolve(EMPTY_BODY);
    this.#sleepers.clear();
  }

  async #awaitUnsent(rid: bigint): Promise<Uint8Array> {
    await this.#loaded;
    if (this.#unsent.sinceMs !== undefined || !this.#context.roster.isPresent(rid)) return EMPTY_BODY;
    const sleeper = this.#sleepers.getOrInsertComputed(rid, () => Promise.withResolvers());
    return await sleeper.promise;
  }

  /** Stores the time of the oldest unsent change, so that the lag survives a restart and shows on a volume at rest. */
  async #recordLag(): Promise<void> {
    if (this.#record === undefined || this.#record.unsentSinceMs !== undefined) return;
    const change = { unsentSinceMs: this.#unsent.sinceMs };
    await this.#amend(change);
    this.#record = { ...this.#record, ...change };
  }

  /**
   * Stores the cause of a failure, so that it survives the sender. Only a new error code is stored, so a long outage
   * needs one commit even if its messages differ.
   */
  async #recordFailure(record: BackupRecord, problem: BackupProblem): Promise<void> {
    const { committer } = this.#context;
    const known = await committer.read(({ datasets }) => datasets.backup.failureOf(record));
    if (known?.code !== problem.code)
      await committer.mutate(({ datasets }) => datasets.backup.setFailure(record, problem));
  }

  #recordLagWithoutSender(): void {
    const record = this.#record;
    if (record?.target && record.unsentSinceMs === undefined && this.#senders.candidates(record).length === 0)
      this.#mutex.run(() => this.#tidy(() => this.#recordLag())).catch(this.#context.onFatal);
  }

  #hasUnsent(): boolean {
    const [sender] = this.#senders.candidates(this.#record);
    return this.#unsent.sinceMs !== undefined || sender?.offer.target !== this.#record?.target;
  }

  async #noteWrite({ dataset, cut }: WriteNotice): Promise<Uint8Array> {
    this.#unsent.noteWrite(dataset, cut);
    this.#changed();
    this.#recordLagWithoutSender();
    return EMPTY_BODY;
  }

  async #offer(rid: bigint, offer: BackupOffer): Promise<Uint8Array> {
    await this.#loaded;
    if (this.#isMember(rid)) this.#senders.add({ rid, offer });
    this.#subscribers.setLeaving(rid, false);
    this.#schedule.review();
    await this.#reviewHome();
    return EMPTY_BODY;
  }

  #dismiss(rid: bigint): void {
    this.#senders.remove(rid);
    this.#subscribers.setLeaving(rid, true);
    this.#schedule.review();
    this.#reviewHome().catch(this.#context.onFatal);
  }

  /** Records the places of the senders, and the address that a program has turned on. */
  async #reviewHome(): Promise<void> {
    const wanted = (): BackupHome | undefined => homeAfter(this.#home, this.#senders.offers);
    if (encodeJson([wanted()]) === encodeJson([this.#home])) return this.#setHome(this.#home);
    await this.#mutex.run(async () => {
      // On a full volume, the running programs still learn of it.
      const home = wanted();
      await this.#tidy(() => this.#context.committer.mutate(({ datasets }) => datasets.backup.setHome(home)));
      this.#setHome(home);
    });
  }

  #setHome(home: BackupHome | undefined): void {
    this.#home = home;
    this.#subscribers.announce({ home, isAttended: this.#senders.offers.some(isOfProgram) || undefined });
  }

  async #subscribe(rid: bigint, known: BackupNotice): Promise<Uint8Array> {
    await this.#loaded;
    if (this.#isMember(rid)) this.#subscribers.add(rid, known);
    return EMPTY_BODY;
  }

  async #read(): Promise<Uint8Array> {
    await this.#loaded;
    const hasOnlySubstitutes = this.#senders.offers.every(({ isSubstitute }) => isSubstitute === true);
    return StoredBackup.encode({ record: await this.#readRecord(), home: this.#home, hasOnlySubstitutes });
  }

  async #flush(rid: bigint, { offer, isOwnOnly, isForProgram }: FlushBackupRequest): Promise<Uint8Array> {
    await (offer === undefined ? this.#loaded : this.#offer(rid, offer));
    // The last round of a hand-over follows the handlers. The flush of a program must not, because a handler may be waiting for it.
    if (!isOwnOnly && isForProgram !== true) await this.#stop.settled;
    return BackupOutcome.encode(
      isOwnOnly && !this.#hasUnsent() ? {} : await this.#schedule.flush(offer?.target, isForProgram),
    );
  }

  /**
   * Replaces the backup's record, and removes the backup's bookmarks. The record is written first, so an interruption
   * leaves only bookmarks that are ignored.
   */
  #reset({ record, home }: StoredBackup): Promise<Uint8Array> {
    const { committer, compactor } = this.#context;
    return this.#mutex.run(async () => {
      await committer.mutate(async ({ datasets }) => {
        await datasets.backup.write(record);
        await datasets.backup.setHome(home);
      });
      this.#record = record;
      // The substitutes send no more once the backup is forgotten.
      if (home === undefined)
        for (const { rid, offer } of this.#senders.candidates(undefined))
          if (offer.isSubstitute === true) this.#senders.remove(rid);
      this.#setHome(home);
      this.#stop.set(stopIn(record));
      this.#senders.cancel();
      this.#schedule.problem = undefined;
      await commitEdits(committer, await committer.read(baseRemovals));
      compactor.lookForWork();
      this.#changed();
      return EMPTY_BODY;
    });
  }

  async #look(rid: bigint, { everyMs }: LookRequest): Promise<Uint8Array> {
    const record = await this.#readRecord();
    // The keeper releases the address if another one has not come to that.
    if (stopIn(record) === "handed") await this.#stop.settled;
    return LookReply.encode({ ...this.#senders.turnOf(rid, everyMs), record });
  }

  /**
   * A running order has the former state, and so is ended. The answer tells that a stop holds. It does not wait at the beginning of a
   * hand-over, because the keeper must answer a question meanwhile: its flush waits instead.
   */
  async #replace({ before, after }: ReplaceStateRequest): Promise<Uint8Array> {
    const { committer } = this.#context;
    const isSo = await this.#mutex.run(async () => {
      await committer.commitStaged();
      const former = await this.#readRecord();
      if ((former?.state ?? "") !== before) return former?.state === after;
      const record = { target: "", everyMs: 0, cut: 0, ...former, state: after };
      await committer.mutate(({ datasets }) => datasets.backup.write(record));
      this.#record = record;
      this.#stop.set(stopIn(record));
      this.#senders.cancel();
      if (conflictIn(record) === undefined && conflictIn(former) !== undefined)
        this.#schedule.problem = undefined;
      return true;
    });
    if (stopIn({ state: after }) !== "handing") await this.#stop.settled;
    return BackupVerdict.encode({ isSo });
  }

  async #withdraw(rid: bigint): Promise<Uint8Array> {
    this.#dismiss(rid);
    await this.#known();
    const isNeeded = this.#home?.address !== undefined && this.#subscribers.isAnyStaying;
    return BackupVerdict.encode({ isSo: this.#senders.offers.length === 0 && !isNeeded });
  }

  async #reserve(rid: bigint, request: ReserveIdsRequest): Promise<Uint8Array> {
    await commitEdits(this.#context.committer, reservations(rid, request));
    return EMPTY_BODY;
  }

  #resume(request: ResumeBackupRequest): Promise<Uint8Array> {
    const { committer } = this.#context;
    return this.#mutex.run(async () => {
      await commitEdits(committer, await committer.read((trees) => resumption(trees, request)));
      this.#record = await this.#readRecord();
      return EMPTY_BODY;
    });
  }

  async #send(sender: Sender, isForProgram: boolean): Promise<RoundResult> {
    const before = this.#record;
    const outcome = await this.#senders.order(sender, before, isForProgram);
    let isSent = false;
    await this.#mutex.run(() =>
      this.#tidy(async () => {
        const record = (this.#record = await this.#context.committer.read(({ datasets }) =>
          datasets.backup.read(),
        ));
        if (record?.target === sender.offer.target) this.#address = sender.offer.address;
        isSent = (record?.cut ?? 0) > (before?.cut ?? 0);
        await this.#moments.release();
        if (isSent) return;
        this.#senders.demote(sender);
        this.#changed();
        await this.#recordLag();
        if (record?.target === sender.offer.target && outcome?.problem)
          await this.#recordFailure(record, outcome.problem);
      }),
    );
    // Finds the problem to report for this attempt to send the backup. Without an answer from the sending member,
    // nothing counts as sent. A sender that was stopped answers without its problem, so a conflict with another
    // database is looked up in the backup's record.
    const problem =
      outcome?.problem ?? (isSent && outcome !== undefined ? conflictIn(this.#record) : undefined);
    return { ...outcome, problem, isSent: isSent && outcome !== undefined };
  }

  async #begin({ order, ...wish }: BeginMomentRequest): Promise<Uint8Array> {
    // So the moment of a stopped volume has every write that is ever confirmed.
    await this.#stop.banned;
    return await this.#mutex.run(async () =>
      BackupMoment.encode(await this.#moments.take({ ...this.#senders.holderOf(order), ...wish })),
    );
  }

  async #listChanges({ order, isLater, from }: ChangesRequest): Promise<Uint8Array> {
    const [moment, { later }] = [this.#momentOf(order), this.#unsent];
    if (isLater && later.isIncomplete) throw new RefusedError(Refusal.busy, "too many objects have changed");
    const changes = isLater ? Array.from(later.objects.values(), (object) => ({ object })) : moment.changes;
    return ChangesPage.encode({ changes: changes.slice(from, from + CHANGES_PER_PAGE) });
  }

  #save({ order, state, isSent, mayWait = false }: SaveBackupRequest): Promise<Uint8Array> {
    return this.#mutex.run(async () => {
      const moment = this.#momentOf(order);
      const commit = mayWait && !this.#schedule.isAwaited ? "with the next" : "now";
      await (isSent ? this.#moments.confirm(moment, state, commit) : this.#amend({ state }));
      this.#stop.set(stopIn({ state }));
      if (commit !== "now") this.#commitSoon();
      return EMPTY_BODY;
    });
  }

  #commitSoon(): void {
    const { clock, committer, onFatal } = this.#context;
    this.#cancelCommit?.();
    if (committer.isStopped) return;
    this.#cancelCommit = clock.at(
      clock.now() + CONFIRMATION_MS,
      () => void this.#tidy(() => committer.commitStaged()).catch(onFatal),
    );
  }

  #momentOf(order: bigint): TakenMoment {
    this.#senders.holderOf(order);
    if (this.#moments.current === undefined) throw new RefusedError(Refusal.notYours, "no moment is taken");
    return this.#moments.current;
  }

  #readRecord(): Promise<BackupRecord | undefined> {
    return this.#context.committer.readCommitted(({ datasets }) => datasets.backup.read());
  }

  #amend(change: Partial<BackupRecord>): Promise<void> {
    return commitEdits(this.#context.committer, [amendRecord(change)]);
  }

  /**
   * Runs clean-up work, and ignores its failure if space is lacking or the reign has ended. The next attempt to send
   * the backup, or the next server, repeats the work.
   */
  async #tidy(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      if (!(error instanceof NoSpaceError) && !this.#context.committer.isStopped) throw error;
    }
  }

  #wallMs(): number {
    return Number(wallTime(this.#context.clock.wallMs()));
  }
}
