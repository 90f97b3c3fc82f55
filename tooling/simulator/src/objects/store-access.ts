/*
 * Carries calls on one store into members, and judges their errors. A call may fail for a fault of its own member or device, or
 * for lack of space. It must not fail because another member or the server died.
 */
import { HoldfastError, invariant } from "@holdfast/environment";
import type { ObjectStore, ObjectStoreOptions } from "@holdfast/object-store";
import type { ObjectMember } from "../scenario/cluster.ts";
import type { Counters } from "../scenario/counters.ts";
import { describeError, type Fleet, type Host } from "../scenario/fleet.ts";
import type { Violation } from "../scenario/violation.ts";
import type { SimulatedWorld } from "../world/world.ts";

/** What calls on objects work with. */
export interface ObjectStage {
  readonly world: SimulatedWorld;
  readonly fleet: Fleet;
  readonly counters: Counters;
  readonly onViolation: (violation: Violation) => void;
}

/** Which store to open, and how. */
export interface StoreChoice {
  readonly name: string;
  readonly optionsOf?: (member: ObjectMember) => ObjectStoreOptions;
}

/** One store, as each process has opened it. */
export class StoreAccess {
  readonly #stage: ObjectStage;
  readonly #choice: StoreChoice;
  readonly #stores: WeakMap<ObjectMember, Promise<ObjectStore>> = new WeakMap();

  constructor(stage: ObjectStage, choice: StoreChoice) {
    this.#stage = stage;
    this.#choice = choice;
  }

  /** Runs `action` in the process on a host; false if it failed or the process died. `action` catches the errors that it expects. */
  async call(
    host: Host,
    action: (store: ObjectStore, member: ObjectMember) => Promise<void>,
  ): Promise<boolean> {
    const { fleet, onViolation } = this.#stage;
    const end = await fleet.call(host, async ({ objects: member }) => {
      invariant(member !== undefined, "only a cluster with objects gets their load");
      const { name, optionsOf } = this.#choice;
      const store = this.#stores.get(member) ?? member.stores.objects(name, optionsOf?.(member));
      this.#stores.set(member, store);
      await action(await store, member);
    });
    if (end.type === "error" && end.error instanceof HoldfastError && !isOwnFault(end.error))
      onViolation({ type: "unexpected-error", message: `${host.name}: ${describeError(end.error)}` });
    return end.type === "value";
  }
}

/** True for an error with one of these codes, given without their common prefix. */
export function hasCode(error: unknown, ...codes: readonly string[]): error is HoldfastError {
  return error instanceof HoldfastError && codes.some((code) => error.code === `ERR_HOLDFAST_${code}`);
}

/** The fleet judges errors of the class corruption. */
export function isOwnFault(error: HoldfastError): boolean {
  return (
    ["fenced", "io", "corruption"].includes(error.category) ||
    hasCode(error, "CLOSED", "NO_SPACE", "SPACE_QUARANTINED")
  );
}
