/** First in, first out, in constant time: `shift` of a long array moves all its entries. */
export class Line<T> {
  #incoming: T[] = [];
  /** In reverse order. */
  #outgoing: T[] = [];

  get size(): number {
    return this.#incoming.length + this.#outgoing.length;
  }

  get first(): T | undefined {
    return this.#outgoing.at(-1) ?? this.#incoming[0];
  }

  push(entry: T): void {
    this.#incoming.push(entry);
  }

  shift(): T | undefined {
    if (this.#outgoing.length === 0) this.#outgoing = this.#incoming.splice(0).toReversed();
    return this.#outgoing.pop();
  }

  takeAll(): readonly T[] {
    return [...this.#outgoing.splice(0).toReversed(), ...this.#incoming.splice(0)];
  }
}
