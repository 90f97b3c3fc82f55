/* Works on jobs. An idle worker waits only to be woken, or for the time that it was told, so a wake that is lost leaves a job behind. */
import { sleep } from "@holdfast/environment";
import {
  type Ask,
  askQueue,
  changeJobs,
  type Outcome,
  parsed,
  type Roster,
  rosterKey,
  type Step,
  type StepRequest,
  type TakenJob,
} from "@holdfast/job-queue/internal";
import { PAUSE_MS, type QueueRun } from "./queue-run.ts";

const WORK_MS_MAX = 40;
const LATE_START_MS_MAX = 100;

/** Longer than the window of the rate limit, which would otherwise hide a hold that has no effect. */
const DELAY_MS = 300;

const THROWN_SHARE = 0.2;
const DELAYED_SHARE = 0.15;
const FAILED_SHARE = 0.2;
const LATE_START_SHARE = 0.3;
const REPEATED_SHARE = 0.3;
const DEATH_SHARE = 0.07;
const INTRUSION_SHARE = 0.1;

const IDENTITY = {
  process: { hostName: "", bootId: "", namespace: "0", pid: 0, startTime: "0" },
  leaseMs: 0,
};

/** One worker. Its first error ends it. Under limits it may also end with its jobs in hand. */
export class QueueWorker {
  readonly #run: QueueRun;
  readonly #name: string;
  readonly #ask: Ask;
  #stepsCount = 0;

  constructor(run: QueueRun, name: string) {
    this.#run = run;
    this.#name = name;
    this.#ask = askQueue(run.items);
  }

  async work(): Promise<void> {
    const { clock, random, judge, limits, count, court } = this.#run;
    let woken = Promise.withResolvers<void>();
    const waker = { wake: () => woken.resolve(), signal: undefined };
    let held: readonly TakenJob[] = [];
    let solo: StepRequest["solo"] = "pass";
    for (;;) {
      woken = Promise.withResolvers();
      const ends = held.map((job) => ({ ...job, outcome: this.#outcomeOf(job) }));
      const ended = ends.map(({ key, outcome }) => ({ key, outcome }));
      const request = this.#request({ ended, wantedCount: 3, solo });
      const holds = ends.some(({ outcome }) => outcome.type === "delayed" && outcome.holdsQueue === true);
      const took = limits?.stepping(this.#name, holds ? DELAY_MS : undefined);
      const step = judge.stepping();
      const { reply, wasShipped } = await judge.ending(ends, () => this.#ask("step", request, { waker }));
      // The notice of a cancel expires by the wall clock.
      for (const { id, key } of court.hasTrueClocks() ? held : [])
        if (reply.cancelled?.includes(key) !== true) judge.uncancelled(id, step);
      held = reply.taken;
      took?.(held.length);
      for (const job of held) judge.taken(job, step);
      count(held.length > 0 ? "queue jobs taken" : "queue worker idle");
      if (limits !== undefined && held.length > 0) {
        await this.#begin(held);
        if (random.chance(DEATH_SHARE)) return;
      }
      await this.#reclaim(reply);
      const isSure = wasShipped && solo === "pass" && !reply.hasSolo && reply.others.length === 0;
      solo = reply.hasSolo ? "take" : "pass";
      const { dueInMs = Infinity, trimInMs = Infinity } = reply;
      const waitMs = held.length > 0 ? random.range(0, WORK_MS_MAX) : Math.min(dueInMs, trimInMs);
      const limitMs = isSure ? waitMs : Math.min(waitMs, PAUSE_MS);
      const cancel =
        limitMs === Infinity ? undefined : clock.at(clock.now() + limitMs, () => woken.resolve());
      await woken.promise.finally(cancel);
    }
  }

  #request(wish: Partial<StepRequest>): StepRequest {
    const number = (this.#stepsCount += 1);
    const usual = { ended: [], running: [], wantedCount: 0, solo: "pass", isRenewalDue: false } as const;
    return { worker: this.#name, number, claimant: { ...IDENTITY, beat: number }, ...usual, ...wish };
  }

  /** A JSON text that no other attempt of a job has. */
  get #mark(): string {
    return `"${this.#name}/${this.#stepsCount}"`;
  }

  #outcomeOf({ keepsResult }: TakenJob): Outcome {
    const { random } = this.#run;
    if (random.chance(THROWN_SHARE)) return { type: "threw", reason: { error: "" } };
    if (keepsResult !== true) return { type: "done" };
    if (random.chance(DELAYED_SHARE))
      return { type: "delayed", delayMs: DELAY_MS, holdsQueue: random.chance(0.5) };
    if (random.chance(FAILED_SHARE)) return { type: "threw", reason: { error: this.#mark }, isFinal: true };
    return { type: "done", result: this.#mark };
  }

  /** Begins the handlers, some of them only after a further step. */
  async #begin(held: readonly TakenJob[]): Promise<void> {
    const { random, clock, judge, limits } = this.#run;
    if (random.chance(LATE_START_SHARE)) {
      const [running, text] = [held.map(({ key }) => key), this.#mark];
      for (const { id } of held) judge.reporting(id, text);
      const progress = running.map((key) => ({ key, text }));
      const request = this.#request({ running, progress, unbegunCount: held.length });
      // A worker sends a step again if its answer is lost.
      do await this.#ask("step", request);
      while (random.chance(REPEATED_SHARE));
      await sleep(clock, random.range(0, LATE_START_MS_MAX));
    }
    for (const job of held) {
      limits?.begin();
      if (random.chance(INTRUSION_SHARE)) await this.#intrude(job);
    }
  }

  /** Sends what a worker may still send that has lost this job and its roster. None of it may count. */
  async #intrude({ id, key, attempt }: TakenJob): Promise<void> {
    const [worker, text] = ["former", '"too late"'];
    const ended = [{ key, outcome: { type: "done", result: text } }] as const;
    await this.#ask("step", this.#request({ worker, ended, progress: [{ key, text }] }));
    const [isChanged] = await changeJobs(this.#ask, [{ update: id, text, holder: { worker, attempt } }]);
    if (isChanged === true) this.#run.court.complain(`a worker without the job ${id} changed its data`);
  }

  async #reclaim({ others }: Step): Promise<void> {
    const { items, court } = this.#run;
    for (const worker of others) {
      if (court.isAlive(worker)) continue;
      const roster = parsed<Roster>(await items.as("text").get(rosterKey(worker)));
      if (roster !== undefined) await this.#ask("reclaim", { worker, beat: roster.beat, error: "gone" });
    }
  }
}
