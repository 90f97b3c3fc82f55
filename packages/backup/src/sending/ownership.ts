/*
 * One thread's ownership of an address. The thread confirms steps only under a claim that it has written itself. The
 * claim that is stored in the volume is not enough, because a clone of the disk has that claim too.
 */
import { pathOperand } from "@holdfast/environment/internal";
import { backupPlaceOf } from "@holdfast/volume-node";
import {
  type AddressClaim,
  claimOf,
  MOMENTS_PER_CLAIM,
  newOwner,
  parseClaim,
} from "../format/claim-names.ts";
import { markKey } from "../format/names.ts";
import type { BucketAccess } from "../format/piece-file.ts";
import { branchId, lastBranches, noteBranch } from "../history/branches.ts";
import { isUnchangedSince } from "../history/changes.ts";
import {
  AddressTakenError,
  claimAbove,
  giveUp,
  listClaims,
  mayHaveEnded,
  putNote,
  untilClaimed,
} from "../history/claims.ts";
import { readClaim } from "../history/origins.ts";
import type { SenderState } from "../history/sender-state.ts";
import { hasLaterBase } from "../history/survey.ts";
import { hasReleased, release } from "../history/talk.ts";
import { BehindError, conflictOf } from "./conflicts.ts";
import { findPosition, type Position } from "./position.ts";

/**
 * Aborts an attempt to send when a new claim to the backup's address has appeared. The next attempt finds out which
 * database has written it.
 */
class NewClaimError extends Error {
  constructor({ bucket }: BucketAccess) {
    super(`another sender has claimed ${bucket.address}`);
  }
}

/** How a database gets the address before it takes writes. */
export interface Admission {
  /** If true, a database whose own claim is the highest claims only when it has something to send. */
  readonly isLazy?: boolean;
  /** A claim whose database has just been asked, and was silent. */
  readonly silent?: AddressClaim | undefined;
}

/** The rights of a thread, and what its volume knows. */
export interface Bearing {
  /** True for a program without the option. It never takes the address from another database. */
  readonly isSubstitute?: boolean;
  /** True if the database is refused at an address that is bound to another location. */
  readonly keepsToBinding?: boolean;
  /** The places that the volume records for its senders. */
  readonly places?: (signal: AbortSignal) => Promise<readonly string[]>;
}

/** A database's state, and its position at the last listing. */
interface Sight {
  readonly state: SenderState;
  readonly found: Position;
}

interface Claiming extends Sight {
  readonly needsAnswer: (claim: AddressClaim) => boolean;
  /** True if the database takes writes. It then answers also for a claim whose attempt has failed, and does not release it. */
  readonly isRunning?: boolean;
  readonly isClone?: boolean;
}

/** The claims of one thread for one volume. */
export class Ownership {
  /** The name of the last claim that this thread has written. */
  held: string | undefined;
  readonly #url: string;
  readonly #bearing: Bearing;
  /** The id of the last branch for which this thread has written a note. */
  #branch: string | undefined;

  constructor(url: string, held: string | undefined, bearing: Bearing = {}) {
    this.#url = url;
    this.#bearing = bearing;
    this.held = held;
  }

  locate(access: BucketAccess, state: SenderState): Promise<Position> {
    return findPosition(access, state, this.#url);
  }

  /**
   * Gets the address for a database that starts, or that has lost it. Resolves with the state that the volume must store.
   *
   * @throws {@link AddressTakenError}, {@link BehindError}
   */
  admit(access: BucketAccess, given: SenderState, { isLazy, silent }: Admission): Promise<SenderState> {
    const hadLost = (given.supersededMs ?? given.stop) !== undefined;
    return untilClaimed(access, async () => {
      const sight = await this.#catchUp(access, { ...given, supersededMs: undefined, stop: undefined });
      const { state, found } = sight;
      if (found.standing === "copy" && access.isBound !== true) return given;
      const [highest] = found.claims;
      const isOfOther = highest !== undefined && highest.owner !== this.#ownerOf(state);
      if (found.standing === "copy" || (this.#bearing.isSubstitute === true && isOfOther))
        throw new AddressTakenError(
          conflictOf(access, found, this.#url)?.message ?? "another database has the address",
        );
      const isOwn = highest !== undefined && (await this.#isOfThisFile(access, highest, sight));
      // The claim of a killed process is not used again: an asker may just have found it silent.
      const isKept =
        isOwn &&
        !hadLost &&
        highest.name === state.claim &&
        (isLazy === true || (highest.name === this.held && !(await hasReleased(access, highest))));
      if (isKept) return { ...state, ...found.file };
      // A clone of the disk claims under a new id, so that its original knows that it has lost the address.
      const last = isOwn ? undefined : found.claims.find(({ name }) => name === state.claim);
      const isClone = last !== undefined && !(await this.#isOfThisFile(access, last, sight));
      const needsAnswer = (claim: AddressClaim): boolean =>
        claim.name !== silent?.name && !(isOwn && claim === highest);
      const after = await this.#claim(access, { state, found, needsAnswer, isClone });
      if (after === undefined) return undefined;
      // A number without a moment makes the next round send a step, even an empty one. So no late step of the database
      // that had the address in between can displace this one's.
      const lastNumber = after.state.lastNumber && after.state.lastNumber + Number(hadLost);
      return { ...after.state, ...found.file, claim: after.claim.name, lastNumber };
    });
  }

  /**
   * Called before a file is sent. If the database may own the address, it writes a new claim to it, unless this thread
   * already holds the highest claim.
   */
  async secure(access: BucketAccess, state: SenderState, found: Position): Promise<Position> {
    const isUsedUp = ((state.lastNumber ?? 0) + 1) % MOMENTS_PER_CLAIM === 0;
    const isHeld = found.claim?.name === this.held && found.claim?.number === (found.claims[0]?.number ?? 0);
    const position =
      found.standing !== "owner" || (isHeld && !isUsedUp) ? found : await this.#renew(access, state, found);
    const { history, survey, claim, standing } = position;
    if (claim === undefined) return position;
    const branch = branchId(history, { number: claim.number * MOMENTS_PER_CLAIM });
    if (standing === "behind" && branch !== this.#branch) {
      await noteBranch(access, branch);
      this.#branch = branch;
    }
    if (survey.claimed.has(history.id)) return position;
    await putNote(access, markKey(history));
    return { ...position, survey: { ...survey, claimed: new Set([...survey.claimed, history.id]) } };
  }

  /**
   * The check after a piece is stored. It throws if there is a higher claim, whose database may lack that piece.
   *
   * @param hasListedLately - Whether the claims were listed recently. If not, a missing end marker proves nothing,
   * because release 0.4 prunes old ones. It is asked again after the read, because the process may pause during it.
   */
  async confirm(
    access: BucketAccess,
    { standing, claim }: Position,
    hasListedLately: () => boolean,
  ): Promise<void> {
    if (standing !== "owner" || claim === undefined) return;
    if (hasListedLately() && !(await mayHaveEnded(access, claim)) && hasListedLately()) return;
    // This database's claim must still be the highest at the address. The check also fails if the address was emptied
    // and has no claim; the next attempt to send then uploads a full copy.
    if ((await listClaims(access))[0]?.number !== claim.number) throw new NewClaimError(access);
  }

  /** Releases the database's claim. A copy that has started in an outage has that of its original, which may be running. */
  async release(access: BucketAccess, claim: AddressClaim): Promise<void> {
    if (await this.#isFromHere(access, claim)) await release(access, claim);
  }

  /** Claims within a round. Only a database that has never had the address finds another one to ask. */
  async #renew(access: BucketAccess, state: SenderState, found: Position): Promise<Position> {
    const needsAnswer = ({ owner }: AddressClaim): boolean => owner !== this.#ownerOf(state);
    try {
      const renewed = await this.#claim(access, { state, found, needsAnswer, isRunning: true });
      if (renewed === undefined) throw new NewClaimError(access);
      return { ...renewed.found, claim: renewed.claim };
    } catch (error) {
      if (!(error instanceof AddressTakenError)) throw error;
      return await this.locate(access, { ...state, supersededMs: 0 });
    }
  }

  /**
   * Asks, claims, and then reads the bucket again, because another sender may have confirmed a step meanwhile. Undefined
   * if the bucket has changed so that the attempt must be repeated.
   */
  async #claim(
    access: BucketAccess,
    { state, found, needsAnswer, isRunning, isClone }: Claiming,
  ): Promise<(Sight & { readonly claim: AddressClaim }) | undefined> {
    const above = Math.max(claimOf(found.survey.main?.newest), claimOf({ number: state.lastNumber ?? 0 }));
    const owner = (isClone === true ? undefined : this.#ownerOf(state)) ?? newOwner();
    const command = ["holdfast", "backup", pathOperand(access.location ?? this.#url), access.bucket.address];
    // A start in an outage has skipped this check, so each claim makes it.
    const isNewcomer =
      this.#bearing.keepsToBinding === true && !(await this.#hasClaimed(access, { state, found }));
    const ifMoved = isNewcomer ? command : undefined;
    const claim = await claimAbove(access, found.claims, {
      owner,
      above,
      wish: "status",
      needsAnswer,
      ifMoved,
    });
    if (claim === undefined) return undefined;
    this.held = claim.name;
    let isKept = false;
    try {
      const after = isRunning
        ? { state, found: await this.locate(access, state) }
        : await this.#catchUp(access, state);
      const [{ standing, claims }, { main }] = [after.found, after.found.survey];
      const isOwner =
        standing === "owner" || (isClone === true && standing === "lost" && claims[0]?.name === claim.name);
      if (!isOwner || (main !== undefined && (await hasLaterBase(access, main)))) return undefined;
      // A branch (the moments of a superseded database) is recorded by a small note file, which `holdfast restore` does
      // not write. The notes are written now, because only the branches of the last change of owner can be found without
      // them.
      if (main !== undefined && (state.claim === undefined || isClone === true))
        for (const id of await lastBranches(access, main)) await noteBranch(access, id);
      isKept = true;
      return { ...after, claim };
    } finally {
      if (!isKept && !isRunning) await giveUp(access, claim);
    }
  }

  /**
   * Finds the position. If only steps without a change follow the database's last moment, the newest becomes its own.
   *
   * @throws {@link BehindError}
   */
  async #catchUp(access: BucketAccess, state: SenderState): Promise<Sight> {
    const found = await this.locate(access, state);
    const { main } = found.survey;
    if (found.standing !== "behind") return { state, found };
    const isSame = main?.newest !== undefined && (await isUnchangedSince(access, main, state));
    if (!isSame) throw new BehindError(access, found.other, this.#url);
    const { name, number } = main.newest;
    return await this.#catchUp(access, { ...state, moment: name, lastNumber: number });
  }

  /** True if this very file has written the highest claim, or the last one that it knows. */
  async #hasClaimed(access: BucketAccess, sight: Sight): Promise<boolean> {
    for (const [rank, claim] of sight.found.claims.entries())
      if (
        (rank === 0 || claim.name === sight.state.claim) &&
        (await this.#isOfThisFile(access, claim, sight))
      )
        return true;
    return false;
  }

  /** True if this very file has written the claim, so that nobody else can be running under it. */
  async #isOfThisFile(access: BucketAccess, claim: AddressClaim, { state, found }: Sight): Promise<boolean> {
    const isOfFile =
      claim.owner === this.#ownerOf(state) && (state.inode ?? found.file.inode) === found.file.inode;
    return claim.name === this.held || (isOfFile && (await this.#isFromHere(access, claim)));
  }

  /** True if the claim was written at this place, or at another host of the same disk. The volume of a clone does not know both. */
  async #isFromHere(access: BucketAccess, claim: AddressClaim): Promise<boolean> {
    if (claim.name === this.held) return true;
    const { host = "", location } = await readClaim(access, claim);
    const [there, here] = [backupPlaceOf(location, host), backupPlaceOf(access.location)];
    const places = there === here ? [here] : ((await this.#bearing.places?.(access.signal)) ?? []);
    return places.includes(there) && places.includes(here);
  }

  #ownerOf(state: SenderState): string | undefined {
    return parseClaim(state.claim ?? this.held)?.owner;
  }
}
