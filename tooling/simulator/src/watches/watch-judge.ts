/*
 * Judges what watchers see (docs/internals/protocols/watches.md). Each write has a name of its own.
 *
 * All watchers agree on what follows a position, and no name has two positions. A watcher that sees a write has seen each one that began
 * after its start and was answered before that write began. A rollback counts as a write that no watcher can see.
 */

/** How far a watcher has come. A copy lets another one go on from there. */
export interface Progress {
  readonly readyAt: number;
  readonly seen: Set<string>;
  position: string;
}

/** The judge of one dataset. Times are counts of its calls. */
export class WatchJudge {
  readonly #complain: (message: string) => void;
  readonly #writes: Map<string, { readonly begunAt: number; answeredAt: number }> = new Map();
  readonly #successors: Map<string, string> = new Map();
  readonly #positions: Map<string, string> = new Map();
  #now = 0;

  constructor(complain: (message: string) => void) {
    this.#complain = complain;
  }

  /** Records a call that makes these changes. */
  async during(names: readonly string[], call: () => Promise<void>): Promise<void> {
    const write = { begunAt: this.#tick(), answeredAt: Infinity };
    for (const name of names) this.#writes.set(name, write);
    await call();
    write.answeredAt = this.#tick();
  }

  /** A new watcher is ready. */
  start(position: string): Progress {
    return { readyAt: this.#tick(), seen: new Set(), position };
  }

  /** A watcher has got a change. */
  see(progress: Progress, { name, position }: { readonly name: string; readonly position: string }): void {
    const write = this.#writes.get(name);
    if (write === undefined) return this.#complain(`a watcher saw ${name}, which nobody wrote`);
    const successor = this.#successors.get(progress.position) ?? name;
    if (successor !== name) this.#complain(`one watcher saw ${name} where another saw ${successor}`);
    if (progress.seen.has(name) || (this.#positions.get(name) ?? position) !== position)
      this.#complain(`watchers saw ${name} twice`);
    const missed = this.missed(progress, write.begunAt);
    if (missed !== undefined) this.#complain(`a watcher saw ${name} without the earlier ${missed}`);
    this.#successors.set(progress.position, name);
    this.#positions.set(name, position);
    progress.seen.add(name);
    progress.position = position;
  }

  /** An answered write that the watcher must still get. */
  missed({ readyAt, seen }: Progress, before: number = Infinity): string | undefined {
    for (const [name, { begunAt, answeredAt }] of this.#writes)
      if (begunAt > readyAt && answeredAt < before && !seen.has(name)) return name;
    return undefined;
  }

  #tick(): number {
    this.#now += 1;
    return this.#now;
  }
}
