import type { Watcher } from "../types/watch.ts";

/** What all watchers have in common that pass on the changes of another one. */
export abstract class WatcherAround<Inner> {
  readonly ready: Promise<string>;
  protected readonly inner: Watcher<Inner>;
  /** While it is set, this position overrides that of the inner watcher, which is ahead of the reported changes. */
  protected heldAt: string | undefined;

  constructor(inner: Watcher<Inner>) {
    this.ready = inner.ready;
    this.inner = inner;
  }

  get position(): string | undefined {
    return this.heldAt ?? this.inner.position;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async return(): Promise<IteratorReturnResult<void>> {
    await this.inner.return();
    return { done: true, value: undefined };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.return();
  }

  close(): void {
    this.inner.close();
  }
}
