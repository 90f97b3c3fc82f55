/*
 * Explains why a command that becomes a member finds no server, from the last relevant warning of its membership. Warnings that always
 * concern the user are printed at once.
 */
import {
  deviceTroubleOf,
  type Logger,
  messageOf,
  pathOperand,
  suggestedCommand,
} from "@holdfast/environment/internal";
import { noticeOf } from "@holdfast/volume-node";

/** Events that are printed although the command continues. */
const TOLD: ReadonlySet<unknown> = new Set(["volume.is-copy"]);

/** Events whose message says why a voter does not campaign. */
const ABSTENTIONS: ReadonlySet<unknown> = new Set([
  "election.server-stays",
  "election.host-only",
  "election.held",
]);

/** Callbacks for the warnings of a command's membership. */
export interface OpeningDiagnosticsOptions {
  readonly url: string;
  /** Prints a warning for the user. */
  readonly tell: (message: string) => void;
  /** Called once if this command recovers the writes of an evicted member. */
  readonly onRecovery: () => void;
  /** Called with the remaining time of the server's wait for a silent member, in milliseconds. */
  readonly onLongWait?: (remainingMs: number) => void;
}

/** A logger that remembers why the opening waits, for the timeout error. */
export class OpeningDiagnostics implements Logger {
  readonly #options: OpeningDiagnosticsOptions;
  #latest: string | undefined;
  /** Why this command does not take the server's role itself. */
  #abstention: string | undefined;
  /** A failure of the device during the election. It is reported in preference to later warnings, which it causes. */
  #electionFailure: string | undefined;
  #hasRecovered = false;

  constructor(options: OpeningDiagnosticsOptions) {
    this.#options = options;
  }

  /** The latest known reason why the opening waits, as text for the user; undefined if none is known. */
  get latest(): string | undefined {
    if (this.#electionFailure !== undefined) return this.#electionFailure;
    if (this.#abstention === undefined) return this.#latest;
    return this.#latest === undefined ? this.#abstention : `${this.#latest}; ${this.#abstention}`;
  }

  debug(): void {}

  info(): void {}

  error(): void {}

  warn(facts: object, message: string): void {
    const { event, remainingMs, err } = facts as Readonly<Record<string, unknown>>;
    const notice = TOLD.has(event) ? message : noticeOf(this.#options.url, facts);
    if (notice !== undefined) this.#options.tell(notice);
    if (event === "member.evicted" && !this.#hasRecovered) {
      this.#hasRecovered = true;
      this.#options.onRecovery();
    }
    if (event === "member.awaited") this.#options.onLongWait?.(Number(remainingMs));
    const trouble = event === "election.failed" ? deviceTroubleOf(err) : undefined;
    if (trouble !== undefined)
      this.#electionFailure = `the device refuses the election of a server: ${trouble.message}`;
    if (ABSTENTIONS.has(event)) this.#abstention = message;
    this.#latest = this.#obstacleOf(facts) ?? this.#latest;
  }

  #obstacleOf(facts: object): string | undefined {
    const { event, missing, votes, refusal, isProven, address, err } = facts as Readonly<
      Record<string, unknown>
    >;
    switch (event) {
      case "election.short-of-votes":
        return `${String(votes)} voters must agree to elect a server, but only ${String(missing)} took part, including this command: start more members, or lower the number with "holdfast tune ${suggestedCommand([pathOperand(this.#options.url)])} --votes 1 --offline"`;
      case "session.refused":
        if (isProven === true) return `the server does not admit this command now (${String(refusal)})`;
        return `the process at the server's address refused this command (${String(refusal)}): it serves another volume, or the key on this device differs from the server's key`;
      case "session.dial-failed":
        return `the address of the last server does not answer: ${messageOf(err)}${isOfThisHost(address) ? ELSEWHERE : ""}`;
      case "session.find-failed":
        return `cannot read the server's address from the device: ${messageOf(err)}`;
      case "terms.renewal-waits":
        return `its terms are used up, and ${messageOf(err)}`;
      default:
        return undefined;
    }
  }
}

/** Advice for a server that may run in another container or on another host. */
const ELSEWHERE =
  ". If it runs in another container, give both containers write access to the volume's folder, not only to the file; otherwise start the members with --listen auto, or another address that all of them can reach";

function isOfThisHost(address: unknown): boolean {
  return String(address).startsWith("tcp:");
}
