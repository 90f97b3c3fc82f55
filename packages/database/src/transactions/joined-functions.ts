/*
 * Orders the functions that join a transaction by `tx.transaction(run)`.
 *
 * Each was written as a transaction of its own, so two that are started together must not interleave their reads and writes.
 *
 * A running function may join another by the outer handle, and must not wait for itself then. The stack trace shows that, unless a
 * callback or a shared promise lies between. So the wait has a time limit too.
 */
import { defer } from "@holdfast/environment/internal";
import { clearTimeout, setTimeout } from "@holdfast/environment/real-time";
import { isCalledFrom } from "../calls/caller.ts";

/**
 * How long a function that was joined to a transaction by `tx.transaction` may keep other such functions waiting. One
 * usually takes milliseconds.
 */
const TURN_MS_MAX = 30_000;

const STUCK =
  "transaction() has waited too long for another function of the same transaction, which may be waiting for this call: " +
  "within tx.transaction((inner) => …), use inner in place of tx";

/** The functions that one function has joined to its transaction. They run one after another. */
export class JoinedFunctions {
  readonly #turnMsMax: number;
  readonly #depth: number;
  readonly #waiting: PromiseWithResolvers<void>[] = [];
  #isBusy = false;
  /** The queue for nested functions, which the running function joins to the transaction. */
  #inner: JoinedFunctions | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor({
    turnMsMax = TURN_MS_MAX,
    depth = 0,
  }: { readonly turnMsMax?: number; readonly depth?: number } = {}) {
    this.#turnMsMax = turnMsMax;
    this.#depth = depth;
  }

  run<R>(work: (inner: JoinedFunctions) => Promise<R>): Promise<R> {
    const frame = `holdfastJoined${this.#depth}Deep`;
    if (this.#inner !== undefined && isCalledFrom(frame)) return this.#inner.run(work);
    const turn = async (): Promise<R> => {
      await this.#take();
      using _ = defer(() => this.#startNext());
      this.#inner = new JoinedFunctions({ turnMsMax: this.#turnMsMax, depth: this.#depth + 1 });
      return await work(this.#inner);
    };
    return Object.defineProperty(turn, "name", { value: frame })();
  }

  #take(): Promise<void> {
    if (!this.#isBusy) {
      this.#isBusy = true;
      return Promise.resolve();
    }
    const turn = Promise.withResolvers<void>();
    if (this.#waiting.push(turn) === 1) this.#limitTurn();
    return turn.promise;
  }

  #startNext(): void {
    clearTimeout(this.#timer);
    const next = this.#waiting.shift();
    this.#inner = undefined;
    this.#isBusy = next !== undefined;
    next?.resolve();
    if (this.#waiting.length > 0) this.#limitTurn();
  }

  #limitTurn(): void {
    this.#timer = setTimeout(() => {
      for (const turn of this.#waiting.splice(0)) turn.reject(new TypeError(STUCK));
    }, this.#turnMsMax);
  }
}
