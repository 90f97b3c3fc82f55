/* One transaction's wait for blocks from the server. The wait may end before its request does, which cannot be cancelled. */
import type { Clock } from "@holdfast/environment";

/** Asks for blocks until it has them, or until `isWanted` turns false. */
export type BlockRequest = (isWanted: () => boolean) => Promise<void>;

type Outcome =
  | { readonly type: "granted" | "abandoned" }
  | { readonly type: "failed"; readonly error: unknown };

/** A wait for blocks. */
export class BlockWait {
  /** Resolves when the request has settled, whether or not it succeeded. */
  readonly answered: Promise<void>;
  #outcome: Outcome | undefined;
  #wake: () => void = () => {};

  /**
   * @param former - The request of the previous wait. Only one request is in flight at a time, so that abandoned ones
   * do not pile up.
   */
  constructor(request: BlockRequest, former: Promise<void> | undefined) {
    const isWanted = (): boolean => !this.isOver;
    const asked = former === undefined ? request(isWanted) : former.then(() => request(isWanted));
    this.answered = asked.then(
      () => this.#end({ type: "granted" }),
      (error: unknown) => this.fail(error),
    );
  }

  /** True once the wait has its blocks, has failed, or was abandoned. */
  get isOver(): boolean {
    return this.#outcome !== undefined;
  }

  /** @throws the error that has ended the wait. */
  check(): void {
    if (this.#outcome?.type === "failed") throw this.#outcome.error;
  }

  /** Ends the wait with an error. */
  fail(error: unknown): void {
    this.#end({ type: "failed", error });
  }

  /** Ends the wait, because its blocks are not needed. */
  abandon(): void {
    this.#end({ type: "abandoned" });
  }

  /** Ends a {@link pause}. */
  wake(): void {
    this.#wake();
  }

  /** Resolves when the wait is over, after `ms`, or at {@link wake}. One pause at a time. */
  async pause(clock: Clock, ms: number): Promise<void> {
    if (this.isOver) return;
    const woken = Promise.withResolvers<void>();
    this.#wake = () => woken.resolve();
    const cancel = clock.at(clock.now() + ms, this.#wake);
    await woken.promise;
    cancel();
  }

  #end(outcome: Outcome): void {
    this.#outcome ??= outcome;
    this.#wake();
  }
}
