/*
 * The periodic checks of a server:
 *
 *   - Is it superseded? An idle server would not find out otherwise.
 *   - Does its device complete writes? Heartbeats of sessions do not depend on the device, so a stalled server would look alive
 *     indefinitely. The leadership detects stalled records and checks; this covers the other writes.
 *   - Has its own member arrived? Without that member no journal can be replayed, and its earlier locks block all grants. A server that
 *     others can reach, but its own process cannot, would keep all members waiting.
 *
 * Times are counted in checks, so that a pause of the process is not mistaken for a wait. A slow device lengthens them.
 */
import type { Cancel, Clock } from "@holdfast/environment";
import { DeviceStalledError, type Leadership, REST_LOOK_MS, type Voter } from "@holdfast/quorum/internal";
import { OwnAddressError, type MemberTiming } from "@holdfast/volume";
import { RETURN_SLACKS } from "../membership/roster.ts";
import type { DeviceWatch } from "./device-watch.ts";

/** The voter's current measurements of the device's latency. */
export type DevicePace = Pick<Voter, "slackMs" | "stallMs"> & Partial<Pick<Voter, "slowMs" | "isResting">>;

/** Options of {@link Watchdog}. */
export interface WatchdogOptions {
  readonly clock: Clock;
  /** Sets timers that are suspended until the volume is written. Without a write, no successor is announced and nothing can stall. */
  readonly stillness?: Pick<Clock, "at"> | undefined;
  readonly timing: Pick<MemberTiming, "watchMs" | "memberTimeoutMs" | "quorum">;
  /** Watches the server's writes other than records. */
  readonly watch: DeviceWatch;
  readonly devicePace?: DevicePace | undefined;
  /** Called while a write is late. Returns a longer limit for it, in milliseconds. */
  readonly onStalling?: () => number;
  readonly leadership: Pick<Leadership, "term" | "check">;
  /** The address that members dial, including the server's own member. */
  readonly address: string;
  /** True while its own member is expected and has no connection. */
  readonly isOwnMissing: () => boolean;
  /** Ends the reign. */
  readonly onEnd: (error: unknown) => void;
}

/** Watches one reign. */
export class Watchdog {
  readonly #options: WatchdogOptions;
  #cancel: Cancel = () => {};
  #isChecking = false;
  #isStopped = false;
  /** Consecutive checks that found the own member missing. */
  #missingTicks = 0;

  constructor(options: WatchdogOptions) {
    this.#options = options;
  }

  /** Starts the periodic checks. */
  start(): void {
    this.#arm();
  }

  /** Stops the checks. */
  stop(): void {
    this.#isStopped = true;
    this.#cancel();
  }

  #arm(): void {
    if (this.#isStopped) return;
    const { clock, timing, devicePace, watch, stillness = clock } = this.#options;
    // Checks can be rare while this voter rests, because any voter that campaigns wakes it.
    const isCalm = devicePace?.isResting === true && watch.waitingTicks === 0 && this.#missingTicks === 0;
    const dueMs = clock.now() + Math.max(timing.watchMs, isCalm ? REST_LOOK_MS : 0);
    this.#cancel = (isCalm ? stillness : clock).at(dueMs, () => this.#look());
  }

  #look(): void {
    const { timing, watch, leadership, address, isOwnMissing, onEnd } = this.#options;
    watch.tick();
    const { stallMs = timing.quorum.deviceStallMs, slackMs = 0 } = this.#options.devicePace ?? {};
    const limitMs = Math.max(stallMs, watch.waitingTicks > 1 ? (this.#options.onStalling?.() ?? 0) : 0);
    if (watch.waitingTicks * timing.watchMs >= limitMs)
      return onEnd(new DeviceStalledError(leadership.term, Math.round(limitMs)));
    this.#missingTicks = isOwnMissing() ? this.#missingTicks + 1 : 0;
    // The member reads the device to find the address, so a stalled device must be reported first.
    const patienceMs = Math.round(timing.memberTimeoutMs + stallMs + RETURN_SLACKS * slackMs);
    if (this.#missingTicks * timing.watchMs >= patienceMs)
      return onEnd(new OwnAddressError(leadership.term, address, patienceMs));
    if (!this.#isChecking) {
      this.#isChecking = true;
      leadership.check().then(
        () => {
          this.#isChecking = false;
        },
        (error: unknown) => onEnd(error),
      );
    }
    this.#arm();
  }
}
