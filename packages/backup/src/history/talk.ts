/*
 * The folder in which databases talk to the owner of an address. All is said by the names of its files.
 *
 * A bucket is asked for single names, because a listing grows with old files, and some servers count deleted ones against its pages.
 * So no bell is deleted there, and the last one is found by a search. A folder may remember that a name was missing, so it is listed
 * instead, and kept small.
 */
import { BackupError } from "@holdfast/member";
import type { AddressClaim } from "../format/claim-names.ts";
import { type BucketAccess, putText } from "../format/piece-file.ts";

export const TALKS = "talks/";

const TEXT = "Databases ask the owner of this backup by the names of these files.\n";

/** One look at an owner's folder. It lists that at most once. */
export class Talk {
  readonly #access: BucketAccess;
  readonly #folder: string;
  #names: ReadonlySet<string> | undefined;

  constructor(access: BucketAccess, owner: string) {
    this.#access = access;
    this.#folder = `${TALKS}${owner}/`;
  }

  async names(): Promise<ReadonlySet<string>> {
    const [{ bucket, signal }, folder] = [this.#access, this.#folder];
    return (this.#names ??= new Set(
      await Array.fromAsync(bucket.list(folder, { signal }), ({ key }) => key.slice(folder.length)),
    ));
  }

  async has(name: string): Promise<boolean> {
    const { bucket, signal } = this.#access;
    if (bucket.remembersMissing) return (await this.names()).has(name);
    return (await bucket.read(this.#folder + name, { start: 0, length: 1 }, signal)) !== undefined;
  }

  say(name: string): Promise<void> {
    return putText(this.#access, this.#folder + name, TEXT);
  }

  /** The number of the last bell; 0 if nobody has rung. @param known - An earlier result. */
  async lastBell(known?: number): Promise<number> {
    // Release 0.7 deletes old bells, so a listing must show where they begin.
    const mustList =
      this.#access.bucket.remembersMissing || (known === undefined && !(await this.has("bell-1")));
    if (mustList)
      return (await this.names())
        .values()
        .reduce((last, name) => Math.max(last, numberIn(name, BELL) || 0), 0);
    let [last, stride] = [known ?? 1, 1];
    for (; await this.has(`bell-${last + stride}`); stride *= 2) last += stride;
    for (stride /= 2; stride >= 1; stride /= 2) if (await this.has(`bell-${last + stride}`)) last += stride;
    return last;
  }

  /** Makes the owner look at the claims. */
  async ring(): Promise<void> {
    await this.say(`bell-${(await this.lastBell()) + 1}`);
  }

  /** Deletes the files of earlier bells and claims from a folder that is listed. */
  async prune(before: { readonly bell: number; readonly claim: number }): Promise<void> {
    if (!this.#access.bucket.remembersMissing) return;
    const isOld = (name: string): boolean =>
      numberIn(name, NUMBERED) < before.bell || numberIn(name, RELEASE) < before.claim;
    await this.erase([...(await this.names())].filter(isOld));
  }

  /** A bucket may forbid deletions, and then the files stay: an answered question and an old bell mean nothing. */
  async erase(names: readonly string[]): Promise<void> {
    const { bucket, signal } = this.#access;
    try {
      for (const name of names) await bucket.delete(this.#folder + name, signal);
    } catch (error) {
      if (!(error instanceof BackupError) && !signal.aborted) throw error;
    }
  }
}

const BELL = /^bell-(\d+)$/;
const NUMBERED = /^(?:bell-|\w+-[qs])(\d+)$/;
const RELEASE = /^released-(\d+)-/;

/** NaN for a name of another kind. */
function numberIn(name: string, kind: RegExp): number {
  return Number(kind.exec(name)?.[1]);
}

export function releaseOf({ number, name }: AddressClaim): string {
  return `released-${number}-${name.slice(-8)}`;
}

export function releaseKey(claim: AddressClaim): string {
  return `${TALKS}${claim.owner}/${releaseOf(claim)}`;
}

export function hasReleased(access: BucketAccess, claim: AddressClaim): Promise<boolean> {
  return new Talk(access, claim.owner).has(releaseOf(claim));
}

/** Tells later claimants that they need not ask. */
export function release(access: BucketAccess, claim: AddressClaim): Promise<void> {
  return putText(access, releaseKey(claim), TEXT);
}
