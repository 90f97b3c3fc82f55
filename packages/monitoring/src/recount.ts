/* Caches a part of an overview whose cost grows with the volume. It is recounted on request, but throttled to a small share of the time. */
import { HoldfastError } from "@holdfast/environment";
import { reused } from "./reused.ts";
import type { Warning } from "./warning.ts";

/** The result of one count. It has no figures if the count has failed. */
export interface Counted<Figures> {
  readonly figures?: Figures;
  readonly warnings: readonly Warning[];
}

/** The pause after a count is `factor` times its duration, within these bounds. */
export interface CountPause {
  readonly factor: number;
  readonly minMs: number;
  readonly maxMs: number;
}

/** The latest count of one subject. */
export class Recount<Figures> {
  latest: Counted<Figures> = { warnings: [] };
  /** Counts again, unless the pause is still running. */
  readonly refresh: () => Promise<void>;

  constructor(subject: string, { factor, minMs, maxMs }: CountPause, count: () => Promise<Counted<Figures>>) {
    let formerMs = 0;
    this.refresh = reused(
      async () => {
        this.latest = await count().catch((error: unknown) => {
          if (!(error instanceof HoldfastError)) throw error;
          // A damaged segment must not hide the members and the locks.
          return { warnings: [`${subject} cannot be counted (${error.code}): see the server's log.`] };
        });
      },
      (tookMs) => {
        // Use the faster of the last two counts: a single slow one indicates a stall of this process, not a large volume.
        const costMs = Math.min(tookMs, formerMs);
        formerMs = tookMs;
        return Math.min(maxMs, Math.max(minMs, factor * costMs));
      },
    );
  }
}
