/*
 * Keeps the pending calls of this thread within its JavaScript heap, because an exhausted heap ends the process.
 *
 * A call that runs takes up to 20 KB, and one that waits for its turn 2 to 4 KB. So only some reads and commits of a database run at once.
 * Each call is charged for what it takes, and past a part of the heap the program's new calls are refused. Steps of accepted calls never are.
 *
 * The charges decide, because the size of the heap includes garbage. That size only excuses charges that prove too high.
 */
import { getHeapSpaceStatistics } from "node:v8";
import { KIB, MIB } from "@holdfast/environment/internal";
import { CommitQueueFullError } from "@holdfast/item-store/internal";
import { memoryBudget } from "./budget.ts";

/** The heap that a pending call takes, without its texts. Measured on Node.js 26. */
export const HEAP_BYTES = {
  /** A write that waits for a shared commit. */
  write: 2000,
  /** Each further key of a call. */
  key: 400,
  /** A call that waits for its turn to run. */
  waiting: 3300,
  /** A commit that waits for its turn. */
  commit: 2500,
  /** The listeners of a call's signal. */
  signal: 2000,
  /** A call that begins at once. */
  running: 8000,
  /** A write that begins at once, since it may wait for the program: for its function or its stream. */
  runningWrite: 20_000,
} as const;

/** The part of the heap for pending calls. The rest is for the calls that run, the promises of refused ones, and the program. */
const PENDING_SHARE = 5 / 8;

/** No call is refused while less than this part of the heap is in use. */
const USED_SHARE_MIN = 1 / 2;

/** The heap is looked at again when the charges have changed by this much. */
const REVIEW_BYTES = MIB;

/** A prime, so that the sample does not keep to one step of a loop. */
const SAMPLE_CALLS = 31;

/** One read and one commit may run for each such part of the heap, so that together they take a sixteenth. */
const HEAP_BYTES_PER_RUNNING_CALL = 512 * KIB;

/** How many reads of one database may run at once, and how many commits. */
export function runningCallsMax(): number {
  return Math.ceil(memoryBudget().heapBytes / HEAP_BYTES_PER_RUNNING_CALL);
}

/** Adds the name of a call to its error. */
type Annotate = (call: string, error: unknown) => unknown;

interface Refusal {
  readonly error: unknown;
  readonly rejected: Promise<never>;
}

class PendingCalls {
  /** The sum of the charges. Calls change it directly, which keeps functions off their path. */
  heapBytes = 0;
  /** Up to this sum, a call need not ask for its {@link refusal}. */
  readonly fewBytes: number = 8 * MIB;
  #reviewedBytes = 0;
  #unsampledCount = 0;
  /** Present while calls are refused. Those of one name share an error, since an error takes more than a pending write. */
  #refusing: { readonly maxBytes: number; readonly refusals: Map<string, Refusal> } | undefined;

  /** The outcome of a new call of the program, if the heap has no room for it. */
  refusal(call: string, annotate?: Annotate): Promise<never> | undefined {
    // Each call gets its own promise, so that an unhandled refusal is reported as one. It rejects only in a microtask,
    // when it usually has a handler, so that Node.js need not track it.
    return this.#refusalOf(call, annotate)?.rejected.then();
  }

  /** The error of that refusal. */
  errorOf(call: string, annotate?: Annotate): unknown {
    return this.#refusalOf(call, annotate)?.error;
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

  #refusalOf(call: string, annotate: Annotate | undefined): Refusal | undefined {
    if (this.heapBytes <= this.fewBytes) return undefined;
    if (Math.abs(this.heapBytes - this.#reviewedBytes) >= REVIEW_BYTES) this.#review();
    if (this.#refusing === undefined) return undefined;
    const { maxBytes, refusals } = this.#refusing;
    if (!refusals.has(call)) {
      const full = new CommitQueueFullError(this.heapBytes, maxBytes, "heap");
      const error = annotate?.(call, full) ?? full;
      const rejected = Promise.reject(error);
      void Promise.allSettled([rejected]);
      refusals.set(call, { error, rejected });
    }
    return refusals.get(call);
  }

  #review(): void {
    this.#reviewedBytes = this.heapBytes;
    const heap = heapNow();
    const maxBytes = Math.floor(PENDING_SHARE * heap.limitBytes);
    const isFull = this.heapBytes > maxBytes && heap.usedBytes > USED_SHARE_MIN * heap.limitBytes;
    this.#refusing = isFull ? { maxBytes, refusals: new Map() } : undefined;
  }
}

/** The pending calls of this thread. */
export const pendingCalls: PendingCalls = new PendingCalls();

/** The limit is that for lasting objects, which `--max-old-space-size` sets. Bun has none, and Deno does not tell the details. */
function heapNow(): { readonly limitBytes: number; readonly usedBytes: number } {
  if ("bun" in process.versions) return { limitBytes: Infinity, usedBytes: 0 };
  const heap = { limitBytes: memoryBudget().heapBytes, usedBytes: 0 };
  if ("deno" in process.versions) return { ...heap, usedBytes: Infinity };
  for (const space of getHeapSpaceStatistics()) {
    heap.usedBytes += space.space_used_size;
    // V8's limit includes three times the capacity for young objects. Many pending calls bring that to its maximum.
    if (space.space_name === "new_space")
      heap.limitBytes -= 3 * (space.space_used_size + space.space_available_size);
  }
  return heap;
}
