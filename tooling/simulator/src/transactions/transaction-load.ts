/*
 * Clients that run transactions with range reads and lifetimes, and long scans, while the faults of the run strike. All their calls form
 * one history, which must be strictly serializable.
 */
import type { ObjectStage } from "../objects/store-access.ts";
import { type RunConfig, USUAL_MIB } from "../plan/run-config.ts";
import type { TransactionsConfig } from "../plan/transactions-config.ts";
import { ClientPool } from "../scenario/client-pool.ts";
import type { Host } from "../scenario/fleet.ts";
import type { Violation } from "../scenario/violation.ts";
import type { RandomStream } from "../world/random-stream.ts";
import { ItemCalls } from "./item-calls.ts";
import { countTogether, mayCount, raceCounter, raceEnd } from "./lifetime-plays.ts";
import type { Play } from "./play.ts";
import { audit, book, exchange, keepApart } from "./range-plays.ts";
import { type Room, roomOf, spanOf } from "./rooms.ts";
import { scanAmongMoves, scanSlowly, writeBulk } from "./scan-plays.ts";

/** What the load works with. */
export interface TransactionLoadOptions extends ObjectStage {
  readonly config: RunConfig;
}

const THINK_MS_MAX = 120;
const SCAN_GAP_MS_MAX = 400;
const SPREAD_MS_MIN = 0.2;
const SPREAD_MS_MAX = 12;

/** The share of calls that go through any member instead of the room's own. More would get a cached range served, or end each split. */
const STRAY_SHARES: Readonly<Record<TransactionsConfig["layout"], number>> = {
  cached: 0.06,
  served: 1,
  split: 0.002,
};

/** Only writers make a range served. */
const READERS_STRAY_FACTOR = 5;

/** The transactions of one run. */
export class TransactionLoad {
  readonly calls: ItemCalls;
  readonly #options: TransactionLoadOptions;
  readonly #config: TransactionsConfig;
  readonly #clients: ClientPool;
  readonly #rooms: readonly Room[];

  constructor(options: TransactionLoadOptions) {
    const { transactions, volume } = options.config;
    const { layout, clientCount } = transactions;
    this.#options = options;
    this.#config = transactions;
    this.calls = new ItemCalls(options, volume.sizeMiB === USUAL_MIB);
    this.#clients = new ClientPool(options, "datasets");
    const roomCount = Math.min(clientCount, layout === "served" ? 1 : 2);
    this.#rooms = Array.from({ length: roomCount }, (_, index) => roomOf(index, transactions));
  }

  /** Clients that have not ended. */
  get runningCount(): number {
    return this.#clients.runningCount;
  }

  start(): void {
    const { clientCount } = this.#config;
    if (clientCount === 0) return;
    for (let client = 0; client < clientCount; client++)
      void this.#clients.repeat(`transactions-${client}`, THINK_MS_MAX, (host, random) =>
        this.#perform(this.#playOf(client, host, random)),
      );
    let isFilled = false;
    void this.#clients.repeat("scans", SCAN_GAP_MS_MAX, async (host, random) => {
      const play = this.#playOf(0, host, random);
      if (!isFilled) await writeBulk(play, play.room.bulk);
      isFilled = true;
      if (!this.#awaitsSplit(play)) await scanSlowly(play);
    });
  }

  /** No client begins another play. */
  stop(): void {
    this.#clients.stop();
  }

  /** After the faults: every member reads every shelf. */
  async readAll(hosts: readonly Host[]): Promise<void> {
    const spans = this.#rooms.flatMap(({ span, shelves }) => [span, ...shelves.slice(2).map(spanOf)]);
    for (const host of hosts.filter(({ member }) => member?.datasets !== undefined))
      for (const span of spans) await this.calls.read(host, "final scan", (reads) => reads.scan(span));
  }

  violations(): readonly Violation[] {
    return this.calls.history.violations();
  }

  #perform(play: Play): Promise<void> {
    if (this.#awaitsSplit(play)) return keepApart(play);
    if (this.#options.config.hasLane === true && mayCount(play) && play.random.chance(0.4))
      return countTogether(play);
    const dice = play.random.unit();
    if (dice < 0.3) return book(play);
    if (dice < 0.42) return audit(play);
    if (dice < 0.52) return scanAmongMoves(play);
    if (dice < 0.58) return exchange(play);
    return dice > 0.92 && this.#config.isExpiring ? raceCounter(play) : raceEnd(play);
  }

  #awaitsSplit({ room }: Play): boolean {
    return this.#config.layout === "split" && this.calls.ranges.of(room.span.first) !== "split";
  }

  /** @param fallback - Stands in for a member that is down. */
  #playOf(client: number, fallback: Host, random: RandomStream): Play {
    const { world, counters, fleet } = this.#options;
    const index = client % this.#rooms.length;
    const host = (strayFactor = 1): Host => {
      const isStray = random.chance(strayFactor * STRAY_SHARES[this.#config.layout]);
      const chosen = isStray ? random.pick(fleet.up()) : fleet.hosts.at(-1 - index);
      return chosen?.member === undefined ? fallback : chosen;
    };
    return {
      world,
      counters,
      config: this.#config,
      calls: this.calls,
      random,
      room: roomOf(index, this.#config),
      host: () => host(),
      reader: () => host(READERS_STRAY_FACTOR),
      spreadMs: SPREAD_MS_MIN * (SPREAD_MS_MAX / SPREAD_MS_MIN) ** random.unit(),
    };
  }
}
