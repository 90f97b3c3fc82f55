/* The requests of one member about one cache. */
import type { Logger } from "@holdfast/environment";
import { refusalError, type StoreState } from "@holdfast/object-store/internal";
import { OperationRefusedError } from "@holdfast/volume";
import type { ServerRequests } from "./ports.ts";

/** With this many notices in flight, optional ones are dropped, so that requests for locks and leases still fit into the session. */
const HINTS_MAX = 256;

/** A client of the server's claims service, for one cache. */
export class CacheLink {
  readonly store: number;
  readonly #name: string;
  readonly #link: ServerRequests;
  readonly #log: Logger;
  #noticesCount = 0;

  constructor({ id, name }: StoreState, link: ServerRequests, log: Logger) {
    this.store = id;
    this.#name = name;
    this.#link = link;
    this.#log = log;
  }

  async request(command: number, body: Uint8Array, signal?: AbortSignal): Promise<Uint8Array> {
    try {
      return await this.#link.request(command, body, signal);
    } catch (error) {
      if (!(error instanceof OperationRefusedError)) throw error;
      throw refusalError(error.facts.refusal, { store: this.#name }) ?? error;
    }
  }

  /** Sends a request whose loss costs only time: each claim and each held wait also ends by a deadline. */
  notify(command: number, body: Uint8Array): void {
    this.#noticesCount += 1;
    void this.request(command, body)
      .catch((error: unknown) =>
        this.#log.debug(
          { event: "cache.notice-lost", command, err: error },
          "the server did not take a notice",
        ),
      )
      .finally(() => {
        this.#noticesCount -= 1;
      });
  }

  /** Like {@link notify}, but drops the notice if too many are in flight. */
  hint(command: number, body: Uint8Array): void {
    if (this.#noticesCount < HINTS_MAX) this.notify(command, body);
  }
}
