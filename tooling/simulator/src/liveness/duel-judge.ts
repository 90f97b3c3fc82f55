/*
 * Judges elections while nothing changes: under one long fault, and after the last fault.
 *
 * A server that lives is replaced only by one that more voters reach. So a world that stays as it is has fewer such elections than
 * hosts. More of them are a duel, even if the volume has the space to outlast it. A server that the workload has paused looks dead to
 * everybody, so an election that begins meanwhile has a cause.
 */
import type { Fleet } from "../scenario/fleet.ts";
import type { Violation } from "../scenario/violation.ts";
import type { LogLine } from "../world/ports.ts";
import type { ProcessState } from "../world/process.ts";

/** Elections that a change itself may cost: bids that land late, a device that is slow before anybody has measured it. */
const SETTLING_COUNT = 2;

/** Counts the living servers that are replaced. */
export class DuelJudge {
  readonly #fleet: Fleet;
  readonly #onViolation: (violation: Violation) => void;
  #server: string | undefined;
  /** The processes whose latest election began against a running server. */
  readonly #challengers: Set<string> = new Set();
  #watched: { readonly circumstance: string; count: number } | undefined;

  constructor(fleet: Fleet, onViolation: (violation: Violation) => void) {
    this.#fleet = fleet;
    this.#onViolation = onViolation;
    fleet.listen((line) => this.#heard(line));
  }

  /** From now on the world stays as it is. */
  watch(circumstance: string): void {
    this.#watched = { circumstance, count: 0 };
  }

  /** The world changes, so elections have a cause. */
  rest(): void {
    this.#watched = undefined;
  }

  #heard({ process, facts }: LogLine): void {
    if (!("event" in facts)) return;
    if (facts.event === "server.opened") this.#opened(process);
    if (facts.event !== "election.started") return;
    if (this.#serverState() === "paused") this.#challengers.delete(process);
    else this.#challengers.add(process);
  }

  /** Undefined if the latest server is dead. */
  #serverState(): ProcessState | undefined {
    return this.#fleet.up().find(({ process }) => process?.name === this.#server)?.process?.state;
  }

  #opened(server: string): void {
    const isReplacedAlive = this.#challengers.delete(server) && this.#serverState() !== undefined;
    const watched = this.#watched;
    this.#server = server;
    if (watched === undefined || !isReplacedAlive) return;
    watched.count += 1;
    if (watched.count <= this.#fleet.hosts.length + SETTLING_COUNT) return;
    this.rest();
    const message = `${watched.count} living servers were replaced ${watched.circumstance}, and nothing else had changed`;
    this.#onViolation({ type: "duel", message });
  }
}
