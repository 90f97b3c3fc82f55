/*
 * Judges a run whose only fault is slowness: nobody who is merely late is treated as dead, and nobody waits for a disk that hangs elsewhere.
 *
 *   FAULT            MUST NOT HAPPEN
 *   starvation       an election, an eviction, a lost named lock, a call that does not end
 *   disk-standstill  a lost named lock
 *   hung-path        on the other hosts: a lost membership, a call that does not end
 *
 * On one host the kernel tells who is starved, so the rules hold at once. Several hosts first need time to adapt their waits.
 * Leases need that time everywhere, since only a commit lengthens them.
 */
import type { FieldOptions } from "../nemesis/field.ts";
import type { Fault } from "../plan/draw-faults.ts";
import type { RunPlan } from "../plan/run-plan.ts";
import type { Host } from "../scenario/fleet.ts";
import type { Violation } from "../scenario/violation.ts";
import type { LogLine } from "../world/ports.ts";

/** What the judge works with. */
export interface PatienceJudgeOptions extends Pick<FieldOptions, "world" | "disk" | "fleet" | "counters"> {
  readonly onViolation: (violation: Violation) => void;
}

const ADAPTING_MS = 10_000;

/** A call needs about a hundred steps in several processes, each behind the steps of others. */
const STARVED_CALL_MAX_MS = 18_000;

/** The others notice the hang, evict the member or elect a server, and replay a journal. */
const HUNG_CALL_MAX_MS = 12_000;

const LOOK_MS = 250;

/** The judge of one run. */
export class PatienceJudge {
  readonly #options: PatienceJudgeOptions;
  #isOver = false;

  constructor(options: PatienceJudgeOptions) {
    this.#options = options;
  }

  /** Call it when the chaos begins. Beside other faults anything may have a cause, so it then judges nothing. */
  start({ faults, config }: RunPlan): void {
    const [fault] = faults;
    if (fault === undefined || faults.length > 1 || !config.isCalm) return;
    this.#options.world.after(fault.atMs, () => this.#watch(fault, config.isOneHost));
  }

  /** Call it when the chaos ends. */
  stop(): void {
    this.#isOver = true;
  }

  #watch({ kind }: Fault, isOneHost: boolean): void {
    const { world, disk, fleet } = this.#options;
    if (kind === "disk-standstill") this.#keepLocks("while the disk stood still for all");
    if (kind === "starvation") {
      const circumstance = isOneHost ? "on one starved host" : "on starved hosts that had time to adapt";
      this.#endCalls(STARVED_CALL_MAX_MS, () => fleet.everybody, "on a starved host");
      world.after(isOneHost ? 0 : ADAPTING_MS, () =>
        this.#forbid(["election.won", "member.evicted", "member.lost"], () => fleet.everybody, circumstance),
      );
      world.after(ADAPTING_MS, () => this.#keepLocks("on a starved host, after its lease had time to grow"));
    }
    if (kind === "hung-path") {
      const others = (): readonly Host[] => fleet.everybody.filter(({ name }) => !disk.hasHung(name));
      const circumstance = "while the disk hung for another host";
      this.#endCalls(HUNG_CALL_MAX_MS, others, circumstance);
      this.#forbid(["member.lost"], others, circumstance);
    }
  }

  #forbid(events: readonly string[], hosts: () => readonly Host[], circumstance: string): void {
    this.#options.fleet.listen(({ process: name, facts }: LogLine) => {
      const event = events.find((one) => "event" in facts && facts.event === one);
      if (event !== undefined && hosts().some(({ process }) => process?.name === name))
        this.#found({ type: "false-alarm", message: `${name} logged ${event} ${circumstance}` });
    });
  }

  #keepLocks(circumstance: string): void {
    const lostCount = (): number => this.#options.counters.count("named lock lost");
    const before = lostCount();
    this.#look(() => {
      if (lostCount() > before)
        this.#found({ type: "false-alarm", message: `a living holder lost a named lock ${circumstance}` });
    });
  }

  #endCalls(maxMs: number, hosts: () => readonly Host[], circumstance: string): void {
    this.#look(() => {
      const late = hosts().find((host) => this.#options.fleet.longestCallMs(host) > maxMs);
      if (late !== undefined)
        this.#found({
          type: "no-progress",
          message: `a call at ${late.name} took over ${maxMs} ms ${circumstance}`,
        });
    });
  }

  #look(look: () => void): void {
    if (this.#isOver) return;
    look();
    this.#options.world.after(LOOK_MS, () => this.#look(look));
  }

  #found(violation: Violation): void {
    if (!this.#isOver) this.#options.onViolation(violation);
  }
}
