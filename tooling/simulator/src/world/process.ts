/*
 * One incarnation of a simulated process.
 *
 * Everything that reaches code of a process comes through events that name it. A killed process gets no more of them,
 * so its timers, streams and promises die with it: what it awaited never settles. A paused process gets them when it
 * resumes, messages before timers, as a stopped Node.js process really does. On a starved machine they wait for its processor.
 */
import type { RandomStream } from "./random-stream.ts";

/** Where an incarnation is in its life. */
export type ProcessState = "running" | "paused" | "dead";

/** How a process dies. */
export interface KillOptions {
  /** True: its host went with it, so peers of its streams are told nothing. Default: their streams are reset. */
  readonly isSilent?: boolean;
  /** True: a fence agent switched it off; whoever looks after it starts it again. */
  readonly isFenced?: boolean;
}

/** Told when a process is paused or dies. */
export type StateListener = (state: "paused" | "dead", options: KillOptions) => void;

/** What an event is for the process it happens to; decides the order in which a resumed process catches up. */
export type EventKind = "message" | "completion" | "timer" | "world";

/** Something that will happen once. */
export interface SimulatedEvent {
  /** When, in milliseconds of virtual time. */
  timeMs: number;
  /** Order among events of one time, 0 … 2^32−1. */
  tie: number;
  /** Order of arming. */
  number: number;
  /** True while it is in the heap; kept by the queue. */
  isQueued: boolean;
  readonly kind: EventKind;
  /** Whom it happens to; undefined for the world itself. */
  readonly process: SimulatedProcess | undefined;
  /** What happens; undefined once cancelled. */
  action: (() => void) | undefined;
}

/** What {@link ProcessWorld.schedule} needs to know of an event. */
export type EventPlan = Readonly<Omit<SimulatedEvent, "number" | "isQueued">>;

/** What a process, its ports and its processor use of their world. */
export interface ProcessWorld {
  readonly nowMs: number;
  readonly driftPpmMax: number;
  readonly processes: readonly SimulatedProcess[];
  random(name: string): RandomStream;
  tie(): number;
  processorOf(machine: string): Processor;
  plan(plan: EventPlan): SimulatedEvent;
  schedule(plan: EventPlan): SimulatedEvent;
  after(delayMs: number, action: () => void): SimulatedEvent;
  rearm(event: SimulatedEvent): void;
  cancel(event: SimulatedEvent): void;
  perform(event: SimulatedEvent): void;
  runIn(process: SimulatedProcess, action: () => void): void;
  note(who: string, what: string | (() => string)): void;
}

/** Where the events of a process wait while its machine is starved. */
export interface Processor {
  hasWork(process: SimulatedProcess): boolean;
  isShortFor(process: SimulatedProcess): boolean;
  enqueue(process: SimulatedProcess, event: SimulatedEvent): void;
  withdraw(process: SimulatedProcess): readonly SimulatedEvent[];
}

const LAST_TIE = 0xffff_ffff;

/** One incarnation of a process. */
export class SimulatedProcess {
  readonly world: ProcessWorld;
  /** Unique in its world, e.g. `member-2#3`. */
  readonly name: string;
  /** Where it runs; the network knows hosts. A restarted process has the same host. */
  readonly host: string;
  /** The kernel that runs it. Several hosts of the network may be one machine. */
  readonly machine: string;
  readonly processor: Processor;
  /** Number of this incarnation in its world, from 1. */
  readonly number: number;
  /** Chance for this incarnation alone. */
  readonly random: RandomStream;
  /** Order of its timers among events of other processes at one time. */
  readonly tie: number;
  /** Who it says it is on the volume; set by whoever knows, read by device judges. */
  rid: bigint | undefined;
  /** The processor time that its steps have cost, milliseconds. */
  ranMs = 0;
  /** So far its wall clock was made to jump, milliseconds. */
  wallJumpMs = 0;
  /** So long its monotonic clock was stopped together with it, milliseconds: nothing in it can tell. */
  hiddenMs = 0;
  /** When the last such stop ended, virtual milliseconds; long ago if there was none. */
  lastHiddenMs: number = Number.NEGATIVE_INFINITY;
  /** True: what is posted at the end of a pause runs before all that has arrived, as the rest of an interrupted turn does. */
  finishesTurn = false;
  #isResuming = false;
  #hiddenSinceMs: number | undefined;
  #state: ProcessState = "running";
  #parked: SimulatedEvent[] = [];
  readonly #listeners: StateListener[] = [];
  readonly #resumeListeners: (() => void)[] = [];

  /** Made by `SimulatedWorld.startProcess`. */
  constructor(
    world: ProcessWorld,
    options: { readonly host: string; readonly machine: string; readonly number: number },
  ) {
    this.world = world;
    this.host = options.host;
    this.machine = options.machine;
    this.processor = world.processorOf(options.machine);
    this.number = options.number;
    this.name = `${options.host}#${options.number}`;
    this.random = world.random(`process/${this.name}`);
    this.tie = this.random.u32();
  }

  get state(): ProcessState {
    return this.#state;
  }

  get isDead(): boolean {
    return this.#state === "dead";
  }

  /** True while it has work that waits for the processor, or uses it. */
  get isRunnable(): boolean {
    return this.processor.hasWork(this);
  }

  /** Runs `action` in this process, as an event of its own, as soon as the process runs. */
  post(kind: EventKind, action: () => void): void {
    if (this.isDead) return;
    const tie = this.#isResuming ? 0 : this.random.u32();
    this.world.schedule({ timeMs: this.world.nowMs, tie, kind, process: this, action });
  }

  /** Runs `action` as soon as the process has the processor, which a paused one gets when it resumes; never if it is dead. */
  deliver(kind: EventKind, action: () => void): void {
    if (this.isDead) return;
    if (this.#state === "running" && !this.processor.isShortFor(this)) return this.world.runIn(this, action);
    const event = this.world.plan({ timeMs: this.world.nowMs, tie: 0, kind, process: this, action });
    if (this.#state === "paused") this.#parked.push(event);
    else this.processor.enqueue(this, event);
  }

  /**
   * Stops it as SIGSTOP does: nothing runs, everything that arrives waits.
   *
   * @param isHidden - True: its monotonic clock stops as well, as when a hypervisor stops the whole machine.
   */
  pause(isHidden: boolean = false): void {
    if (this.#state !== "running") return;
    this.#state = "paused";
    this.#parked.push(...this.processor.withdraw(this));
    if (isHidden) this.#hiddenSinceMs = this.world.nowMs;
    this.#tell("paused", {});
  }

  /** Lets it go on: what arrived meanwhile comes first, timers that fell due come last. */
  resume(): void {
    if (this.#state !== "paused") return;
    this.#state = "running";
    if (this.#hiddenSinceMs !== undefined) {
      this.hiddenMs += this.world.nowMs - this.#hiddenSinceMs;
      this.#hiddenSinceMs = undefined;
      this.lastHiddenMs = this.world.nowMs;
    }
    const parked = this.#parked;
    this.#parked = [];
    for (const event of parked) {
      event.timeMs = this.world.nowMs;
      event.tie = event.kind === "timer" ? LAST_TIE : Number(this.finishesTurn);
      this.world.rearm(event);
    }
    this.#isResuming = this.finishesTurn;
    for (const listener of this.#resumeListeners) listener();
    this.#isResuming = false;
  }

  /** Ends it as SIGKILL does. Idempotent. */
  kill(options: KillOptions = {}): void {
    if (this.isDead) return;
    this.#state = "dead";
    this.processor.withdraw(this);
    this.#parked = [];
    this.#tell("dead", options);
  }

  /** Calls `listener` when the process is paused or dies. */
  onState(listener: StateListener): void {
    this.#listeners.push(listener);
  }

  /** Calls `listener` when the process goes on after a pause. */
  onResumed(listener: () => void): void {
    this.#resumeListeners.push(listener);
  }

  /** Keeps an event until the process resumes. For the world only. */
  park(event: SimulatedEvent): void {
    this.#parked.push(event);
  }

  #tell(state: "paused" | "dead", options: KillOptions): void {
    for (const listener of this.#listeners) listener(state, options);
  }
}
