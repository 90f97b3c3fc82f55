/*
 * One browser that sends a request after the other, and judges each answer.
 *
 * Each of its counters goes up by one for each request. A request whose worker was killed may have counted or not.
 */
import { request } from "node:http";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";

/** An answer that has arrived whole. */
export interface Answer {
  readonly status: number;
  readonly cookie: string | undefined;
  readonly body: string;
}

type Counts = Readonly<Record<(typeof COUNTERS)[number] | "total", number>>;

const COUNTERS = ["session", "limit", "own"] as const;

/** Longer than the longest pause, and a fail-over. */
const ANSWER_MS = 120_000;
const THINK_MS = 20;

class NoAnswerError extends Error {}

/** Undefined if the connection broke. @throws Error if no answer comes in time. */
export function ask(url: string, method: string, cookie?: string): Promise<Answer | undefined> {
  return new Promise((resolve, reject) => {
    const signal = AbortSignal.timeout(ANSWER_MS);
    const broken = (): void =>
      signal.aborted ? reject(new NoAnswerError(`no answer for ${url}`)) : resolve(undefined);
    const headers = cookie === undefined ? {} : { cookie };
    request(url, { method, headers, signal, agent: false }, (response) => {
      const given = response.headers["set-cookie"]?.[0]?.split(";")[0];
      text(response).then(
        (body) => resolve({ status: response.statusCode ?? 0, cookie: given, body }),
        broken,
      );
    })
      .on("error", broken)
      .end();
  });
}

/** One browser. */
export class Visitor {
  /** The names of the jobs whose requests were answered. */
  readonly acknowledged: string[] = [];
  /** The values of the counter that all share. */
  readonly totals: number[] = [];
  /** The names of the jobs whose connections stayed open without an answer. */
  readonly unanswered: string[] = [];
  readonly problems: string[] = [];
  brokenCount = 0;
  worstMs = 0;
  readonly #name: string;
  readonly #origin: string;
  #cookie: string | undefined;
  #last: Counts = { session: 0, limit: 0, own: 0, total: 0 };
  /** Requests without an answer since the last one that had one. */
  #doubtCount = 0;

  constructor(name: string, origin: string) {
    this.#name = name;
    this.#origin = origin;
  }

  /** Visits until the signal aborts. */
  async run(ending: AbortSignal): Promise<void> {
    for (let number = 1; !ending.aborted; number += 1) {
      const job = `${this.#name}/${number}`;
      await this.#visit(job).catch((error: unknown) => {
        if (!(error instanceof NoAnswerError)) throw error;
        this.unanswered.push(job);
      });
      await sleep(THINK_MS);
    }
  }

  async #visit(job: string): Promise<void> {
    const startMs = performance.now();
    const answer = await ask(`${this.#origin}/visit/${job}`, "POST", this.#cookie);
    this.worstMs = Math.max(this.worstMs, performance.now() - startMs);
    if (answer?.status !== 200) {
      this.#doubtCount += 1;
      if (answer === undefined) this.brokenCount += 1;
      else this.problems.push(`${job}: status ${answer.status}: ${answer.body.slice(0, 400)}`);
      return;
    }
    const counts = JSON.parse(answer.body) as Counts;
    for (const name of COUNTERS) {
      const step = counts[name] - this.#last[name];
      if (!(step >= 1 && step <= 1 + this.#doubtCount))
        this.problems.push(
          `${job}: "${name}" went up by ${step} after ${this.#doubtCount} requests in doubt`,
        );
    }
    this.#cookie = answer.cookie ?? this.#cookie;
    this.#last = counts;
    this.#doubtCount = 0;
    this.acknowledged.push(job);
    this.totals.push(counts.total);
  }
}
