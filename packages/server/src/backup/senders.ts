/*
 * Chooses the sender of a continuous backup, and gives it one order at a time. Safety does not depend on the choice: a replaced sender
 * can only add a correct piece to the target. So an idle sender needs neither a lock nor a timer.
 */
import type { Cancel } from "@holdfast/environment";
import {
  BackupCommand,
  type BackupOffer,
  BackupOutcome,
  type BackupRecord,
  decodeIfValid,
  type LookReply,
  Refusal,
  SendOrder,
} from "@holdfast/volume/internal";
import { RefusedError } from "../refusals.ts";
import type { ServiceContext } from "../service.ts";

/** A member that has offered to send. */
export interface Sender {
  readonly rid: bigint;
  readonly offer: BackupOffer;
}

interface Order extends Sender {
  readonly number: bigint;
  readonly end: (outcome?: BackupOutcome) => void;
}

/**
 * The member that sends the backup is replaced if it is found disconnected twice, this many milliseconds apart. The
 * time doubles with each replacement, so that a long transfer can finish in the end.
 */
const SILENCE_MS = 1000;

/** The senders at one server. */
export class Senders {
  readonly #context: Pick<ServiceContext, "sessions" | "roster" | "clock" | "random">;
  /** The members' offers, in order of preference. */
  readonly #offers: Map<bigint, BackupOffer> = new Map();
  #order: Order | undefined;
  #silenceMs = SILENCE_MS;
  #looker: { readonly rid: bigint; readonly lateMs: number } | undefined;

  constructor(context: Pick<ServiceContext, "sessions" | "roster" | "clock" | "random">) {
    this.#context = context;
  }

  add({ rid, offer }: Sender): void {
    this.#offers.set(rid, offer);
  }

  remove(rid: bigint): void {
    this.#offers.delete(rid);
    if (this.#order?.rid === rid) this.cancel();
    if (this.#looker?.rid === rid) this.#looker = undefined;
  }

  get offers(): readonly BackupOffer[] {
    return [...this.#offers.values()];
  }

  /**
   * Lets one sender look for questions, so that an idle database makes one request in each interval. Another one takes over when it is
   * late. A substitute gives way to the others, because it cannot take the address back.
   */
  turnOf(rid: bigint, everyMs: number): Omit<LookReply, "record"> {
    const [looker, nowMs] = [this.#looker, this.#context.clock.now()];
    const isSubstitute = (member: bigint): boolean => this.#offers.get(member)?.isSubstitute === true;
    const isAgain = looker?.rid === rid;
    const isTurn =
      looker === undefined ||
      isAgain ||
      nowMs >= looker.lateMs ||
      (isSubstitute(looker.rid) && !isSubstitute(rid));
    if (isTurn) this.#looker = { rid, lateMs: nowMs + 1.5 * everyMs };
    return { isTurn, isAgain };
  }

  /**
   * The members that may send the backup, best first. While any member offers the target that the backup's record
   * names, only such members qualify.
   */
  candidates(record: BackupRecord | undefined): readonly Sender[] {
    const all = Array.from(this.#offers, ([rid, offer]) => ({ rid, offer }));
    const same = all.filter(({ offer }) => offer.target === record?.target);
    return same.length > 0 ? same : all;
  }

  /** Moves a sender to the end of the preference order. */
  demote({ rid, offer }: Sender): void {
    if (this.#offers.delete(rid)) this.#offers.set(rid, offer);
  }

  /**
   * The member that is executing the order to send with this number.
   *
   * @throws {@link RefusedError} if that order is over.
   */
  holderOf(number: bigint): Sender {
    if (this.#order?.number !== number) throw new RefusedError(Refusal.notYours, "the order is over");
    return this.#order;
  }

  /**
   * Orders a member to send the backup's changes. Resolves with its answer, or with undefined if the order has ended
   * without one.
   */
  order(
    sender: Sender,
    record: BackupRecord | undefined,
    isForProgram: boolean,
  ): Promise<BackupOutcome | undefined> {
    const { sessions, random } = this.#context;
    return new Promise((resolve) => {
      const number = (BigInt(random.u32()) << 32n) | BigInt(random.u32());
      const stopWatching = this.#watch(sender, record);
      const end: Order["end"] = (outcome) => {
        if (this.#order?.number !== number) return;
        this.#order = undefined;
        stopWatching();
        if (outcome !== undefined) this.#silenceMs = SILENCE_MS;
        resolve(outcome);
      };
      this.#order = { ...sender, number, end };
      sessions.call(
        sender.rid,
        BackupCommand.send,
        SendOrder.encode({ order: number, record, isForProgram, ...this.#demandsOn(sender.offer.target) }),
        (refusal, body) => {
          if (refusal === Refusal.unknownCommand) this.remove(sender.rid);
          end(refusal === 0 ? decodeIfValid(BackupOutcome, body) : undefined);
        },
      );
    });
  }

  /** Ends the current order to send the backup's changes, if there is one. */
  cancel(): void {
    this.#order?.end();
  }

  /** Combines the requirements of all members that offer this target, because one of them sends for all. */
  #demandsOn(target: string): Pick<SendOrder, "keepMs" | "mustList"> {
    const offers = this.offers.filter((offer) => offer.target === target);
    const [keepMs] = offers.flatMap((offer) => offer.keepMs ?? []).sort((a, b) => b - a);
    return { keepMs, mustList: offers.some(({ everyMs }) => everyMs === 0) };
  }

  #watch(sender: Sender, record: BackupRecord | undefined): Cancel {
    const { roster, clock } = this.#context;
    const lookLater = (wasSilent: boolean): Cancel =>
      clock.at(clock.now() + this.#silenceMs, () => {
        const isSilent = !roster.isConnected(sender.rid);
        if (wasSilent && isSilent && this.candidates(record).some(({ rid }) => roster.isConnected(rid))) {
          this.#silenceMs *= 2;
          this.cancel();
        } else cancel = lookLater(isSilent);
      });
    let cancel = lookLater(false);
    return () => cancel();
  }
}
