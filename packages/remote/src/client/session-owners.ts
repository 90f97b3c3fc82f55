/*
 * The owners of a client's ephemeral items, one for each session that has written some.
 *
 * The client gives a session up earlier than a silent member does. Until then the items of that session would keep the client from claiming
 * their keys, and vanish afterwards. So the client learns each owner before its first write, and awaits its end in the next session.
 */
import { type Clock, type Logger, sleep } from "@holdfast/environment";
import { checkOwners, claimOwner, type SessionOwner } from "../calls/volume-calls.ts";
import { FORMER_OWNERS_MAX } from "../limits.ts";
import type { Link } from "./link.ts";

/** Neither the member nor the server keeps anything for this wait, so the client asks again. */
const ASK_EVERY_MS = 100;

/** The owners of one client. */
export class SessionOwners {
  readonly #log: Logger;
  readonly #clock: Clock;
  /** Those that are not known to have ended, oldest first. */
  #owners: readonly { readonly owner: SessionOwner; readonly link: Link }[] = [];

  constructor(log: Logger, clock: Clock) {
    this.#clock = clock;
    this.#log = log;
  }

  /** Learns the owner of a session. */
  async enlist(link: Link): Promise<void> {
    const owner = await link.ask(claimOwner, {});
    this.#owners = [...this.#owners, { owner, link }].slice(-FORMER_OWNERS_MAX);
  }

  /** Resolves when the items of the sessions before `link` have ended, or `link` has. */
  async formerEnded(link: Link): Promise<void> {
    while (link.state !== "ended") {
      const former = this.#owners.filter((each) => each.link !== link).map(({ owner }) => owner);
      if (former.length === 0) return;
      const ended = await this.#endedOf(former, link);
      this.#owners = this.#owners.filter(({ owner }) => !ended.includes(owner));
      if (ended.length < former.length) await sleep(this.#clock, ASK_EVERY_MS);
    }
  }

  /** An owner counts as living until a member says otherwise. */
  async #endedOf(owners: readonly SessionOwner[], link: Link): Promise<readonly SessionOwner[]> {
    try {
      const { haveEnded } = await link.ask(checkOwners, { owners });
      return owners.filter((_, index) => haveEnded[index]);
    } catch (err) {
      const facts = { event: "client.owners-unchecked", address: link.address, err };
      this.#log.debug(facts, "the member cannot tell whether former items have ended");
      return [];
    }
  }
}
