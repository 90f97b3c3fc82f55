/*
 * Judges named locks: the signal of a holder has aborted before a conflicting grant, and tokens rise.
 *
 * A paused or starved holder cannot abort its signal. It must know of the loss at its first look afterwards. A process whose clock has stood still
 * is promised nothing, so it is not judged.
 */
import type { NamedLocks } from "@holdfast/member";
import type { SimulatedProcess } from "../world/process.ts";

/** A granted lock. */
export type Lock = Awaited<ReturnType<NamedLocks["lock"]>>;

interface Hold {
  readonly process: SimulatedProcess;
  /** Read at the grant: the lock's own getter would check the lease. */
  readonly signal: AbortSignal;
  isOvertaken: boolean;
}

/** The judge of one run. */
export class LockJudge {
  readonly #complain: (message: string) => void;
  readonly #holds: Map<Lock, Hold> = new Map();
  /** For each name, the token that the next grant of each mode must exceed. */
  readonly #floors: Map<string, Record<Lock["mode"], bigint>> = new Map();

  constructor(complain: (message: string) => void) {
    this.#complain = complain;
  }

  /** A call of `process` has returned this lock. */
  granted(process: SimulatedProcess, lock: Lock): void {
    const { name, mode, signal } = lock;
    if (process.hiddenMs > 0) return;
    this.#judgeToken(lock);
    for (const [other, hold] of this.#holds) {
      if (hold.signal.aborted || hold.process.isDead || hold.process.hiddenMs > 0) this.#holds.delete(other);
      else if (other.name === name && (mode === "exclusive" || other.mode === "exclusive")) {
        hold.isOvertaken = true;
        if (hold.process.state === "running" && !hold.process.isRunnable)
          this.#complain(
            `${process.name} got the lock ${name} before the signal of ${hold.process.name} aborted`,
          );
      }
    }
    this.#holds.set(lock, { process, signal, isOvertaken: false });
  }

  /** The holder asks whether it still has the lock. */
  look(lock: Lock): boolean {
    const hold = this.#holds.get(lock);
    const { isHeld } = lock;
    if (isHeld && hold?.isOvertaken === true && hold.process.hiddenMs === 0)
      this.#complain(`${hold.process.name} still trusts the lock ${lock.name}, which another caller has got`);
    return isHeld;
  }

  #judgeToken({ name, mode, token }: Lock): void {
    const floors = this.#floors.get(name) ?? { exclusive: 0n, shared: 0n };
    if (token <= floors[mode])
      this.#complain(`the lock ${name} has the token ${token} after ${floors[mode]}`);
    if (token > floors.exclusive) floors.exclusive = token;
    if (mode === "exclusive") floors.shared = token;
    this.#floors.set(name, floors);
  }
}
