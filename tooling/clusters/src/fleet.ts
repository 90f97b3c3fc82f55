/*
 * The hosts of a run with their workers. The fleet does what a watchdog would: it boots hosts that are off, and restarts those whose
 * worker has given up. On a site without a fence it also plays the operator, and confirms the end of members whose host has lost power.
 */
import { until } from "@holdfast/real-faults";
import type { Lab } from "./lab.ts";
import type { Host, Site } from "./site.ts";
import type { Message } from "./worker-protocol.ts";
import { Worker } from "./worker.ts";

/** Port of the members. */
const PORT = 7000;

/** An operator repeats a confirmation that got no answer, and looks at the quarantine, so often. Before the site's factor. */
const REPEAT_MS = 1000;

/** So many looks wait for the quarantine to empty. Ceph's fence waits 30 s for a watch to expire. */
const QUARANTINE_LOOKS = 90;

/** Enough if no death is to be confirmed. The blocks that a living member has written twice stay until it ends (F14). */
const LOOKS_WITHOUT_DEATHS = 5;

/** All hosts of a site. */
export class Fleet {
  /** Errors that ended a member or an attempt to open, by code. */
  readonly errors: Record<string, number> = {};
  /** Hosts that were restarted because they could not open the volume again. */
  restartCount = 0;
  /** The longest time that {@link goOnWithout} has waited. */
  longestHangMs = 0;
  readonly #lab: Lab;
  readonly #site: Site;
  readonly #notesPath: string;
  /** Of the hosts that are on. */
  readonly #workers: Map<Host, Worker> = new Map();
  readonly #unconfirmed: Set<string> = new Set();
  #bootCount = 0;
  #quarantinedBytes: number | undefined;

  constructor(lab: Lab, site: Site, notesPath: string) {
    this.#lab = lab;
    this.#site = site;
    this.#notesPath = notesPath;
  }

  /** Where the hosts send a continuous backup, if they can. */
  get backup(): string | undefined {
    return this.#site.sharesFiles === true ? `${this.#lab.directory}/backup/` : undefined;
  }

  /** The host whose member serves, as last reported. */
  get server(): Host | undefined {
    return [...this.#workers].find(([, worker]) => worker.isServing)?.[0];
  }

  async losePower(host: Host): Promise<void> {
    const worker = this.#workers.get(host);
    if (worker === undefined) return;
    this.#workers.delete(host);
    worker.noteKill();
    await host.losePower();
    if (this.#site.fence === "operator") for (const rid of worker.rids) this.#unconfirmed.add(rid);
  }

  async loseAllPower(): Promise<void> {
    await Promise.all(this.#site.hosts.map((host) => this.losePower(host)));
  }

  /** Freezes a host if it is on, and returns the function that thaws it. */
  freeze(host: Host): () => void {
    if (this.#workers.has(host)) host.freeze();
    return () => {
      if (this.#workers.has(host)) host.thaw();
    };
  }

  /** Resolves when each host has made all kinds of calls from now on. @throws Error if one does not. */
  async recover(): Promise<void> {
    for (const worker of this.#workers.values()) worker.forgetWork();
    const { hosts } = this.#site;
    try {
      await this.#lab.until("all hosts are at work", async () => {
        await Promise.all(hosts.map((host) => this.#keepRunning(host)));
        return hosts.every((host) => this.#workers.get(host)?.isAtWork);
      });
    } catch (cause) {
      throw this.#debtsBehind(cause);
    }
  }

  /** Resolves when all other hosts have made all kinds of calls while one hangs. @throws Error if they have not within `patienceMs`. */
  async goOnWithout(hung: Host, patienceMs: number): Promise<void> {
    const others = [...this.#workers].filter(([host]) => host !== hung).map(([, worker]) => worker);
    const beganMs = performance.now();
    const areAtWork = (): boolean => {
      this.#lab.signal.throwIfAborted();
      return others.every((worker) => worker.isAtWork);
    };
    // The first answers may be for calls that were done before the hang.
    for (let count = 0; count < 2; count += 1) {
      for (const worker of others) worker.forgetWork();
      const leftMs = Math.round(beganMs + patienceMs - performance.now());
      await until(`the others go on while the disk of ${hung.name} hangs`, areAtWork, leftMs).catch(
        (cause: unknown) => {
          throw this.#debtsBehind(cause);
        },
      );
    }
    this.longestHangMs = Math.max(this.longestHangMs, Math.round(performance.now() - beganMs));
  }

  /** Confirms the end of members whose host has lost power. Call it after {@link recover}: their last writes have landed by then. */
  confirmDeaths(): void {
    const [worker] = this.#workers.values();
    for (const rid of this.#unconfirmed) worker?.order({ type: "confirm", rid });
  }

  /** Gives the quarantine time to empty, and returns its size. */
  async settleQuarantine(): Promise<number | undefined> {
    const hasNoDeaths = this.#site.fence === "operator" && this.#unconfirmed.size === 0;
    const looksMax = hasNoDeaths ? LOOKS_WITHOUT_DEATHS : QUARANTINE_LOOKS;
    for (let look = 0; look < looksMax && this.#quarantinedBytes !== 0; look += 1) {
      this.confirmDeaths();
      const [worker] = this.#workers.values();
      worker?.order({ type: "measure" });
      await this.#lab.sleep(this.#site.timingFactor * REPEAT_MS);
    }
    return this.#quarantinedBytes;
  }

  /** Lets each worker finish its calls and close the volume. */
  async close(): Promise<void> {
    const workers = [...this.#workers.values()];
    for (const worker of workers) worker.order({ type: "end" });
    await this.#lab.until("all hosts close the volume", () =>
      workers.every((worker) => worker.hasClosed || worker.hasEnded),
    );
  }

  #debtsBehind(cause: unknown): Error {
    const owed = [...this.#workers].map(([{ name }, worker]) => `${name} owes [${worker.owed.join()}]`);
    return new Error(`${String(cause)}; ${owed.join(", ")}`, { cause });
  }

  async #keepRunning(host: Host): Promise<void> {
    if (this.#workers.get(host)?.hasEnded) {
      this.restartCount += 1;
      await this.losePower(host);
    }
    if (this.#workers.has(host)) return;
    this.#bootCount += 1;
    const name = `${host.name}-boot-${this.#bootCount}`;
    await host.boot();
    const options = { listen: `tls://${host.address}:${PORT}`, ...host.options };
    const worker = new Worker(
      await host.startWorker(),
      {
        type: "start",
        name,
        url: host.url,
        timingFactor: this.#site.timingFactor,
        backup: this.backup,
        options,
      },
      { notesPath: this.#notesPath, onMessage: (message) => this.#take(message) },
    );
    this.#workers.set(host, worker);
  }

  #take(message: Message): void {
    if (message.type === "failed") this.errors[message.code] = (this.errors[message.code] ?? 0) + 1;
    if (message.type === "confirmed") this.#unconfirmed.delete(message.rid);
    if (message.type === "measured") this.#quarantinedBytes = message.quarantinedBytes;
  }
}
