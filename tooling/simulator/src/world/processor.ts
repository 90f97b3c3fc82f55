/*
 * The processor of one machine. Steps cost nothing until it is starved. Then each step has a cost, and the machine has a share of the time.
 *
 * A step happens when its cost is paid, and the steps of one process keep their order. Processes take turns of one slice, so a long step
 * delays its own process most. The machine gets the processor in pieces, between which its rivals run. Work that does not fit
 * into one piece waits for the next. So work causes lateness, and timers are as late as messages.
 */
import type { Processor, ProcessWorld, SimulatedEvent, SimulatedProcess } from "./process.ts";
import type { RandomStream } from "./random-stream.ts";

/** How short processor time is. */
export interface Starvation {
  /** The machine's share of one processor, above 0 and at most 1. */
  readonly share: number;
  /** The mean cost of an ordinary step, in milliseconds of processor time. */
  readonly stepMs: number;
  /** The greatest cost of the few steps that compile code or collect garbage. */
  readonly longStepMs: number;
  /** The most processor time that the machine gets in one piece. Pieces are up to `pieceMs / share` apart. */
  readonly pieceMs: number;
}

interface Step {
  readonly event: SimulatedEvent;
  unpaidMs: number;
}

const SLICE_MS = 3;

const LONG_STEP_PROBABILITY = 0.002;

/** Covers the rounding of the time at the end of a piece. */
const PIECE_END_MS = 1e-6;

/** The scheduler of one machine. */
export class SimulatedProcessor implements Processor {
  readonly #world: ProcessWorld;
  readonly #random: RandomStream;
  /** The processes that have steps to do, in the order of their turns. */
  readonly #waiting: Map<SimulatedProcess, Step[]> = new Map();
  #starvation: Starvation | undefined;
  /** The present piece, or the next one. */
  #piece = { fromMs: 0, untilMs: 0 };
  #sliceMs = SLICE_MS;
  #isBusy = false;

  constructor(world: ProcessWorld, machine: string) {
    this.#world = world;
    this.#random = world.random(`processor/${machine}`);
  }

  /** Makes processor time short from now on; `undefined` ends that. */
  starve(starvation: Starvation | undefined): void {
    this.#starvation = starvation;
    this.#piece = { fromMs: this.#world.nowMs, untilMs: this.#world.nowMs };
  }

  /** True while a step of the process waits for the processor, or uses it. */
  hasWork(process: SimulatedProcess): boolean {
    return this.#waiting.size > 0 && this.#waiting.has(process);
  }

  /** True if the next step of the process cannot happen at once. */
  isShortFor(process: SimulatedProcess): boolean {
    return this.#starvation !== undefined || this.hasWork(process);
  }

  /** Lets an event of a process happen when it has had the processor. */
  enqueue(process: SimulatedProcess, event: SimulatedEvent): void {
    const step = { event, unpaidMs: this.#costMs() };
    const steps = this.#waiting.get(process);
    if (steps === undefined) this.#waiting.set(process, [step]);
    else steps.push(step);
    if (!this.#isBusy) this.#runNext();
  }

  /** Returns the events of a process that is paused or dead. */
  withdraw(process: SimulatedProcess): readonly SimulatedEvent[] {
    const steps = this.#waiting.get(process) ?? [];
    this.#waiting.delete(process);
    return steps.map(({ event }) => event);
  }

  #costMs(): number {
    if (this.#starvation === undefined) return 0;
    const isLong = this.#random.chance(LONG_STEP_PROBABILITY);
    return this.#random.range(0, isLong ? this.#starvation.longStepMs : 2 * this.#starvation.stepMs);
  }

  #runNext(): void {
    const [process, [step] = []] = this.#waiting.entries().next().value ?? [];
    this.#isBusy = step !== undefined;
    if (process === undefined || step === undefined) return;
    if (this.#starvation === undefined) step.unpaidMs = 0;
    const waitMs = this.#starvation === undefined ? 0 : this.#rivalsMs(this.#starvation);
    const leftMs = Math.max(0, this.#piece.untilMs - this.#world.nowMs - waitMs);
    const paidMs = Math.min(step.unpaidMs, this.#sliceMs, leftMs);
    step.unpaidMs -= paidMs;
    this.#sliceMs -= paidMs;
    this.#world.after(waitMs + paidMs, () => {
      process.ranMs += paidMs;
      this.#endRun(process, step);
    });
  }

  /** Lets the rivals run until the machine has the processor, and returns how long that takes. */
  #rivalsMs({ share, pieceMs }: Starvation): number {
    const { nowMs } = this.#world;
    while (this.#piece.untilMs <= nowMs + PIECE_END_MS) {
      const lengthMs = this.#random.range(0.2, 1) * pieceMs;
      const untilMs = this.#piece.untilMs + lengthMs / share;
      this.#piece = { fromMs: untilMs - lengthMs, untilMs };
    }
    return Math.max(0, this.#piece.fromMs - nowMs);
  }

  #endRun(process: SimulatedProcess, step: Step): void {
    const steps = this.#waiting.get(process) ?? [];
    // The process may have been paused or killed meanwhile.
    const isDone = step.unpaidMs === 0 && steps[0] === step;
    if (isDone) steps.shift();
    if (steps.length === 0 || this.#sliceMs <= 0) {
      this.#sliceMs = SLICE_MS;
      this.#waiting.delete(process);
      if (steps.length > 0) this.#waiting.set(process, steps);
    }
    this.#runNext();
    if (isDone) this.#world.perform(step.event);
  }
}
