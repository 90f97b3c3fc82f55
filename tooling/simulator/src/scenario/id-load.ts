/*
 * Members allocate ids of one dataset (X8 in docs/internals/protocols/datasets.md).
 *
 * No id is given twice. A call gets greater ids than every call that had ended before it began, at whichever member.
 */
import { type Clock, HoldfastError, sleep } from "@holdfast/environment";
import type { Dataset } from "@holdfast/datasets";
import type { Member } from "@holdfast/member";
import type { RandomStream } from "../world/random-stream.ts";
import type { ClusterWorld } from "./cluster.ts";

const THINK_MS_MAX = 30;

/** The share of calls that write the dataset's record for another reason, which gives the reserved ids back. */
const REWRITE_SHARE = 0.01;

/** The ids of one run. */
export class IdLoad {
  readonly #world: ClusterWorld;
  readonly #random: RandomStream;
  readonly #given: Set<bigint> = new Set();
  #greatest = 0n;
  #untilMs: number | undefined;

  constructor(world: ClusterWorld) {
    this.#world = world;
    this.#random = world.random.fork("ids");
  }

  /** Lets a member take part until the faults or its process end. */
  join(member: Member, clock: Clock): void {
    if (this.#world.config.hasIds !== true) return;
    this.#run(member, clock).catch((error: unknown) => {
      // Faults cause operating errors. The main load judges which of them a member may have.
      if (error instanceof HoldfastError) this.#world.counters.add(`ids ${error.code}`);
      else this.#world.complain(`a call for ids failed: ${String(error)}`);
    });
  }

  async #run(member: Member, clock: Clock): Promise<void> {
    const { world } = this.#world.watched;
    this.#untilMs ??= world.nowMs + this.#world.config.chaosMs;
    const dataset = await member.dataset();
    while (world.nowMs < this.#untilMs) {
      if (this.#random.chance(REWRITE_SHARE)) await dataset.setProperties({ user: { ids: "rise" } });
      else await this.#allocate(dataset, this.#random.chance(0.9) ? 1 : this.#random.between(2, 40));
      await sleep(clock, this.#random.range(0, THINK_MS_MAX));
    }
  }

  async #allocate(dataset: Dataset, count: number): Promise<void> {
    const floor = this.#greatest;
    const first = await dataset.allocateIds(count);
    const ids = Array.from({ length: count }, (_, index) => first + BigInt(index));
    const repeated = ids.find((id) => this.#given.has(id));
    if (repeated !== undefined) this.#world.complain(`the id ${repeated} was given twice`);
    else if (first <= floor) this.#world.complain(`the id ${first} was given after the id ${floor}`);
    for (const id of ids) {
      this.#given.add(id);
      if (id > this.#greatest) this.#greatest = id;
    }
    this.#world.counters.add("ids allocated");
  }
}
