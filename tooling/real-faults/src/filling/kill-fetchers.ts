/*
 * An object is read through a cache while the process that fetches it is killed again and again, and the server too.
 */
import { randomInt } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import type { SeenRequest } from "@holdfast/test-origin";
import { PATIENCE_MS, until } from "../until.ts";
import { type Actor, Cast } from "./cast.ts";
import { type Fetch, FetchJudge } from "./fetch-judge.ts";
import { FETCHER_HEADER, OBJECT } from "./orders.ts";
import { md5sumOnMount, randomRanges, type Workload } from "./workloads.ts";

const PROGRESS_MS = 5000;

/** How a run goes. */
export interface FetcherKillsOptions {
  /** An empty directory for the volume and the log. */
  readonly directory: string;
  readonly sizeBytes: number;
  readonly readers: number;
  /** Fetchers that are started in one batch. */
  readonly spares: number;
  /** The time from a fetcher's first request for data to its kill lies between these. */
  readonly lifeMsMin: number;
  readonly lifeMsMax: number;
  /** The pause between two kills of the server. */
  readonly serverLifeMs: number;
  /** True: md5sum reads through a mount, instead of `readers` processes through the library. */
  readonly isMounted: boolean;
  /** Slows each answer of the origin down, so that a small object outlasts several fetchers. */
  readonly bytesPerSecond?: number;
  readonly onProgress?: (progress: { readonly readBytes: number; readonly fetcherKills: number }) => void;
}

/** What happened in a run in which every byte was right and no read failed. */
export interface FetcherKillsVerdict {
  readonly durationMs: number;
  readonly fetcherKills: number;
  readonly serverKills: number;
  /** The median time between two kills of fetchers. */
  readonly killGapMs: number | undefined;
  readonly fetchedBytes: number;
  /** Of any one range. */
  readonly mostFetches: number;
  /** Fetches that no kill explains. */
  readonly faults: readonly string[];
}

/** Makes a run and judges it. @throws Error when a byte is wrong, a process fails, or the readers are stuck. */
export async function killFetchers(options: FetcherKillsOptions): Promise<FetcherKillsVerdict> {
  const cast = await Cast.prepare(options.directory, options.sizeBytes);
  try {
    return await new Run(cast, options).run();
  } finally {
    await cast.close();
  }
}

class Run {
  readonly #cast: Cast;
  readonly #options: FetcherKillsOptions;
  readonly #judge: FetchJudge;
  readonly #over: AbortController = new AbortController();
  readonly #killTimesMs: number[] = [];
  readonly #awaitedFetches: (() => void)[] = [];
  #serverKills = 0;

  constructor(cast: Cast, options: FetcherKillsOptions) {
    this.#cast = cast;
    this.#options = options;
    this.#judge = new FetchJudge(options.sizeBytes);
    cast.origin.behave = (request) => {
      if (!isForData(request)) return undefined;
      for (const resolve of this.#awaitedFetches.splice(0)) resolve();
      return { bytesPerSecond: options.bytesPerSecond ?? Infinity };
    };
  }

  async run(): Promise<FetcherKillsVerdict> {
    const cast = this.#cast;
    const servers = [await cast.start("server"), await cast.start("server")];
    const workload = this.#options.isMounted
      ? await md5sumOnMount(cast)
      : await randomRanges(cast, this.#options, (read) => this.#judge.wasRead(read));
    const beganMs = performance.now();
    try {
      await Promise.race([
        workload.read(),
        cast.failure,
        this.#killFetchers(workload),
        this.#killServers(servers),
        this.#watch(workload),
      ]);
      return this.#verdict(performance.now() - beganMs);
    } finally {
      this.#over.abort();
      await workload.close();
    }
  }

  async #killFetchers(workload: Workload): Promise<never> {
    for (;;) {
      const fetches = this.#nextFetch();
      const fetcher = await workload.nextFetcher();
      this.#judge.turnBegan(fetcher.pid);
      await fetches;
      await this.#sleep(randomInt(this.#options.lifeMsMin, this.#options.lifeMsMax + 1));
      fetcher.signal("SIGKILL");
      this.#killTimesMs.push(performance.now());
    }
  }

  async #killServers(servers: Actor[]): Promise<never> {
    for (;;) {
      await this.#sleep(this.#options.serverLifeMs);
      const server = await until("a server", async () => {
        const answers = await Promise.all(servers.map((each) => each.ask("is-serving")));
        return servers[answers.indexOf(true)];
      });
      // A server without claims would have little to lose.
      await this.#nextFetch();
      server.signal("SIGKILL");
      this.#judge.serverKilled();
      this.#serverKills += 1;
      servers[servers.indexOf(server)] = await this.#cast.start("server");
    }
  }

  async #watch(workload: Workload): Promise<never> {
    let last = { readBytes: 0, atMs: performance.now() };
    while (performance.now() - last.atMs < 2 * PATIENCE_MS) {
      await this.#sleep(PROGRESS_MS);
      const readBytes = await workload.readBytes();
      if (readBytes > last.readBytes) last = { readBytes, atMs: performance.now() };
      this.#options.onProgress?.({ readBytes, fetcherKills: this.#killTimesMs.length });
    }
    throw new Error(`the readers are stuck after ${last.readBytes} bytes`);
  }

  #verdict(durationMs: number): FetcherKillsVerdict {
    const requests = this.#cast.origin.requests.filter(isForData);
    const times = this.#killTimesMs;
    const gapsMs = times.slice(1).map((ms, index) => Math.round(ms - (times[index] ?? ms)));
    return {
      durationMs: Math.round(durationMs),
      fetcherKills: times.length,
      serverKills: this.#serverKills,
      killGapMs: gapsMs.sort((a, b) => a - b)[gapsMs.length >> 1],
      fetchedBytes: requests.reduce((sum, { sentBytes }) => sum + sentBytes, 0),
      ...this.#judge.verdict(requests.map(fetchOf)),
    };
  }

  #nextFetch(): Promise<void> {
    return new Promise((resolve) => this.#awaitedFetches.push(resolve));
  }

  #sleep(ms: number): Promise<void> {
    return sleep(ms, undefined, { signal: this.#over.signal });
  }
}

/** False for the requests of a look-up or a warm-up. */
export function isForData({ method, name, headers }: SeenRequest): boolean {
  return method === "GET" && name === OBJECT && headers.range !== "bytes=0-0";
}

function fetchOf({ start, sentBytes, headers }: SeenRequest): Fetch {
  return { start, end: start + sentBytes, pid: Number(headers[FETCHER_HEADER]) || undefined };
}
