/* Remembers which members have chosen relaxed durability, for the status. They tell each server anew. */
import { Command, EMPTY_BODY, RelaxedNotice } from "@holdfast/volume/internal";
import type { Handler, Service } from "../service.ts";

/** Keeps the members' notices of relaxed durability during one reign. */
export class DurabilityService implements Service {
  readonly commands: ReadonlyMap<number, Handler> = new Map<number, Handler>([
    [Command.relaxed, (rid, body) => this.#note(rid, body)],
  ]);
  readonly #notices: Map<bigint, RelaxedNotice> = new Map();

  relaxedOf(rid: bigint): RelaxedNotice | undefined {
    return this.#notices.get(rid);
  }

  memberRemoved(rid: bigint): void {
    this.#notices.delete(rid);
  }

  #note(rid: bigint, body: Uint8Array): Promise<Uint8Array> {
    this.#notices.set(rid, RelaxedNotice.decode(body));
    return Promise.resolve(EMPTY_BODY);
  }
}
