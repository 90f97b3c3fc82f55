/*
 * Judges elections while nothing changes: under one long fault, and after the last fault.
 *
 * A server that lives is replaced only by one that more voters reach. So a world that stays as it is has fewer such elections than
 * hosts. More of them are a duel, even if the volume has the space to outlast it.
 */
import type { Fleet } from "../scenario/fleet.ts";
import type { Violation } from "../scenario/violation.ts";
import type { LogLine } from "../world/ports.ts";

/** Elections that a change itself may cost: claims that land late, a device that is slow before anybody has measured it. */
const SETTLING_COUNT = 2;

/** Counts the living servers that are replaced. */
export class DuelJudge {
  readonly #fleet: Fleet;
  readonly #onViolation: (violation: Violation) => void;
  #server: string | undefined;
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

  #heard({ process: server, facts }: LogLine): void {
    if (!("event" in facts) || facts.event !== "server.opened") return;
    const former = this.#server;
    const watched = this.#watched;
    this.#server = server;
    if (watched === undefined || !this.#fleet.up().some(({ process }) => process?.name === former)) return;
    watched.count += 1;
    if (watched.count <= this.#fleet.hosts.length + SETTLING_COUNT) return;
    this.rest();
    const message = `${watched.count} living servers were replaced ${watched.circumstance}, and nothing else had changed`;
    this.#onViolation({ type: "duel", message });
  }
}
