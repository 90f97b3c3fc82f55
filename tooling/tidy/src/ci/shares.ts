/* Divides work into shares, and lets a commit choose among them. */
import { hash } from "node:crypto";

/** A test file, and how long it takes. */
export interface TimedFile {
  /** From the root, with slashes. */
  readonly path: string;
  readonly seconds: number;
}

/** The time of all these files. */
export function secondsOf(files: readonly TimedFile[]): number {
  return files.reduce((sum, { seconds }) => sum + seconds, 0);
}

/** Puts each file into one of `count` shares of about the same time. The slowest go first, each to the quickest share. */
export function divide(files: readonly TimedFile[], count: number): readonly (readonly TimedFile[])[] {
  const shares = Array.from({ length: count }, (): TimedFile[] => []);
  for (const file of files.toSorted((a, b) => b.seconds - a.seconds))
    shares
      .reduce((quickest, share) => (secondsOf(share) < secondsOf(quickest) ? share : quickest))
      .push(file);
  return shares;
}

/** A whole number that follows from the commit. Each kind of check has its own, so that no two shares always come together. */
export function draw(commit: string, kind: string): number {
  return Number.parseInt(hash("sha256", `${kind} ${commit}`).slice(0, 8), 16);
}

/** The one of `choices` whose turn it is. @throws {RangeError} if there is none. */
export function pick<T>(choices: readonly T[], commit: string, kind: string): T {
  const choice = choices[draw(commit, kind) % choices.length];
  if (choice === undefined) throw new RangeError(`there are no ${kind} to choose from`);
  return choice;
}
