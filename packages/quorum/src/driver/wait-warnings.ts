/*
 * Logs why a voter without a server does not run for server, and what an operator can do.
 */
import { LogLimit } from "@holdfast/environment/stable";
import type { CampaignEffect, CampaignWait } from "../campaign.ts";
import type { Hint, VoterPlace } from "../hint.ts";
import { DEFAULT_REMEDIES, type QuorumRemedies } from "../remedies.ts";
import type { QuorumPorts } from "./block-io.ts";

/** A reason to wait. */
type Wait = CampaignWait | Extract<CampaignEffect, { type: "short-of-votes" }>;

/** The voter that waits. */
interface Waiter {
  readonly rid: bigint;
  readonly address: () => string;
  readonly network?: VoterPlace | undefined;
  readonly remedies?: QuorumRemedies | undefined;
}

/** The warnings of one voter. Each reason is logged at once, then once a minute. */
export class WaitWarnings {
  readonly #voter: Waiter;
  readonly #remedies: QuorumRemedies;
  readonly #ports: QuorumPorts;
  readonly #byEvent: Map<string, LogLimit> = new Map();

  constructor(voter: Waiter, ports: QuorumPorts) {
    this.#voter = voter;
    this.#remedies = voter.remedies ?? DEFAULT_REMEDIES;
    this.#ports = ports;
  }

  /** Logs a reason. */
  warn(wait: Wait): void {
    switch (wait.type) {
      case "short-of-votes":
        return this.#tell(
          { event: "election.short-of-votes", missing: wait.missing, votes: wait.votes },
          "there is no server, and too few voters are running to elect one: start more voters, or lower the required votes",
        );
      case "server-stays": {
        const { server, reaching, following } = wait;
        const remedy = this.#remedyFor(server);
        return this.#tell(
          {
            event: "election.server-stays",
            server: server.rid,
            address: server.address,
            reaching,
            following,
          },
          `the server is alive but unreachable, and stays because this process would not be reached by more voters: ${remedy}`,
        );
      }
      case "host-only":
        return this.#tell(
          { event: "election.host-only", address: this.#voter.address(), other: wait.other.rid },
          `this process listens on its own host only and a member runs on another host, so it does not run for server: ${this.#remedies.listen}`,
        );
      case "held":
        return this.#tell(
          { event: "election.held", holdMs: wait.holdMs },
          "the last servers ended right after their election, so the next election is delayed by up to 30 s: see their logs for the cause",
        );
    }
  }

  /** A probe has failed in a way that the network does not explain. */
  probeFailed(error: unknown): void {
    this.#tell({ event: "election.probe-failed", err: error }, "another voter could not be probed");
  }

  #remedyFor({ note }: Hint): string {
    if (note?.isHostOnly !== true) return "check the network and the firewalls between the hosts";
    return note.host !== "" && note.host === this.#voter.network?.host
      ? `it runs on this host, which may be overloaded; if it runs in another container, ${this.#remedies.listen}`
      : `it listens on its own host only, so ${this.#remedies.listen}`;
  }

  #tell(facts: { readonly event: string } & Record<string, unknown>, message: string): void {
    const warning = this.#byEvent.getOrInsertComputed(facts.event, () => new LogLimit(this.#ports, 1));
    warning.warn({ rid: this.#voter.rid, ...facts }, message);
  }
}
