/*
 * An object is read through a cache while the process that fetches it is killed again and again, and the server too.
 */
import { randomInt } from "node:crypto";
import { EventEmitter, once } from "node:events";
import { availableParallelism } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import type { SeenRequest } from "@holdfast/test-origin";
import { PATIENCE_MS, until } from "../until.ts";
import { type Actor, Cast } from "./cast.ts";
import { type Fetch, FetchJudge } from "./fetch-judge.ts";
import { FETCHER_HEADER, OBJECT, type Span } from "./orders.ts";

const PROGRESS_MS = 5000;

/** How a run goes. */
export interface FetcherKillsOptions {
  /** An empty directory for the volume and the log. */
  readonly directory: string;
  readonly sizeBytes: number;
  readonly readers: number;
  /** Fetchers that are started in one batch. */
  readonly spares: number;
  /** The time between two kills of fetchers lies between these, if the next one begins to fetch in time. */
  readonly lifeMsMin: number;
  readonly lifeMsMax: number;
  /** The pause between two kills of the server. */
  readonly serverLifeMs: number;
  /** Slows each answer of the origin down, so that a small object outlasts several fetchers. */
  readonly bytesPerSecond: number;
}

/** What happened in a run in which every byte was right and no read failed. */
export interface FetcherKillsVerdict {
  readonly fetcherKills: number;
  readonly serverKills: number;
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
  readonly #fetches: EventEmitter = new EventEmitter();
  #fetcherKills = 0;
  #serverKills = 0;
  #lastKillMs = -Infinity;
  #readBytes = 0;

  constructor(cast: Cast, options: FetcherKillsOptions) {
    this.#cast = cast;
    this.#options = options;
    this.#judge = new FetchJudge(options.sizeBytes);
    cast.origin.behave = (request) => {
      if (!isForData(request)) return undefined;
      this.#fetches.emit("any");
      this.#fetches.emit(String(fetchOf(request).pid));
      return { bytesPerSecond: options.bytesPerSecond };
    };
  }

  async run(): Promise<FetcherKillsVerdict> {
    const cast = this.#cast;
    const servers = [await cast.start("server"), await cast.start("server")];
    const onRead = (read: Span): void => {
      this.#readBytes += read.end - read.start;
      this.#judge.wasRead(read);
    };
    const readers = await Promise.all(
      Array.from({ length: this.#options.readers }, () => cast.start("reader", onRead)),
    );
    try {
      await Promise.race([
        Promise.all(readers.map((reader) => reader.ask("read"))),
        cast.failure,
        this.#killFetchers(),
        this.#killServers(servers),
        this.#watch(),
      ]);
      const faults = this.#judge.faultsIn(cast.origin.requests.filter(isForData).map(fetchOf));
      return { fetcherKills: this.#fetcherKills, serverKills: this.#serverKills, faults };
    } finally {
      this.#over.abort();
    }
  }

  async #killFetchers(): Promise<never> {
    for (;;) {
      for (const fetcher of await this.#startSpares()) {
        const fetches = this.#nextFetch(fetcher.pid);
        this.#judge.turnBegan(fetcher.pid);
        await Promise.all([fetcher.ask("fill"), fetches]);
        await this.#sleep(this.#drawLifeMs());
        fetcher.signal("SIGKILL");
        this.#fetcherKills += 1;
        this.#lastKillMs = performance.now();
      }
    }
  }

  /** A process takes longer to start than a fetcher lives. Nothing is fetched meanwhile, so every byte arrives under kills. */
  async #startSpares(): Promise<readonly Actor[]> {
    const spares: Actor[] = [];
    let begunCount = 0;
    const loop = async (): Promise<void> => {
      while (begunCount++ < this.#options.spares) spares.push(await this.#cast.start("fetcher"));
    };
    // A starting process often waits for the server's commits.
    await Promise.all(Array.from({ length: 2 * availableParallelism() }, loop));
    return spares;
  }

  /** The take-over counts towards the gap. After one that used it all up the gap begins anew, or a slow machine would never advance. */
  #drawLifeMs(): number {
    const { lifeMsMin, lifeMsMax } = this.#options;
    const leftMs = Math.floor(this.#lastKillMs + lifeMsMax - performance.now());
    return randomInt(lifeMsMin, (leftMs < lifeMsMin ? lifeMsMax : leftMs) + 1);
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

  async #watch(): Promise<never> {
    let last = { readBytes: 0, atMs: performance.now() };
    while (performance.now() - last.atMs < 2 * PATIENCE_MS) {
      await this.#sleep(PROGRESS_MS);
      if (this.#readBytes > last.readBytes) last = { readBytes: this.#readBytes, atMs: performance.now() };
    }
    throw new Error(`the readers are stuck after ${last.readBytes} bytes`);
  }

  /** The requests of a killed process may still arrive, so a turn waits for those of its own `pid`. */
  #nextFetch(pid: number | "any" = "any"): Promise<unknown> {
    return once(this.#fetches, String(pid), { signal: this.#over.signal });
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
