/*
 * Lets a database and its sublevels end a loop of calls that would exhaust the JavaScript heap.
 *
 * The calls of abstract-level are async functions, so a refusal below them is one more rejected promise, and the loop goes on.
 */
import { settling } from "@holdfast/environment/internal";
import { pendingCalls } from "@holdfast/volume-node/light";
import { AbstractLevel, AbstractSublevel } from "abstract-level";

type Level = Pick<AbstractLevel<unknown>, "status">;
type Method = (this: Level, ...given: unknown[]) => Promise<unknown>;

const CALLS = ["get", "getMany", "has", "hasMany", "put", "del", "batch", "clear"] as const;

/**
 * The heap that a call needs after its loop. One that waits for the opening may be refused only then, when earlier calls have taken most of
 * the room. Measured on Node.js 26.
 */
const DUE_BYTES = { begun: 600, deferred: 2500 } as const;

/** Overrides the calls in the prototype of a subclass of abstract-level. */
export function guardLoops(prototype: object): void {
  const override = (name: string, value: (this: Level, ...given: never[]) => unknown): object =>
    Object.defineProperty(prototype, name, { value, writable: true, configurable: true });

  for (const name of CALLS) {
    const method = inherited(name);
    override(name, function (...given: unknown[]) {
      const begin = (): Promise<unknown> => method.apply(this, given);
      // Without arguments, `batch` returns a chained batch.
      if (name === "batch" && given.length === 0) return begin();
      return pendingCalls.throughFramework(
        DUE_BYTES[this.status === "opening" ? "deferred" : "begun"],
        begin,
      );
    });
  }
  // The calls that have waited for the opening begin in one loop of abstract-level, which an exception must not end.
  override("deferAsync", function (call: unknown, options: unknown) {
    const tried = typeof call === "function" ? () => settling(() => call()) : call;
    return inherited("deferAsync").call(this, tried, options);
  });
  override("_sublevel", function (...given: unknown[]) {
    return Reflect.construct(Sublevel, [this, ...given]);
  });
}

function inherited(name: string): Method {
  return Reflect.get(AbstractLevel.prototype, name);
}

class Sublevel extends AbstractSublevel<unknown, unknown, unknown, unknown> {
  static {
    guardLoops(this.prototype);
  }
}
