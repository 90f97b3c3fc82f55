/*
 * A listener that follows the addresses of its host (docs/hosts/addresses.md).
 *
 * A socket stays open without an error when its IP address is removed, and Node.js has no event for that. So the listener looks regularly.
 */
import type { Cancel, Clock, Listener, Logger } from "@holdfast/environment";

/** The time between two looks. It is well below the time after which a server without an address steps down. */
const LOOK_MS = 1000;

/** A DHCP client may remove one address shortly before it adds the next. Only an absence of this many looks is reported. */
const QUIET_LOOKS = 3;

/** A listener, and the IP address that it is bound to. */
export interface Binding {
  readonly listener: Listener;
  readonly ip: string;
}

/** The ports of a {@link FollowingListener}. */
export interface FollowingPorts {
  readonly clock: Clock;
  readonly log: Logger;
  /** False if this host has lost that IP address. */
  readonly hasAddress: (ip: string) => Promise<boolean>;
  /**
   * Listens at a better address; undefined if there is none. It throws the reason why a missing address has no replacement.
   *
   * @param missingMs - For how long the present address has been missing; 0 if the host has it.
   */
  readonly replace: (present: Binding, missingMs: number) => Promise<Binding | undefined>;
}

/** One listener at a time, at an address that the host has. */
export class FollowingListener implements Listener {
  readonly #ports: FollowingPorts;
  #binding: Binding;
  #missedLooks = 0;
  #onChange: () => void = () => {};
  #cancel: Cancel;
  #isClosed = false;

  constructor(first: Binding, ports: FollowingPorts) {
    this.#binding = first;
    this.#ports = ports;
    this.#cancel = this.#lookLater();
  }

  get address(): string {
    return this.#binding.listener.address;
  }

  watchAddress(onChange: () => void): void {
    this.#onChange = onChange;
  }

  close(): Promise<void> {
    this.#isClosed = true;
    this.#cancel();
    return this.#binding.listener.close();
  }

  #lookLater(): Cancel {
    const { clock } = this.#ports;
    return clock.at(clock.now() + LOOK_MS, () => void this.#look());
  }

  async #look(): Promise<void> {
    const { hasAddress, replace } = this.#ports;
    const present = this.#binding;
    const wasMissing = this.#missedLooks > 0;
    // A sandbox may refuse the question. The server's check of its own address still applies there.
    const [answer] = await Promise.allSettled([hasAddress(present.ip)]);
    this.#missedLooks = answer.status === "rejected" || answer.value ? 0 : this.#missedLooks + 1;
    if (this.#isClosed) return;
    const [outcome] = await Promise.allSettled([replace(present, this.#missedLooks * LOOK_MS)]);
    const next = outcome.status === "fulfilled" ? outcome.value : undefined;
    if (this.#isClosed) return await next?.listener.close();
    this.#cancel = this.#lookLater();
    if (next !== undefined) {
      this.#listensAt(next);
      await present.listener.close();
    } else if (wasMissing && this.#missedLooks === 0) this.#listensAt(present);
    else if (outcome.status === "rejected" && this.#missedLooks === QUIET_LOOKS) this.#warn(outcome.reason);
  }

  #listensAt(binding: Binding): void {
    const facts = { event: "address.regained", former: this.address, address: binding.listener.address };
    this.#binding = binding;
    this.#missedLooks = 0;
    this.#ports.log.info(facts, "this member listens at an address that its host has");
    this.#onChange();
  }

  #warn(error: unknown): void {
    this.#ports.log.warn(
      { event: "address.lost", address: this.address, ip: this.#binding.ip, err: error },
      "the host has lost this address, so this member cannot serve",
    );
  }
}
