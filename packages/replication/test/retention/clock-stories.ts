/* A job that prunes by a grid after each snapshot, on a host that pauses or whose clock is wrong. */
import type { DatasetVersion } from "@holdfast/environment";
import { parseKeepRules, planPruning } from "../../src/index.ts";

export const HOUR_MS = 3_600_000;
export const DAY_MS: number = 24 * HOUR_MS;

export class PrunedHistory {
  versions: readonly DatasetVersion[] = [];
  /** What the host's clock shows. */
  clockMs: number = Date.UTC(2026, 0, 1);
  readonly #grid: string;
  #count = 0;

  constructor(grid: string) {
    this.#grid = grid;
  }

  /** Runs so many times, each after so long. Tells the most snapshots that one run destroyed. */
  run(count: number, everyMs: number): number {
    let most = 0;
    for (let done = 0; done < count; done += 1) {
      this.clockMs += everyMs;
      this.#count += 1;
      const name = String(this.#count);
      const made = { guid: name, name, order: BigInt(this.#count), createdMs: this.clockMs };
      const decisions = planPruning({
        versions: [...this.versions, { kind: "snapshot", ...made }],
        rules: parseKeepRules([`grid:${this.#grid}`]),
        isOwn: () => true,
        protectedGuids: [],
      });
      this.versions = decisions.filter(({ isKept }) => isKept).map(({ snapshot }) => snapshot);
      most = Math.max(most, decisions.length - this.versions.length);
    }
    return most;
  }
}

/** The most nights that one run destroys, when the clock of a nightly job is set by each of these numbers of days, two nights apart. */
export function mostNightsLost(leapsDays: readonly number[]): number {
  const history = new PrunedHistory("2x30m(keep=all) | 12x2h | 30x1d");
  history.run(40, DAY_MS);
  const losses = leapsDays.map((days) => {
    history.clockMs += days * DAY_MS;
    return history.run(2, DAY_MS);
  });
  return Math.max(...losses, history.run(5, DAY_MS));
}
