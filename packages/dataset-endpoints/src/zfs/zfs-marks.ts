/*
 * What the endpoint knows of marks at its datasets: snapshots that somebody holds, and bookmarks that remember what a receiver has.
 *
 * It spares commands: a dataset where nothing changed since it was listed needs none. What others do meanwhile can make this
 * knowledge old, in ways that cost a command or leave a mark until the next listing, and never more.
 */
import type { DatasetVersion } from "@holdfast/environment";

/** Marks at one dataset. */
export class ZfsDatasetMarks {
  /** Names of its bookmarks that Holdfast made, for any job. */
  readonly cursors: Set<string>;
  readonly #held: readonly string[];
  readonly #byTag: Map<string, Set<string>> = new Map();

  constructor(versions: readonly DatasetVersion[], before: ZfsDatasetMarks | undefined) {
    this.cursors = new Set(
      versions
        .filter(({ kind, name }) => kind === "bookmark" && name.startsWith("holdfast:"))
        .map(({ name }) => name),
    );
    this.#held = versions.filter(({ isHeld }) => isHeld).map(({ name }) => name);
    // A hold may be younger than the listing.
    if (before !== undefined)
      for (const [tag, names] of before.#byTag) this.#byTag.set(tag, new Set([...names, ...this.#held]));
  }

  /** Names of snapshots that may have a hold with this tag; the caller keeps them up to date. */
  heldWith(tag: string): Set<string> {
    return this.#byTag.getOrInsertComputed(tag, () => new Set(this.#held));
  }
}
