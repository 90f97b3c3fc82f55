/* The events of one handle. The membership refers to it only while it has a listener, so a dropped handle without one is freed. */
import { EventEmitter } from "node:events";
import type { Cancel } from "@holdfast/environment";
import type { Scope } from "./scope.ts";

/** Passes the events of a membership on to the listeners of one handle, until that closes. */
export class HandleEvents {
  readonly #scope: Scope;
  readonly #emitter: EventEmitter = new EventEmitter();
  #unsubscribe: Cancel | undefined;

  constructor(scope: Scope) {
    this.#scope = scope;
  }

  /** Runs something that may add or remove listeners. */
  change(work: (emitter: EventEmitter) => unknown): void {
    work(this.#emitter);
    const hasListeners = this.#emitter.listenerCount("lost") + this.#emitter.listenerCount("rejoined") > 0;
    if (!hasListeners) this.#unsubscribe?.();
    else if (!this.#scope.isClosed) this.#unsubscribe ??= this.#subscribe();
  }

  #subscribe(): Cancel {
    const { events } = this.#scope.shared;
    const onLost = (error: Error): void => this.change((emitter) => emitter.emit("lost", error));
    const onRejoined = (): void => this.change((emitter) => emitter.emit("rejoined"));
    const unsubscribe = (): void => {
      events.off("lost", onLost).off("rejoined", onRejoined);
      forget();
      this.#unsubscribe = undefined;
    };
    const forget = this.#scope.addHolding(unsubscribe);
    events.on("lost", onLost).on("rejoined", onRejoined);
    return unsubscribe;
  }
}
