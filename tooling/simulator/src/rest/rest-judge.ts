/*
 * Sees whether members rest, and that no call waits for a paused process for long. The end of the faults would hide such a wait.
 */
import type { FieldOptions } from "../nemesis/field.ts";
import type { Host } from "../scenario/fleet.ts";
import type { Violation } from "../scenario/violation.ts";
import type { SimulatedProcess } from "../world/process.ts";

/** Members that do not rest send ten heartbeats and write ten hints in this time. */
const LOOK_MS = 1000;

/** Enough for two elections and two evictions in a row. */
const CALL_MS_MAX = 9000;

interface RestJudgeOptions extends FieldOptions {
  readonly onViolation: (violation: Violation) => void;
}

/** The judge of one run. */
export class RestJudge {
  readonly #options: RestJudgeOptions;
  readonly #runningSinceMs: WeakMap<SimulatedProcess, number> = new WeakMap();
  #sentCount = 0;
  #isAtRest = false;
  #server: string | undefined;
  #isStopped = false;

  constructor(options: RestJudgeOptions) {
    this.#options = options;
  }

  async start(): Promise<void> {
    const { world, network, disk, fleet, counters } = this.#options;
    const { tap } = network;
    network.tap = (stream, bytes) => {
      this.#sentCount += 1;
      tap?.(stream, bytes);
    };
    while (!this.#isStopped) {
      for (const host of fleet.up()) await this.#lookAt(host);
      const before = this.#sentCount + disk.landedCount;
      await world.sleep(LOOK_MS);
      const runningCount = fleet.up().filter(({ process }) => process?.state === "running").length;
      this.#isAtRest = runningCount > 1 && this.#sentCount + disk.landedCount === before;
      if (this.#isAtRest) counters.add("second-at-rest");
    }
    this.#isAtRest = false;
  }

  stop(): void {
    this.#isStopped = true;
  }

  async #lookAt(host: Host): Promise<void> {
    const { world, fleet, onViolation } = this.#options;
    const { process, member } = host;
    if (process?.state !== "running") return;
    if (!this.#runningSinceMs.has(process)) this.#watch(process);
    const ranMs = world.nowMs - (this.#runningSinceMs.get(process) ?? 0);
    if (Math.min(ranMs, fleet.longestCallMs(host)) > CALL_MS_MAX)
      onViolation({
        type: "no-progress",
        message: `a call at ${process.name} has waited for more than ${CALL_MS_MAX} ms`,
      });
    if ((await member?.status())?.isServing === true) this.#server = process.name;
  }

  #watch(process: SimulatedProcess): void {
    const { world, counters } = this.#options;
    this.#runningSinceMs.set(process, world.nowMs);
    process.onResumed(() => this.#runningSinceMs.set(process, world.nowMs));
    process.onState((state) => {
      if (this.#isAtRest)
        counters.add(`${process.name === this.#server ? "server" : "member"}-${state}-at-rest`);
    });
  }
}
