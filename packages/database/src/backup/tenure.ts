/*
 * The time in which a database owns the address of its backup, as the handles that may write see it.
 *
 * When another database asks for the address, the tenure is *ending*: its signal aborts, and locks, leaders and jobs get a short time to
 * finish. Once the address is released or lost, it has *ended*, and each call is refused. That works as the end of a membership does: the
 * handles must be opened again, and this parent refuses that until the database has the address back.
 */
import { type Cancel, cancellable } from "@holdfast/environment/internal";
import { SupersededError } from "@holdfast/item-store";
import { nodeClock } from "@holdfast/platform-node";
import { type BoundHandle, Lasting, type LastingVolume, type VolumePort } from "@holdfast/volume-node";

/** Tells a lock or a worker to finish, and resolves when it has. It must let go when `timeIsUp` aborts. */
export type Finisher = (timeIsUp: AbortSignal) => Promise<unknown>;

/** The time that handlers get after their signals have aborted. */
const GRACE_MS = 5000;

/** The further time for the commit that returns their jobs. */
const GIVE_BACK_MS = 2000;

interface Ending {
  readonly timeIsUp: AbortController;
  readonly finished: Promise<unknown>;
  readonly regained: PromiseWithResolvers<void>;
  readonly cancelTimers: Cancel;
  hasEnded: boolean;
}

/** The volume for the handles that may write. */
export class Tenure extends Lasting<VolumePort> {
  readonly #volume: LastingVolume;
  readonly #tell: (event: "superseded" | "rejoined") => void;
  readonly #finishers: Set<Finisher> = new Set();
  #aborter: AbortController = new AbortController();
  #ending: Ending | undefined;

  constructor(volume: LastingVolume, tell: (event: "superseded" | "rejoined") => void) {
    super();
    this.#volume = volume;
    this.#tell = tell;
  }

  /** Aborts with a {@link SupersededError} when the present tenure begins to end. */
  get signal(): AbortSignal {
    return this.#aborter.signal;
  }

  get now(): BoundHandle<VolumePort> | undefined {
    return this.#ending?.hasEnded === true ? undefined : this.#volume.now;
  }

  async current(signal: AbortSignal | undefined): Promise<BoundHandle<VolumePort>> {
    // A process that joins again learns only then that the tenure has ended, or that the next one has begun.
    const bound = await this.#volume.current(signal);
    if (this.#ending?.hasEnded === true) throw new SupersededError();
    return bound;
  }

  hold(): Cancel {
    return this.#volume.hold();
  }

  /** Calls `finish` at the end of each tenure, and at once if the present one is ending. */
  onEnding(finish: Finisher): Cancel {
    const timeIsUp = this.#ending?.timeIsUp.signal;
    this.#finishers.add(finish);
    if (timeIsUp !== undefined) void Promise.allSettled([Promise.resolve(timeIsUp).then(finish)]);
    return () => void this.#finishers.delete(finish);
  }

  /** Like `LastingVolume.outlast`, but it also waits until the database has its address back. */
  async outlast(error: unknown, signal: AbortSignal | undefined): Promise<void> {
    if (!(error instanceof SupersededError)) return await this.#volume.outlast(error, signal);
    await cancellable(
      this.#ending?.regained.promise ?? Promise.resolve(),
      signal,
      "the wait for the address",
    );
  }

  /** Follows the server's notice. In a hand-over, it resolves when the handlers have finished, or their time is up. */
  async obey(stop: string | undefined): Promise<void> {
    if (stop === undefined) return this.#regain();
    const ending = this.#ending ?? this.#beginEnding();
    if (stop === "handing") return void (await ending.finished);
    ending.cancelTimers();
    ending.timeIsUp.abort();
    if (ending.hasEnded) return;
    ending.hasEnded = true;
    this.#volume.renew();
  }

  #beginEnding(): Ending {
    const [timeIsUp, finished, nowMs] = [
      new AbortController(),
      Promise.withResolvers<void>(),
      nodeClock.now(),
    ];
    const timers = [
      nodeClock.at(nowMs + GRACE_MS, () => timeIsUp.abort()),
      nodeClock.at(nowMs + GRACE_MS + GIVE_BACK_MS, finished.resolve),
    ];
    const cancelTimers = (): void => {
      for (const cancel of timers) cancel();
      finished.resolve();
    };
    const regained = Promise.withResolvers<void>();
    const ending = { timeIsUp, finished: finished.promise, regained, cancelTimers, hasEnded: false };
    const finishers = [...this.#finishers];
    this.#ending = ending;
    this.#aborter.abort(new SupersededError());
    // A worker reports its own failures.
    void Promise.allSettled(finishers.map((finish) => finish(timeIsUp.signal))).then(cancelTimers);
    this.#tell("superseded");
    return ending;
  }

  #regain(): void {
    const ending = this.#ending;
    if (ending === undefined) return;
    ending.cancelTimers();
    ending.timeIsUp.abort();
    [this.#ending, this.#aborter] = [undefined, new AbortController()];
    ending.regained.resolve();
    this.#tell("rejoined");
  }
}
