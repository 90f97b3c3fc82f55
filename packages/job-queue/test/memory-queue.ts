/* The procedure of queues on a map, with a clock that the test sets. */
import type { ProcedureItems } from "@holdfast/item-store/internal";
import { type Ask, executeQueueRequest, type Step, type StepRequest } from "../src/internal.ts";

const CLAIMANT = {
  process: { hostName: "host", bootId: "", namespace: "0", pid: 1, startTime: "0" },
  leaseMs: 1000,
};

/** One queue. */
export class MemoryQueue {
  nowMs = 1000;
  /** The keys that were read, and those that scans have passed, also deleted ones. */
  touchedCount = 0;
  readonly rows: Map<string, string | undefined> = new Map();
  #stepsCount = 0;

  readonly ask: Ask = async (verb, input) => {
    const { reply } = await executeQueueRequest(this.items, JSON.stringify([verb, input]));
    return { reply: JSON.parse(reply), wasShipped: true, slowdown: 1 };
  };

  get items(): ProcedureItems {
    const { rows } = this;
    return {
      nowMs: this.nowMs,
      getMany: async (keys) => {
        this.touchedCount += keys.length;
        return keys.map((key) => rows.get(key));
      },
      scan: async ({ from, to, limit }) => {
        const found = [];
        for (const key of [...rows.keys()].filter((each) => each >= from && each <= to).sort()) {
          if (found.length === limit) break;
          const value = rows.get(key);
          this.touchedCount += 1;
          if (value !== undefined) found.push({ key, value });
        }
        return found;
      },
      put: (key, value) => void rows.set(key, value),
      delete: (key) => void rows.set(key, undefined),
      useReserve: () => {},
    };
  }

  /** A request for a step of one worker. */
  stepOf(wish: Partial<StepRequest>): StepRequest {
    this.#stepsCount += 1;
    const number = this.#stepsCount;
    const usual = { ended: [], running: [], wantedCount: 1, solo: "pass", isRenewalDue: false } as const;
    return { worker: "w", number, claimant: { ...CLAIMANT, beat: number }, ...usual, ...wish };
  }

  async step(wish: Partial<StepRequest>): Promise<Step> {
    return (await this.ask("step", this.stepOf(wish))).reply;
  }
}
