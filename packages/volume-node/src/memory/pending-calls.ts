/*
 * Keeps the pending calls of this thread within its JavaScript heap, because an exhausted heap ends the process.
 *
 * A call that runs takes up to 20 KB, and one that waits for its turn 2 to 4 KB. So only some reads and commits of a database run at once.
 * Each call is charged for what it takes. Past a part of the heap that the program leaves, its new calls are refused. Steps of accepted
 * calls never are.
 */
import { KIB, MIB } from "@holdfast/environment/internal";
import { setImmediate } from "@holdfast/environment/real-time";
import { CommitQueueFullError } from "@holdfast/item-store/internal";
import { CallLoop } from "./call-loop.ts";
import { heapLimitBytes } from "./heap-limit.ts";
import { HeapRoom } from "./heap-room.ts";

/** The heap that a pending call takes, without its texts. Measured on Node.js 26. */
export const HEAP_BYTES = {
  /** A write that waits for a shared commit. */
  write: 2000,
  /** Each further key of a call. */
  key: 400,
  /** A call that waits for its turn to run. */
  waiting: 3300,
  /** The async functions of an adapter and its framework, around a call that has begun. */
  adapter: 2200,
  /** A call of an adapter that waits for its database. */
  opening: 1000,
  /** A commit that waits for its turn. */
  commit: 2500,
  /** The listeners of a call's signal. */
  signal: 2000,
  /** A call that begins at once. */
  running: 8000,
  /** A write that begins at once, since it may wait for the program: for its function or its stream. */
  runningWrite: 20_000,
  /** The handlers that a refused call's promise may still get after its loop, as from `Promise.all`. */
  refused: 250,
} as const;

/** The heap is looked at again when the charges have changed by this much. */
const REVIEW_BYTES = MIB;

/** Watching for a loop costs a microtask, so of the cheapest calls through a framework only every fourth begins it. */
const UNWATCHED_BYTES_MAX = 2 * KIB;

/** A prime, so that the sample does not keep to one step of a loop. */
const SAMPLE_CALLS = 31;

/** One call may run for each such part of the heap. Commits need more turns, since they keep theirs while they wait for a transaction's keys. */
const HEAP_BYTES_PER_RUNNING = { read: 2 * MIB, commit: MIB / 2 } as const;

/** How many reads of one database may run at once, and how many commits. */
export function runningCallsMax(): { readonly reads: number; readonly commits: number } {
  const heapBytes = heapLimitBytes();
  return {
    reads: Math.ceil(heapBytes / HEAP_BYTES_PER_RUNNING.read),
    commits: Math.ceil(heapBytes / HEAP_BYTES_PER_RUNNING.commit),
  };
}

/** Adds the name of a call to its error. */
type Annotate = (call: string, error: unknown) => unknown;

interface Refusal {
  readonly error: unknown;
  readonly rejected: Promise<never>;
}

/** The refusals of one loop of calls. */
interface Refusing {
  readonly maxBytes: number;
  /** Calls of one name share an error, since an error takes more than a pending write. */
  readonly refusals: Map<string, Refusal>;
}

class PendingCalls {
  /** The sum of the charges. Calls change it directly, which keeps functions off their path. */
  heapBytes = 0;
  /** Up to this sum, a call need not ask for its {@link refusal}. */
  readonly fewBytes: number = 4 * MIB;
  #reviewedBytes = 0;
  #unsampledCount = 0;
  /** The part of the charges that the calls of this turn of the event loop have not taken yet. */
  #dueBytes = 0;
  readonly #room: HeapRoom = new HeapRoom();
  #refusing: Refusing | undefined;
  #loop: CallLoop | undefined;
  #unwatchedBytes = 0;
  #isInFramework = false;

  /**
   * The outcome of a new call of the program, if the heap has no room for it.
   * @throws its error instead, once the heap has no room for the promises of refused calls either. That ends the program's loop.
   */
  refusal(call: string, annotate?: Annotate): Promise<never> | undefined {
    const refusing = this.#refusingNow();
    if (refusing === undefined) return undefined;
    const { error, rejected } = this.#refusalOf(refusing, call, annotate);
    // Each call gets its own promise, so that an unhandled refusal is reported as one. It rejects only in a microtask,
    // when it usually has a handler, so that Node.js need not track it.
    return this.#loopNow().add(HEAP_BYTES.refused, () => rejected.then(), error);
  }

  /** The error of that refusal. */
  errorOf(call: string, annotate?: Annotate): unknown {
    const refusing = this.#refusingNow();
    return refusing && this.#refusalOf(refusing, call, annotate).error;
  }

  /**
   * Begins a call of a framework, whose async functions would turn the exception of a {@link refusal} into one more promise.
   * @param dueBytes - The heap that the call takes after its loop, with the calls that it makes at once.
   * @throws once the heap has no room for that, which ends the program's loop.
   */
  throughFramework<R>(dueBytes: number, begin: () => Promise<R>): Promise<R> {
    this.#unwatchedBytes += dueBytes;
    const isFew = this.#unwatchedBytes < UNWATCHED_BYTES_MAX && this.heapBytes <= this.fewBytes;
    if ((isFew && this.#loop === undefined) || this.#isInFramework) return begin();
    this.#unwatchedBytes = 0;
    this.#isInFramework = true;
    try {
      return this.#loopNow().add(dueBytes, begin);
    } finally {
      this.#isInFramework = false;
    }
  }

  /** Notes that a new call takes this part of its charge only after the loop that made it, so that the heap does not show it yet. */
  foresee(heapBytes: number): void {
    if (this.heapBytes <= this.fewBytes) return;
    if (this.#dueBytes === 0) setImmediate(() => void (this.#dueBytes = 0));
    this.#dueBytes += heapBytes;
  }

  /**
   * Begins a call of a volume's or a client's dataset, unless the heap has no room for it. Learning of a call's end costs a promise, so one
   * call in {@link SAMPLE_CALLS} is charged for all of them.
   */
  sampled<R>(callBytes: number, begin: () => Promise<R>): Promise<R> {
    const refusal = this.refusal("dataset");
    if (refusal !== undefined) return refusal;
    const outcome = begin();
    this.#unsampledCount = (this.#unsampledCount + 1) % SAMPLE_CALLS;
    if (this.#unsampledCount > 0) return outcome;
    const heapBytes = SAMPLE_CALLS * callBytes;
    this.heapBytes += heapBytes;
    return outcome.finally(() => void (this.heapBytes -= heapBytes));
  }

  #loopNow(): CallLoop {
    if (this.#loop !== undefined) return this.#loop;
    void Promise.resolve().then(() => void (this.#loop = undefined));
    return (this.#loop = new CallLoop());
  }

  #refusalOf({ maxBytes, refusals }: Refusing, call: string, annotate: Annotate | undefined): Refusal {
    const known = refusals.get(call);
    if (known !== undefined) return known;
    const full = new CommitQueueFullError(this.heapBytes, maxBytes, "heap");
    const error = annotate?.(call, full) ?? full;
    const refusal = { error, rejected: Promise.reject(error) };
    void Promise.allSettled([refusal.rejected]);
    refusals.set(call, refusal);
    return refusal;
  }

  #refusingNow(): Refusing | undefined {
    if (this.heapBytes <= this.fewBytes) return undefined;
    if (this.#refusing !== undefined || Math.abs(this.heapBytes - this.#reviewedBytes) < REVIEW_BYTES)
      return this.#refusing;
    this.#reviewedBytes = this.heapBytes;
    const roomBytes = this.#room.exceededBytes(this.heapBytes, this.#dueBytes);
    if (roomBytes === undefined) return undefined;
    // The program may free memory while no call ends, so the verdict holds only for the loop that met it.
    void Promise.resolve().then(() => {
      this.#refusing = undefined;
      this.#reviewedBytes = 0;
    });
    const maxBytes = Math.max(roomBytes, this.fewBytes);
    return (this.#refusing = { maxBytes, refusals: new Map() });
  }
}

/** The pending calls of this thread. */
export const pendingCalls: PendingCalls = new PendingCalls();
