/* A member's part in a continuous backup: its offer to send, and its requests (docs/internals/protocols/continuous-backup.md). */
import { type Cancel, cancellable, defer, Semaphore } from "@holdfast/environment/internal";
import {
  BackupCommand,
  type BackupHome,
  BackupNotice,
  BackupOffer,
  BackupOutcome,
  type BackupRecord,
  BackupVerdict,
  EMPTY_BODY,
  FlushBackupRequest,
  LookReply,
  LookRequest,
  OperationRefusedError,
  Refusal,
  ReplaceStateRequest,
  RESERVED_PER_PAGE,
  ReserveIdsRequest,
  type Respond,
  ResumeBackupRequest,
  SendOrder,
  StoredBackup,
} from "@holdfast/volume/internal";
import type { ServerLink } from "../link/server-link.ts";
import type { WriteNotices } from "../snapshots/write-notices.ts";

/** Sends the restore points of a continuous backup to one target. */
export interface BackupSender {
  readonly offer: BackupOffer;
  /**
   * Sends what the server has ordered to the backup's target. It reports a failure in its outcome, and never rejects.
   */
  send(order: SendOrder): Promise<BackupOutcome>;
}

/** Connects a member's sender of the continuous backup with the successive servers, which tell it when to send. */
export class BackupLink {
  /** The link through which the backup's sender makes its requests to the server while it sends. */
  readonly server: Pick<ServerLink, "request" | "call" | "failure" | "withRoom">;
  readonly #notices: WriteNotices;
  readonly #watchServer: (() => Cancel) | undefined;
  readonly #ownTurns: Semaphore = new Semaphore(1);
  #hasTurn = false;
  #stopWatching: Cancel | undefined;
  #sender: BackupSender | undefined;
  #obey: ((notice: BackupNotice) => Promise<void>) | undefined;
  #notice: BackupNotice = {};

  /**
   * @param watchServer - Given if the member sends no heartbeats while idle, and so would not notice a paused server.
   */
  constructor(server: BackupLink["server"], notices: WriteNotices, watchServer?: () => Cancel) {
    this.#watchServer = watchServer;
    this.server = server;
    this.#notices = notices;
  }

  /** Offers a sender to this and each later server, or withdraws it. */
  setSender(sender: BackupSender | undefined): void {
    this.#sender = sender;
    this.#offer();
    this.#stopWatching?.();
    const isPeriodic = sender !== undefined && sender.offer.everyMs > 0;
    this.#stopWatching = isPeriodic ? this.#watchServer?.() : undefined;
  }

  /** Passes each change of the backup's state to `obey`, the present one before this call resolves. The server waits for `obey`, which must not reject. */
  async subscribe(
    obey: (notice: BackupNotice) => Promise<void>,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    this.#obey = obey;
    // A server of an earlier release only refuses writes. Its successor is asked again.
    await this.#isKnown(BackupCommand.subscribe, BackupNotice.encode(this.#notice), signal);
  }

  /** Runs `work` while no other member has its turn. `work` gets false from a server of release 0.7, which gives no turns. */
  inTurn<R>(work: (isGranted: boolean) => Promise<R>, signal: AbortSignal | undefined): Promise<R> {
    return this.#ownTurns.run(async () => {
      using _ = defer(() => {
        this.#hasTurn = false;
        if (this.server.failure === undefined) this.server.call(BackupCommand.endTurn, EMPTY_BODY, () => {});
      });
      const isGranted = await this.#isKnown(BackupCommand.takeTurn, EMPTY_BODY, signal);
      this.#hasTurn = true;
      return await work(isGranted);
    }, signal);
  }

  /** Tells a new server of this member's part in the backup. The server relies on knowing that once all members have reported. */
  meet(tell: (command: number, body: Uint8Array) => void): void {
    if (this.#hasTurn) tell(BackupCommand.keepTurn, EMPTY_BODY);
    if (this.#obey !== undefined) tell(BackupCommand.subscribe, BackupNotice.encode(this.#notice));
    if (this.#sender !== undefined) tell(BackupCommand.offer, BackupOffer.encode(this.#sender.offer));
    // A server of release 0.7 takes an offer only after the report.
    this.#offer();
  }

  /** Sends a request. False if the server does not know the command. */
  async #isKnown(command: number, body: Uint8Array, signal: AbortSignal | undefined): Promise<boolean> {
    try {
      await this.server.request(command, body, signal);
      return true;
    } catch (error) {
      if (error instanceof OperationRefusedError && error.facts.refusal === Refusal.unknownCommand)
        return false;
      throw error;
    }
  }

  /** The answer is ignored: a missing offer shows in the status, and each flush of the backup repeats the offer. */
  #offer(): void {
    if (this.#sender !== undefined && this.server.failure === undefined)
      this.server.call(BackupCommand.offer, BackupOffer.encode(this.#sender.offer), () => {});
  }

  takeNotice(body: Uint8Array, respond: Respond): void {
    this.#notice = BackupNotice.decode(body);
    void Promise.resolve(this.#obey?.(this.#notice)).then(() => respond(0, EMPTY_BODY));
  }

  /** Handles the server's order to send the continuous backup's next changes, and answers with the outcome. */
  answer(body: Uint8Array, respond: Respond): void {
    if (this.#sender === undefined) return respond(Refusal.unknownCommand, EMPTY_BODY);
    void this.#sender
      .send(SendOrder.decode(body))
      .then((outcome) => respond(0, BackupOutcome.encode(outcome)));
  }

  /** Waits until the earlier writes of this member, or of all members, are sent or have failed to be sent. */
  async flush(
    whose: "own" | "all" | "for a program",
    signal: AbortSignal | undefined,
  ): Promise<BackupOutcome> {
    await cancellable(this.#notices.arrived(), signal, "the wait for the backup");
    const request = FlushBackupRequest.encode({
      offer: this.#sender?.offer,
      isOwnOnly: whose === "own",
      isForProgram: whose === "for a program",
    });
    return BackupOutcome.decode(await this.server.request(BackupCommand.flush, request, signal));
  }

  async record(signal: AbortSignal | undefined): Promise<BackupRecord | undefined> {
    return (await this.stored(signal)).record;
  }

  async stored(signal: AbortSignal | undefined): Promise<StoredBackup> {
    return StoredBackup.decode(await this.server.request(BackupCommand.read, EMPTY_BODY, signal));
  }

  /** Tells whether this sender is to look for questions now, and whether it has also had the last turn. */
  async look(
    everyMs: number,
    signal: AbortSignal,
  ): Promise<Pick<StoredBackup, "record"> & { readonly turn: "none" | "first" | "again" }> {
    const body = await this.server.request(
      BackupCommand.look,
      LookRequest.encode({ everyMs: Math.ceil(everyMs) }),
      signal,
    );
    const { record, isTurn, isAgain } = LookReply.decode(body);
    return { record, turn: isAgain ? "again" : isTurn ? "first" : "none" };
  }

  /** Replaces the senders' state. False if it has changed meanwhile. */
  async replace(request: ReplaceStateRequest, signal: AbortSignal | undefined): Promise<boolean> {
    const ask = (): Promise<Uint8Array> =>
      this.server.request(BackupCommand.replace, ReplaceStateRequest.encode(request), signal);
    const body = await this.server.withRoom(0, ask, signal);
    return BackupVerdict.decode(body).isSo;
  }

  /** Tells the server that this member has withdrawn its sender. True if no other member has one, and no other program may write. */
  async withdraw(signal: AbortSignal | undefined): Promise<boolean> {
    const body = await this.server.request(BackupCommand.withdraw, EMPTY_BODY, signal);
    return BackupVerdict.decode(body).isSo;
  }

  /** @throws {@link SupersededError} while the volume takes no writes. */
  async checkWritable(): Promise<void> {
    await this.server.request(BackupCommand.mayWrite, EMPTY_BODY, undefined);
  }

  /** Creates empty datasets, object stores and drafts of objects under given ids, in a volume that has none yet. */
  async reserve({ counters, entries }: ReserveIdsRequest, signal: AbortSignal | undefined): Promise<void> {
    for (let from = 0; from < entries.length; from += RESERVED_PER_PAGE) {
      const page = { counters, entries: entries.slice(from, from + RESERVED_PER_PAGE) };
      await this.server.request(BackupCommand.reserve, ReserveIdsRequest.encode(page), signal);
    }
  }

  /** Makes the backup's next increment start from the content that a restore has just received. */
  async resume(request: ResumeBackupRequest, signal: AbortSignal | undefined): Promise<void> {
    await this.server.request(BackupCommand.resume, ResumeBackupRequest.encode(request), signal);
  }

  /**
   * Makes the server forget the continuous backup's progress and bookmarks. The next sender starts from the sender
   * state `state`, and sends everything. Without `home`, only a process that is given an address sends.
   */
  async reset(state: string | undefined, signal: AbortSignal | undefined, home?: BackupHome): Promise<void> {
    const record = state === undefined ? undefined : { target: "", everyMs: 0, cut: 0, state };
    await this.server.request(BackupCommand.reset, StoredBackup.encode({ record, home }), signal);
  }
}
