/* A worker's access to its queue. If the queue is destroyed, the worker continues with the next queue of the same name. */
import { decodeValues } from "@holdfast/datasets/internal";
import { unlessError } from "@holdfast/environment/internal";
import { type Ask, QUEUES_DATASET } from "@holdfast/job-queue/internal";
import { openOwnItems } from "../items/open-dataset.ts";
import type { ItemsParts } from "../transactions/transaction-types.ts";
import { askOf, USUAL_BYTES } from "./requests.ts";

/**
 * The queue of one worker. Its calls bypass the program's call order, because on a full database the program's calls
 * wait for the space that the worker frees.
 */
export class WorkedQueue {
  /** True from when the worker notices that its queue was destroyed, until {@link WorkedQueue.reopen} finds a new one. */
  isDestroyed = false;
  #parts: ItemsParts<string>;

  constructor(parts: ItemsParts<string>) {
    this.#parts = parts;
  }

  readonly ask: Ask = (verb, input, options) => askOf(this.#parts)(verb, input, options);

  get name(): string {
    return this.#parts.identity.name.slice(QUEUES_DATASET.length + 1);
  }

  /**
   * The factor by which the server is currently slowed down by a lack of processor time. It is 1 while this process is
   * not a member.
   */
  get slowdown(): number {
    return this.#parts.dataset.now?.value.live?.slowdown() ?? 1;
  }

  /** Like `ask`, for a request that stores about `sizeBytes` of user data. */
  askWith(sizeBytes: number): Ask {
    return askOf(this.#parts, USUAL_BYTES + sizeBytes);
  }

  async read(keys: readonly string[], signal?: AbortSignal): Promise<readonly (string | undefined)[]> {
    const { dataset, scope, encoding } = this.#parts;
    const values = await dataset.repeat(async (port) => await port.getMany(keys, signal), signal, scope);
    return decodeValues(encoding, keys, values);
  }

  /** Opens the queue again if it exists. A destroyed queue is not recreated until a program opens it. */
  async reopen(signal: AbortSignal): Promise<void> {
    const { scope, identity, durability } = this.#parts;
    const opening = openOwnItems<string>(scope, identity.name, {
      encoding: "text",
      create: false,
      durability,
      signal,
    });
    const parts = await unlessError(opening, "ERR_HOLDFAST_DATASET_UNKNOWN");
    if (parts === undefined) return;
    this.#parts = parts;
    this.isDestroyed = false;
  }
}
