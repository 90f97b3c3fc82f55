/*
 * The pins of one member. A pin keeps the server from freeing an object that was deleted or replaced. A member gives a pin up only after
 * its request was answered, and reports all answered pins to each new server.
 */
import { cancellable, type Clock, type Logger } from "@holdfast/environment/internal";
import {
  ExtentMap,
  type ObjectHead,
  type ObjectPin,
  type ObjectPlace,
} from "@holdfast/object-store/internal";
import type { ObjectClient } from "./object-client.ts";

/** A pinned object. */
export interface Pinned {
  readonly pin: number;
  readonly place: Required<ObjectPlace>;
  readonly head: ObjectHead;
  /** Shared by all pins of the object. */
  readonly map: ExtentMap;
}

/** The open objects of one member. */
export class OwnPins {
  readonly #client: ObjectClient;
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #held: Set<Pinned> = new Set();
  readonly #objects: Map<number, { readonly map: ExtentMap; pinsCount: number }> = new Map();
  readonly #owners: FinalizationRegistry<Pinned> = new FinalizationRegistry((pinned) =>
    this.#collected(pinned),
  );
  readonly #released: number[] = [];
  #lastPin = 0;

  constructor(client: ObjectClient, clock: Clock, log: Logger) {
    this.#client = client;
    this.#clock = clock;
    this.#log = log;
  }

  /** Pins the object that has a name; undefined if there is none. */
  async pin(
    store: number,
    place: Required<ObjectPlace>,
    signal: AbortSignal | undefined,
  ): Promise<Pinned | undefined> {
    const pinning = this.#pin(store, place);
    try {
      return await cancellable(pinning, signal, "opening the object");
    } catch (error) {
      // A cancelled request may still succeed. If it fails, nothing is pinned.
      pinning.then(
        (late) => late && this.release(late),
        () => {},
      );
      throw error;
    }
  }

  /** Releases a pin at the latest when `owner` is garbage-collected. */
  tieTo(pinned: Pinned, owner: object): void {
    this.#owners.register(owner, pinned, pinned);
  }

  /** Releases a pin. Idempotent. All releases of one event loop iteration share a request. */
  release(pinned: Pinned): void {
    if (!this.#held.delete(pinned)) return;
    this.#owners.unregister(pinned);
    const shared = this.#objects.get(pinned.head.id);
    if (shared !== undefined && shared.pinsCount > 1) shared.pinsCount -= 1;
    else this.#objects.delete(pinned.head.id);
    if (this.#released.push(pinned.pin) > 1) return;
    this.#clock
      .yield()
      .then(() => this.#client.unpin(this.#released.splice(0)))
      .catch((error: unknown) => {
        // The membership has ended, and with it all pins.
        this.#log.debug({ event: "object.not-unpinned", err: error }, "pins could not be given up");
      });
  }

  /** All pins, including those whose answers have arrived in this iteration of the event loop. */
  async report(): Promise<readonly ObjectPin[]> {
    await this.#clock.yield();
    return Array.from(this.#held, ({ pin, head }) => ({ pin, object: head.id }));
  }

  /** Forgets all pins, because the membership ends. */
  clear(): void {
    this.#held.clear();
    this.#objects.clear();
  }

  async #pin(store: number, place: Required<ObjectPlace>): Promise<Pinned | undefined> {
    this.#lastPin += 1;
    const pin = this.#lastPin;
    const { head, located } = await this.#client.open({ store, name: place.name, pin }, { place });
    if (head === undefined) return undefined;
    const shared = this.#objects.getOrInsertComputed(head.id, () => ({
      map: new ExtentMap((start, end) => this.#client.locate({ object: head.id, start, end }, { place })),
      pinsCount: 0,
    }));
    shared.pinsCount += 1;
    shared.map.learn(0, located);
    const pinned = { pin, place, head, map: shared.map };
    this.#held.add(pinned);
    return pinned;
  }

  #collected(pinned: Pinned): void {
    if (!this.#held.has(pinned)) return;
    const { store, name } = pinned.place;
    this.#log.warn(
      { event: "object.not-closed", store, object: name },
      "an open object was closed by the garbage collector",
    );
    this.release(pinned);
  }
}
