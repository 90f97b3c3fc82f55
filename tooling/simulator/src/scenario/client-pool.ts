/*
 * Clients that repeat a step, each time through some member, until they are stopped.
 */
import type { RandomStream } from "../world/random-stream.ts";
import type { SimulatedWorld } from "../world/world.ts";
import type { Fleet, Host } from "./fleet.ts";

type Step = (host: Host, random: RandomStream) => Promise<void> | void;

/** Where clients run. */
export interface PoolStage {
  readonly world: SimulatedWorld;
  readonly fleet: Fleet;
}

/** A client mostly calls one member. Otherwise all clients would soon wait at the one that a fault has struck. */
const FAITHFUL_PROBABILITY = 0.8;

/** The clients of one load. */
export class ClientPool {
  readonly #stage: PoolStage;
  readonly #need: "objects" | "datasets";
  #isStopping = false;
  #runningCount = 0;

  /** @param need - Members that lack it are not called. */
  constructor(stage: PoolStage, need: "objects" | "datasets") {
    this.#stage = stage;
    this.#need = need;
  }

  /** Clients that have not ended. */
  get runningCount(): number {
    return this.#runningCount;
  }

  /** No client begins another step. */
  stop(): void {
    this.#isStopping = true;
  }

  async repeat(label: string, gapMsMax: number, step: Step): Promise<void> {
    const { world, fleet } = this.#stage;
    const random = world.random(`${this.#need}/${label}`);
    const favourite = random.pick(fleet.hosts);
    this.#runningCount += 1;
    while (!this.#isStopping) {
      const up = fleet.everybody.filter(({ member }) => member?.[this.#need] !== undefined);
      const host =
        up.find((one) => one === favourite && random.chance(FAITHFUL_PROBABILITY)) ?? random.pick(up);
      if (host !== undefined) await step(host, random);
      await world.sleep(random.range(0, gapMsMax));
    }
    this.#runningCount -= 1;
  }
}
