/* A granted lock, as its holder sees it. */
/// <reference lib="esnext.disposable" preserve="true" />
import { type Aborter, makeAborter } from "@holdfast/environment/stable";
import { LockLostError, LockReleasedError, type NamedLockMode } from "@holdfast/lock-protocol";

/** A named lock that was granted. */
export interface Lock extends AsyncDisposable {
  readonly name: string;
  readonly mode: NamedLockMode;
  /** The fencing token: greater than that of every earlier grant, also of earlier servers. */
  readonly token: bigint;
  /**
   * Aborts when the lock is released or lost, before another caller can get it. A paused process runs no listeners. It learns
   * of the loss when it reads this property or {@link isHeld}, or at its next timer.
   */
  readonly signal: AbortSignal;
  /** True until the lock is released or lost. It checks the clock, so it is correct even after the process was paused. */
  readonly isHeld: boolean;
  /** Releases the lock, and resolves when the server has confirmed that or the lease has expired. It is idempotent and never rejects. */
  release(): Promise<void>;
}

/** What a lock needs of its client. */
export interface LockKeeper {
  /** Loses all locks if the lease has run out. */
  checkLease(): void;
  release(id: number): Promise<void>;
}

/** The implementation of {@link Lock}. Most holders never read the signal, so it and its reason are made on demand. */
export class HeldLock implements Lock {
  readonly name: string;
  readonly mode: NamedLockMode;
  readonly token: bigint;
  readonly #id: number;
  readonly #keeper: LockKeeper;
  #aborter: Aborter | undefined;
  #state: "held" | "released" | "lost" = "held";
  #cause: Error | undefined;
  #released: Promise<void> | undefined;

  constructor(
    acquisition: Pick<Lock, "name" | "mode"> & { readonly id: number },
    token: bigint,
    keeper: LockKeeper,
  ) {
    this.name = acquisition.name;
    this.mode = acquisition.mode;
    this.token = token;
    this.#id = acquisition.id;
    this.#keeper = keeper;
  }

  get signal(): AbortSignal {
    this.#aborter ??= makeAborter();
    if (!this.isHeld) this.abortSignal();
    return this.#aborter.signal;
  }

  get isHeld(): boolean {
    if (this.#state === "held") this.#keeper.checkLease();
    return this.#state === "held";
  }

  release(): Promise<void> {
    if (this.isHeld) {
      this.#state = "released";
      this.abortSignal();
      this.#released = this.#keeper.release(this.#id);
    }
    return this.#released ?? Promise.resolve();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  /** True if this client has granted the lock. */
  isOf(keeper: LockKeeper): boolean {
    return keeper === this.#keeper;
  }

  /** Marks the lock as lost. Its listeners run in {@link abortSignal}, when all other locks are marked too. */
  lose(cause: Error | undefined): void {
    if (this.#state !== "held") return;
    this.#state = "lost";
    this.#cause = cause;
  }

  /** Tells the listeners that the lock has ended. */
  abortSignal(): void {
    if (this.#aborter === undefined || this.#aborter.signal.aborted) return;
    const { name, token } = this;
    this.#aborter.abort(
      this.#state === "lost"
        ? new LockLostError(name, token, this.#cause)
        : new LockReleasedError(name, token),
    );
  }
}
