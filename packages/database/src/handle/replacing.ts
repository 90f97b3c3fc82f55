/*
 * The option `replaces`: a worker, a watch, a stream of events, a listener or a leader stops its predecessor of the same name.
 *
 * A development server runs an edited module again, and tells the old one nothing. It may load this package anew as well, so the registry
 * is stored on the global object. Other releases share it: its keys and values must keep their form.
 */
import { type Cancel, type Check, checkText } from "@holdfast/environment/internal";
import type { Scope } from "./scope.ts";

/** The option by which a long-lived call, such as a worker or a watch, ends its predecessor after a hot reload. */
export interface ReplacingOptions {
  /** A name of your choice, for hot reloads. The call ends an earlier call of this thread with the same name on the same queue, dataset, event or lock. */
  readonly replaces?: string | undefined;
}

/** The kind of a call, and the name of the queue, dataset, event or lock that it concerns. */
export type Role = readonly [kind: "worker" | "watch" | "events" | "listener" | "leader", subject: string];

/** A worker, watch, event stream, listener or leader that a later call stops if both have the same `replaces` name. */
interface Replaceable {
  readonly role: Role;
  readonly name: string | undefined;
  readonly stop: () => void;
}

const REGISTER: unique symbol = Symbol.for("holdfast.replaceable");

const shared: typeof globalThis & { [REGISTER]?: Map<string, () => void> } = globalThis;

/**
 * Validates the option `replaces`. An empty name is refused, because it usually comes from a variable that is not set.
 */
export const checkReplaces: Check = (name, value) => {
  checkText(name, value);
  if (value === "") throw new RangeError(`${name} is empty: give a name, or leave it out`);
};

/** Stops the earlier call with this name, and registers `stop` for a later one. Returns a function that unregisters it. */
export function replacePredecessor(scope: Scope, call: Replaceable): Cancel {
  return scope.isClosed ? () => {} : replaceAt(scope.shared.found.url, call);
}

/** Like {@link replacePredecessor}, for any handle. `place` identifies its database. */
export function replaceAt(place: string, { role, name, stop }: Replaceable): Cancel {
  if (name === undefined) return () => {};
  const register = (shared[REGISTER] ??= new Map<string, () => void>());
  const key = JSON.stringify([place, ...role, name]);
  const stopPredecessor = register.get(key);
  register.set(key, stop);
  stopPredecessor?.();
  return () => {
    if (register.get(key) === stop) register.delete(key);
  };
}
