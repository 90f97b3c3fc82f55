/* The queue of a worker. A worker keeps to the name: after a destruction it goes on with the next queue that has it. */
import { slowdownOf } from "@holdfast/item-store/internal";
import { type Ask, QUEUES_DATASET } from "@holdfast/job-queue/internal";
import { unlessCode } from "@holdfast/platform-node/internal";
import { Items } from "../items.ts";
import { openItems } from "../open-dataset.ts";
import { CallLine } from "../order/call-line.ts";
import type { ItemsParts } from "../transaction-types.ts";
import { askOf, USUAL_BYTES } from "./requests.ts";

/** Its calls wait for no call of the program: on a full database, those wait for the room that the worker makes. */
export class WorkedQueue {
  /** True from the worker's notice of a destruction until {@link WorkedQueue.reopen} finds a queue. */
  isDestroyed = false;
  #parts: ItemsParts<string>;

  constructor(parts: ItemsParts<string>) {
    this.#parts = parts;
  }

  readonly ask: Ask = (verb, input, options) => askOf(this.#parts)(verb, input, options);

  get name(): string {
    return this.#parts.identity.name.slice(QUEUES_DATASET.length + 1);
  }

  /** The factor by which the server is starved now. It is 1 between two memberships. */
  get slowdown(): number {
    const dataset = this.#parts.dataset.now?.value;
    return dataset === undefined ? 1 : slowdownOf(dataset);
  }

  /** For a request that stores about this many bytes of the program. */
  askWith(sizeBytes: number): Ask {
    return askOf(this.#parts, USUAL_BYTES + sizeBytes);
  }

  read(keys: readonly string[], signal?: AbortSignal): Promise<readonly (string | undefined)[]> {
    const parts = this.#parts;
    return new Items(parts.identity.name, { ...parts, line: new CallLine() }).getMany(keys, { signal });
  }

  /** It makes no queue, so a destroyed one stays away until a program opens it. */
  async reopen(signal: AbortSignal): Promise<void> {
    const { scope, identity, durability } = this.#parts;
    const opening = openItems<string>(scope, identity.name, {
      encoding: "text",
      create: false,
      durability,
      signal,
    });
    const parts = await unlessCode(opening, "ERR_HOLDFAST_DATASET_UNKNOWN");
    if (parts === undefined) return;
    this.#parts = parts;
    this.isDestroyed = false;
  }
}
