/*
 * A client that writes through one member as fast as answers come, and remembers what was acknowledged.
 *
 * Every other write goes to a lock range of its own, whose lock stays cached; the rest to a range that all writers
 * share, so that they need the server to hand the lock over.
 */
import type { Access } from "holdfast";
import { Written } from "./driver/written.ts";

/** Keys that a writer cycles through in each range. */
const KEYS = 50;

/** One acknowledged write. */
interface Acknowledged {
  readonly submittedMs: number;
  readonly acknowledgedMs: number;
  readonly isShared: boolean;
}

/** Writes until it is told to stop. */
export class Writer {
  readonly name: string;
  readonly written: Written = new Written();
  readonly #access: Access;
  readonly #times: Acknowledged[] = [];
  #isStopping = false;
  #running: Promise<void> = Promise.resolve();

  constructor(name: string, access: Access) {
    this.name = name;
    this.#access = access;
  }

  /** Acknowledged writes so far. */
  get count(): number {
    return this.#times.length;
  }

  start(): void {
    this.#running = this.#run();
    // Told by `stop`; until then a failed writer just writes no more.
    this.#running.catch(() => {});
  }

  /** Resolves when the last write was answered. @throws what ended the writer. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    await this.#running;
    await this.#access.close();
  }

  /** Milliseconds from `sinceMs` to the first acknowledgement of a write that was submitted after it. */
  nextAcknowledgement(sinceMs: number, isShared: boolean): number {
    const next = this.#times.find((time) => time.isShared === isShared && time.submittedMs > sinceMs);
    return (next?.acknowledgedMs ?? Number.POSITIVE_INFINITY) - sinceMs;
  }

  async #run(): Promise<void> {
    for (let counter = 0; !this.#isStopping; counter += 1) {
      const isShared = counter % 2 === 1;
      const key = `${isShared ? "shared" : this.name}-${Math.floor(counter / 2) % KEYS}-${this.name}`;
      const submittedMs = performance.now();
      await this.#access.batch("main", [{ key, value: String(counter) }]);
      this.written.acknowledge(key, String(counter));
      this.#times.push({ submittedMs, acknowledgedMs: performance.now(), isShared });
    }
  }
}
