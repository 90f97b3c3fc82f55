/*
 * A restore that claims the address. With the wish "stop" it first restores a draft while the owner still runs, then
 * asks, and adds the owner's last steps.
 */
import type { Cancel, Logger } from "@holdfast/environment";
import { backgroundClock } from "@holdfast/platform-node/internal";
import { type AddressClaim, parseClaim } from "../format/claim-names.ts";
import type { BucketAccess } from "../format/piece-file.ts";
import { giveUp, listClaims } from "../history/claims.ts";
import { Listener, TIMES } from "../history/questions.ts";
import { hasReleased } from "../history/talk.ts";
import { surveyAddress } from "../history/survey.ts";
import { chooseHistory, type ChosenHistory, type MomentChoice } from "./choose-history.ts";

/** The claim of one attempt to restore. */
export class RestoreClaim {
  readonly #access: BucketAccess & { readonly log: Logger };
  readonly #choice: MomentChoice;
  #chosen: Promise<ChosenHistory | undefined> | undefined;
  #claim: AddressClaim | undefined;
  #stopAnswering: Cancel | undefined;

  constructor(access: BucketAccess & { readonly log: Logger }, choice: MomentChoice) {
    this.#access = access;
    this.#choice = choice;
  }

  get name(): string | undefined {
    return this.#claim?.name;
  }

  /** True if an owner may be running that would have to stop. */
  async needsDraft(): Promise<boolean> {
    const [highest] = this.#choice.wish === "stop" ? await listClaims(this.#access) : [];
    if (highest === undefined || (await hasReleased(this.#access, highest))) return false;
    return (await surveyAddress(this.#access)).main !== undefined;
  }

  /** Chooses the history, after claiming the address if the restore does that. Only the first call does anything. */
  choose(): Promise<ChosenHistory | undefined> {
    return (this.#chosen ??= chooseHistory(this.#access, this.#choice, this.#access.log).then((chosen) => {
      this.#claim = chosen?.claim;
      this.#stopAnswering = answerWhileStarting(this.#access, this.name, TIMES.lookMs);
      return chosen;
    }));
  }

  /** Stops answering. The restored database goes on with that, unless the restore has failed. */
  async end({ isUsed }: { readonly isUsed: boolean }): Promise<void> {
    const claim = this.#claim;
    this.#claim = undefined;
    this.#stopAnswering?.();
    if (claim !== undefined && !isUsed) await giveUp(this.#access, claim);
  }
}

/**
 * Answers for the claim of a restore, until the database has a keeper. One that is asked to stop meanwhile does so once it runs.
 *
 * @param afterMs - The time until the first look.
 */
export function answerWhileStarting(
  access: BucketAccess & { readonly log: Logger },
  name: string | undefined,
  afterMs: number = 0,
): Cancel {
  const [claim, listener] = [parseClaim(name), new Listener()];
  if (claim === undefined) return () => {};
  let cancelLook: Cancel | undefined;
  const look = async (): Promise<void> => {
    await listener
      .look(access, claim, async (wish) => (wish === "status" ? "busy" : "wait"))
      .catch((err: unknown) =>
        access.log.info(
          { event: "backup.look-failed", err },
          "the look at the address of the backup has failed",
        ),
      );
    if (cancelLook !== undefined) lookIn(TIMES.lookMs);
  };
  const lookIn = (ms: number): void => {
    cancelLook = backgroundClock.at(backgroundClock.now() + ms, () => void look());
  };
  lookIn(afterMs);
  return () => {
    cancelLook?.();
    cancelLook = undefined;
  };
}
