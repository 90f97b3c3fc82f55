/* The events of one handle. The membership refers to it only while it has a listener, so a dropped handle without one is freed. */
import { type Cancel, checkFunction, optionsOf } from "@holdfast/environment/internal";
import { outsideBodies } from "@holdfast/mistakes";
import { checkReplaces, replacePredecessor, type ReplacingOptions } from "./replacing.ts";
import type { Scope } from "./scope.ts";

interface Listening {
  readonly event: string;
  readonly listener: (...facts: never) => void;
}

/** Passes the events of a membership on to the listeners of one handle, until that closes. */
export class HandleEvents {
  readonly #scope: Scope;
  readonly #stops: Map<Listening, Cancel> = new Map();

  constructor(scope: Scope) {
    this.#scope = scope;
  }

  add(verb: "on" | "once", listening: Listening, options: ReplacingOptions | undefined): void {
    const [scope, { event, listener }] = [this.#scope, listening];
    checkFunction("listener", listener);
    const { replaces } = optionsOf<ReplacingOptions>(options, { replaces: checkReplaces });
    // "error" is never emitted, but programs listen to it by habit. Any other name is a typo.
    if (event === "error") return;
    if (event !== "lost" && event !== "rejoined" && event !== "superseded")
      throw new RangeError(
        `a database has the events "lost", "rejoined" and "superseded", not ${JSON.stringify(event)}`,
      );
    if (scope.isClosed) return;
    const hear = (...facts: readonly unknown[]): void => {
      if (verb === "once") stop();
      outsideBodies(() => Reflect.apply(listener, undefined, facts));
    };
    const stop = (): void => {
      scope.shared.events.off(event, hear);
      this.#stops.delete(listening);
      for (const cancel of cancels) cancel();
    };
    const cancels = [
      scope.addHolding(stop),
      replacePredecessor(scope, { role: ["listener", event], name: replaces, stop }),
    ];
    this.#stops.set(listening, stop);
    scope.shared.events.on(event, hear);
  }

  /** As in Node.js, a listener that was added twice must be removed twice. */
  remove({ event, listener }: Listening): void {
    checkFunction("listener", listener);
    const [, stop] =
      [...this.#stops].findLast(([each]) => each.event === event && each.listener === listener) ?? [];
    stop?.();
  }
}
