/* A member's part in monitoring: it reports its own calls, remembers the servers that it has met, and asks for the figures of all. */
import type { Clock } from "@holdfast/environment";
import { CallMeter, type Tally, tallyBetween } from "@holdfast/item-store/internal";
import {
  ActivityReport,
  ClusterActivity,
  Command,
  EMPTY_BODY,
  Inventory,
  RelaxedNotice,
} from "@holdfast/volume/internal";
import type { ServerDirectory } from "../items/server-directory.ts";
import type { ServerLink } from "../link/server-link.ts";

/** A server that this member has met. */
export interface MetServer {
  readonly term: bigint;
  readonly rid: bigint;
  /** Milliseconds since 1970. */
  readonly metMs: number;
}

/** The parts of a member that {@link Monitoring} uses. */
export interface MonitoringParts {
  readonly clock: Clock;
  readonly link: ServerLink;
  readonly directory: ServerDirectory;
  readonly cachedBytes: () => number;
  /** The bytes that were written since the last report, by their cause. */
  readonly writtenBytes: Map<string, number>;
  readonly mayRelax: () => boolean;
}

/** The most servers that are remembered: enough to show that servers keep changing. */
const SERVERS_MAX = 16;

/** The monitoring of one member. */
export class Monitoring {
  readonly meter: CallMeter;
  readonly #parts: MonitoringParts;
  #servers: readonly MetServer[] = [];
  /** The counts at the last report. Undefined until a server asks. */
  #reported: Tally | undefined;
  #hasRelaxed = false;

  constructor(parts: MonitoringParts) {
    this.#parts = parts;
    this.meter = new CallMeter(parts.clock);
  }

  /** The last servers, newest first. */
  get servers(): readonly MetServer[] {
    return this.#servers;
  }

  /** The calls of all members. They are counted from the first time that any member asks. */
  async activity(): Promise<ClusterActivity> {
    return ClusterActivity.decode(await this.#parts.link.request(Command.activity, EMPTY_BODY));
  }

  /** The largest datasets, and the oldest copies. */
  async inventory(): Promise<Inventory> {
    const { link, directory } = this.#parts;
    return Inventory.decode(
      await directory.withTree(() => link.request(Command.inventory, EMPTY_BODY), undefined),
    );
  }

  /** Has the volume record that a backup was completed just now. */
  async backedUp(signal?: AbortSignal): Promise<void> {
    await this.#parts.link.request(Command.backedUp, EMPTY_BODY, signal);
  }

  /** Has the status show that this member has chosen relaxed durability. Idempotent. */
  noteRelaxed(): void {
    if (!this.#hasRelaxed) this.#tellRelaxed();
    this.#hasRelaxed = true;
  }

  /** Counts zeros that were appended to the volume's file. They do not pass the member's device. */
  noteGrowth(sizeBytes: number): void {
    const { writtenBytes } = this.#parts;
    writtenBytes.set("growth", (writtenBytes.get("growth") ?? 0) + sizeBytes);
  }

  /** Notes the server of a term. */
  meet(server: Omit<MetServer, "metMs">): void {
    if (this.#servers[0]?.term === server.term) return;
    if (this.#hasRelaxed) this.#tellRelaxed();
    this.#servers = [{ ...server, metMs: this.#parts.clock.wallMs() }, ...this.#servers].slice(
      0,
      SERVERS_MAX,
    );
  }

  /** Encodes the activity since the last report. The first one starts the meter. */
  report(): Uint8Array {
    this.meter.start();
    const later = this.meter.read();
    const tally = tallyBetween({ earlier: this.#reported ?? later, later });
    this.#reported = later;
    const { writtenBytes, cachedBytes } = this.#parts;
    const written = Array.from(writtenBytes, ([cause, sizeBytes]) => ({ cause, sizeBytes }));
    writtenBytes.clear();
    return ActivityReport.encode({ tally, cachedBytes: cachedBytes(), written });
  }

  /** Sends the unreported activity before the farewell. Leaving does not depend on the answer. */
  reportLast(): void {
    if (this.#reported !== undefined && this.#parts.link.failure === undefined)
      this.#parts.link.call(Command.lastActivity, this.report(), () => {});
  }

  /** Notifies the server of relaxed durability, without waiting for the answer. */
  #tellRelaxed(): void {
    const { link, mayRelax } = this.#parts;
    if (link.failure === undefined)
      link.call(Command.relaxed, RelaxedNotice.encode({ isHonoured: mayRelax() }), () => {});
  }
}
