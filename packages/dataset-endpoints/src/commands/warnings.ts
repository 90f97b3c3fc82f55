/*
 * What commands said although they succeeded, until somebody asks. The exit code alone does not tell: `zfs receive` ends with 0 when it was
 * not permitted to make its dataset read-only.
 */
import { checkLive } from "@holdfast/environment/stable";

/** Warnings that are kept; further ones are counted. One mistake in the rights makes a warning for each dataset. */
const WARNINGS_MAX = 100;

/** Longest warning, in characters. */
const LENGTH_MAX = 2000;

/** The warnings of one endpoint. */
export class Warnings {
  readonly #kept: Set<string> = new Set();
  #furtherCount = 0;

  add(warning: string): void {
    const text = warning.length > LENGTH_MAX ? `${warning.slice(0, LENGTH_MAX)}…` : warning;
    if (this.#kept.size < WARNINGS_MAX) this.#kept.add(text);
    else if (!this.#kept.has(text)) this.#furtherCount += 1;
  }

  /** All since the last call, each once. */
  take(signal: AbortSignal | undefined): readonly string[] {
    checkLive(signal, "the question for warnings");
    const further = this.#furtherCount === 0 ? [] : [`commands gave ${this.#furtherCount} more warnings`];
    const taken = [...this.#kept, ...further];
    this.#kept.clear();
    this.#furtherCount = 0;
    return taken;
  }
}
