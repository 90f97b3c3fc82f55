/* The procedure of queues on a map, with a clock that the test sets. */
import type { ProcedureItems } from "@holdfast/item-store/internal";
import {
  type Ask,
  changeJobs,
  type EventBatch,
  EVENTS_KEY,
  executeQueueRequest,
  type NewJob,
  type Outcome,
  parsed,
  type Rules,
  type Step,
  type StepRequest,
  type StoredEvent,
  type TakenJob,
} from "../src/internal.ts";

const IDENTITY = {
  process: { hostName: "host", bootId: "", namespace: "0", pid: 1, startTime: "0" },
  leaseMs: 1000,
};

/** The rules of a job that uses nothing special. */
export const RULES: Rules = { attempts: 3, backoffMs: 0, keepIdMs: 0 };

/** A job that has its id as its data. */
export function jobOf(id: string, more: Partial<NewJob> = {}): NewJob {
  return { id, rules: RULES, dueAtMs: 1000, text: JSON.stringify(id), isNamed: true, ...more };
}

/** The same outcome for all these jobs. */
export function endedAs(outcome: Outcome, jobs: readonly TakenJob[]): { key: string; outcome: Outcome }[] {
  return jobs.map(({ key }) => ({ key, outcome }));
}

/** One queue. */
export class MemoryQueue {
  nowMs = 1000;
  /** The keys that were read, and those that scans have passed, also deleted ones. */
  touchedCount = 0;
  readonly rows: Map<string, string | undefined> = new Map();
  /** What a watch would have seen. */
  readonly events: StoredEvent[] = [];
  readonly #endsMs: Map<string, number> = new Map();
  #stepsCount = 0;

  readonly ask: Ask = async (verb, input) => {
    const { reply } = await executeQueueRequest(this.items, JSON.stringify([verb, input]));
    return { reply: JSON.parse(reply), wasShipped: true, slowdown: 1 };
  };

  get items(): ProcedureItems {
    const { rows } = this;
    for (const [key, endMs] of this.#endsMs) if (endMs <= this.nowMs) rows.set(key, undefined);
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
      put: (key, value, expiresMs) => {
        rows.set(key, value);
        if (expiresMs === undefined) this.#endsMs.delete(key);
        else this.#endsMs.set(key, this.nowMs + expiresMs);
        if (key === EVENTS_KEY) for (const event of parsed<EventBatch>(value)[1]) this.events.push(event);
      },
      delete: (key) => void rows.set(key, undefined),
      useReserve: () => {},
    };
  }

  /** The items that belong to jobs. */
  async jobItems(): ReturnType<ProcedureItems["scan"]> {
    const all = await this.items.scan({ from: "q/", to: "q0", limit: Infinity });
    return all.filter(({ key }) => !/^q\/(state|claim|events)/.test(key));
  }

  add(ids: Iterable<string>, rules?: Partial<Rules>, more?: Partial<NewJob>): Promise<readonly boolean[]> {
    return changeJobs(
      this.ask,
      Array.from(ids, (id) => ({ add: jobOf(id, { rules: { ...RULES, ...rules }, ...more }) })),
    );
  }

  /** Takes the jobs that are due, and ends them alike. */
  async run(outcome: Outcome, wish?: Partial<StepRequest>): Promise<Step> {
    const { taken } = await this.step({ wantedCount: 1000 });
    return await this.step({ ended: endedAs(outcome, taken), wantedCount: 0, ...wish });
  }

  /** A request for a step of one worker. */
  stepOf(wish: Partial<StepRequest>): StepRequest {
    this.#stepsCount += 1;
    const number = this.#stepsCount;
    const usual = { ended: [], running: [], wantedCount: 1, solo: "pass", isRenewalDue: false } as const;
    return { worker: "w", number, claimant: { ...IDENTITY, beat: number }, ...usual, ...wish };
  }

  async step(wish: Partial<StepRequest>): Promise<Step> {
    return (await this.ask("step", this.stepOf(wish))).reply;
  }
}
