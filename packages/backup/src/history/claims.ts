/*
 * The claims to an address (docs/internals/protocols/continuous-backup.md#claims). The highest claim owns the address.
 *
 * Both the old and the new owner write first and read afterwards. The new owner writes its claim and then lists the
 * pieces. The old owner writes a step and then checks for a higher claim. So either the new owner sees the step, or the
 * old owner learns that the step may be missed. No write is conditional.
 */
import { randomInt } from "node:crypto";
import { hostname } from "node:os";
import { signalWithin, sleep, suggestedCommand } from "@holdfast/environment/internal";
import { BackupError } from "@holdfast/member";
import { nodeClock } from "@holdfast/platform-node";
import { type AddressClaim, CLAIM_MAX, CLAIMS, endKey, newClaim, parseClaim } from "../format/claim-names.ts";
import { type BucketAccess, putText } from "../format/piece-file.ts";
import { describe, readClaim } from "./origins.ts";
import { ask, TIMES, type Wish, WITHDRAWAL_MS } from "./questions.ts";
import { release, releaseKey, Talk, TALKS } from "./talk.ts";

/** The number of newest claims to a backup's address that a listing reads, and that pruning keeps. */
const RECENT_COUNT = 64;

/** Databases that claim at the same time try again after a random pause, which grows by this much with each attempt. */
const PAUSE_MS = 100;
const ATTEMPTS_MAX = 10;

const NOTE =
  "The name of this file tells Holdfast which database owns the backup. Do not delete or move it.\n";

/** The newest claims, highest first. With `down`, the list also includes all older claims down to that number. */
export async function listClaims(
  { bucket, signal }: BucketAccess,
  down: number = Infinity,
): Promise<readonly AddressClaim[]> {
  const claims: AddressClaim[] = [];
  for await (const { key } of bucket.list(CLAIMS, { signal })) {
    const claim = parseClaim(key.slice(CLAIMS.length));
    if (claim === undefined) continue;
    if (claims.length >= RECENT_COUNT && claim.number < down) break;
    claims.push(claim);
  }
  return claims;
}

/** Whom a claimant asks, and for what. Without a wish it asks nobody, because a person has chosen it. */
export interface Asking {
  readonly wish: Wish | undefined;
  /** False for a claim that is known to have no other database behind it. */
  readonly needsAnswer?: (claim: AddressClaim) => boolean;
}

/** The database that claims. Its claim must exceed `above`, even if the bucket has lost its claims. */
export interface Claimant extends Asking {
  readonly owner: string;
  readonly above: number;
  /** Present for a newcomer, which is refused if the address is bound to another location: the command for a database that has moved. */
  readonly ifMoved?: readonly string[] | undefined;
}

/** The address belongs to another database. */
export class AddressTakenError extends BackupError {
  static override readonly name: string = "AddressTakenError";

  constructor(message: string) {
    super("ERR_HOLDFAST_BACKUP_CONFLICT", message);
  }
}

const FOR_A_COPY = "For a copy, as on a laptop, pass backup: { address, restoreOnly: true }";

/** Repeats an attempt to claim until it has a result. */
export async function untilClaimed<R>(
  access: BucketAccess,
  attempt: () => Promise<R | undefined>,
): Promise<R> {
  for (let count = 1; count <= ATTEMPTS_MAX; count += 1) {
    const result = await attempt();
    if (result !== undefined) return result;
    await sleep(nodeClock, randomInt(count * PAUSE_MS), access.signal);
  }
  throw new BackupError(
    "ERR_HOLDFAST_BACKUP_UNAVAILABLE",
    `several databases keep claiming ${access.bucket.address}: start only one with this address`,
  );
}

/** Claims the address, once its owner has released it or has been silent. @throws {@link AddressTakenError} */
export function takeClaim(access: BucketAccess, claimant: Claimant): Promise<AddressClaim> {
  return untilClaimed(access, async () => await claimAbove(access, await listClaims(access), claimant));
}

/** One attempt of {@link takeClaim}. Undefined if a claim has appeared that is not among the `known` ones. */
export async function claimAbove(
  access: BucketAccess,
  known: readonly AddressClaim[],
  claimant: Claimant,
): Promise<AddressClaim | undefined> {
  const silent = await awaitVacancy(access, known, claimant);
  if (silent === "changed") return undefined;
  if (claimant.ifMoved !== undefined) await checkBinding(access, known[0], claimant.ifMoved);
  const claim = await tryClaim(access, known, claimant);
  if (claim === undefined) return undefined;
  for (const former of silent) {
    const wasAsked = claimant.wish !== undefined && claimant.needsAnswer?.(former) !== false;
    if (wasAsked) await warnOfSilence(access, former);
    // A database that was only paused, or was not asked, learns by the bell that it has lost the address.
    if (wasAsked || former.owner !== claim.owner) await new Talk(access, former.owner).ring();
  }
  return claim;
}

export async function warnOfSilence(access: BucketAccess, claim: AddressClaim): Promise<void> {
  access.log?.warn(
    { event: "backup.owner-silent", owner: describe(await readClaim(access, claim)) },
    "the former owner of the backup did not answer, so its last writes may be missing here",
  );
}

/** Keeps a laptop from a production that is closed, and one tenant from the data of another. */
async function checkBinding(
  access: BucketAccess,
  highest: AddressClaim | undefined,
  ifMoved: readonly string[],
): Promise<void> {
  const origin = await readClaim(access, highest);
  const isHere = origin.location === access.location || (origin.disk ?? NaN) === access.disk;
  if (origin.isBound === true && !isHere)
    throw new AddressTakenError(
      `${access.bucket.address} belongs to another database ${describe(origin)}, and this one is at ${access.location}. ${FOR_A_COPY}. If that database has moved here, run \`${suggestedCommand(ifMoved)}\` once`,
    );
}

/**
 * Waits until the databases of the highest claims have released them, or have been silent. Resolves with the claims
 * that are not released, or with "changed" if there is a new one to ask about.
 *
 * @throws {@link AddressTakenError}
 */
export async function awaitVacancy(
  access: BucketAccess,
  known: readonly AddressClaim[],
  { wish, needsAnswer = () => true }: Asking,
): Promise<readonly AddressClaim[] | "changed"> {
  // Two claims have one number if a claimant has lost a race, and has died before it could release its own.
  const highest = known.filter(({ number }) => number === known[0]?.number);
  const isHighest = async (): Promise<boolean> => (await listClaims(access))[0]?.number === known[0]?.number;
  const silent: AddressClaim[] = [];
  for (const claim of highest) {
    let answer: Awaited<ReturnType<typeof ask>> = "wait";
    while (answer === "wait") {
      if (wish === undefined || !needsAnswer(claim)) answer = "silent";
      else
        answer = await ask(access, claim, {
          wish,
          isHighest,
          mayHaveEnded: () => mayHaveEnded(access, claim),
        });
      if (answer === "wait" && !(await isHighest())) return "changed";
    }
    if (answer === "busy")
      throw new AddressTakenError(
        `another database ${describe(await readClaim(access, claim))} is running, and owns ${access.bucket.address}. ${FOR_A_COPY}. To replace that database, stop it first, or pass backup: { address, handOver: true } in the start command of the service`,
      );
    if (answer === "silent") silent.push(claim);
  }
  return silent;
}

/** Releases a claim that was not used. If that fails too, the next claimant only has to wait for an answer. */
export async function giveUp(access: BucketAccess, claim: AddressClaim): Promise<void> {
  await Promise.allSettled([release({ ...access, signal: signalWithin(WITHDRAWAL_MS) }, claim)]);
}

/**
 * Claims the backup's address with the number after the `known` claims. Undefined if another claim has appeared
 * meanwhile. Of two simultaneous claimants at least one sees the other, so no number is used twice.
 */
async function tryClaim(
  access: BucketAccess,
  known: readonly AddressClaim[],
  { owner, above }: Claimant,
): Promise<AddressClaim | undefined> {
  const highest = known[0]?.number ?? 0;
  const ended = Math.max(highest, above);
  if (ended >= CLAIM_MAX)
    throw new BackupError(
      "ERR_HOLDFAST_BACKUP_REFUSED",
      `${access.bucket.address} has been claimed ${CLAIM_MAX} times: restore it with "holdfast restore", and go on at a new address`,
    );
  // The end markers are written before the claim. So each claim below a stored one has its marker, even if a claimant
  // died halfway.
  for (const number of new Set([highest, ended])) if (number > 0) await putNote(access, endKey(number));
  const claim = newClaim({ number: ended + 1, timeMs: Math.floor(nodeClock.wallMs()), owner });
  await putNote(access, CLAIMS + claim.name);
  const listed = await listClaims(access);
  if (listed.some(({ number, name }) => number > highest && name !== claim.name)) {
    await giveUp(access, claim);
    return undefined;
  }
  if (listed.some(({ name }) => name === claim.name)) return claim;
  throw new BackupError(
    "ERR_HOLDFAST_BACKUP_REFUSED",
    `${access.bucket.address} does not list a file that it has just stored, so a restore could lack confirmed writes: use a bucket with strong consistency`,
  );
}

/** False if no higher claim exists. With S3 it needs one GET, which costs a twelfth of a listing. */
export async function mayHaveEnded(access: BucketAccess, { number }: AddressClaim): Promise<boolean> {
  const { bucket, signal } = access;
  if (bucket.remembersMissing) return ((await listClaims(access))[0]?.number ?? Infinity) > number;
  return (await bucket.read(endKey(number), { start: 0, length: 1 }, signal)) !== undefined;
}

/**
 * The keys of the claims below a number that may be deleted, with the questions to their databases; the most recent claims are kept. End markers are never
 * deleted, because a suspended machine may resume after any time, and must then find its marker.
 */
export async function oldClaimKeys(access: BucketAccess, below: number): Promise<readonly string[]> {
  if (below <= 1) return [];
  const claims = await listClaims(access, 0);
  const old = claims.slice(RECENT_COUNT).filter(({ number }) => number < below);
  const owners = new Set(claims.slice(0, claims.length - old.length).map(({ owner }) => owner));
  const releases = old.filter(({ owner }) => owners.has(owner)).map(releaseKey);
  const keys = [...releases, ...old.map(({ name }) => CLAIMS + name)];
  for (const owner of new Set(old.map((claim) => claim.owner)).difference(owners))
    for await (const { key } of access.bucket.list(`${TALKS}${owner}/`, access)) keys.unshift(key);
  return keys;
}

/** Writes a *note*: a file whose key carries the information. Its text tells who has written it, and how long to wait for an answer. */
export async function putNote(access: BucketAccess, key: string): Promise<void> {
  const { location = "", waitMs = TIMES.waitMs, isBound, disk } = access;
  const isOneLine = !location.includes("\n");
  const binding =
    isBound === true && isOneLine ? `bound: yes\n${disk === undefined ? "" : `disk: ${disk}\n`}` : "";
  const text = `${NOTE}wait: ${Math.ceil(waitMs)} ms\nhost: ${hostname()}\nlocation: ${isOneLine ? location : ""}\n${binding}`;
  await putText(access, key, text);
}
