/*
 * A member does not replace a living server whose writes it cannot see, unless its device is known to be a copy (B10).
 *
 * A copy of a disk and a stale cache in front of that same disk look alike: the recorded server answers, and its beacon is not there. An
 * election is right on a copy. Behind a cache it gives one disk two servers, so the member leaves instead.
 *
 * Hints may overwrite a beacon on a device that is shared after all. So the member first watches the hints, and does not campaign
 * meanwhile. It goes on if the server's hints change, or if enough voters write to explain the loss.
 */
import { type BlockDevice, type Cancel, type Clock, DeviceError, isError } from "@holdfast/environment";
import type { QuorumRegion } from "@holdfast/quorum";
import { DeviceNotSharedError, livingVoters } from "@holdfast/volume/internal";

/** The member leaves only after this many consecutive refusals. */
const REFUSALS_MIN = 3;

/** The hints are watched for the time in which a live server writes this many. */
const HINTS_WATCHED = 10;

/** With only 64 blocks for hints, this many voters may overwrite both beacons and all hints of the server. */
const CROWD_VOTERS = 16;

/** The server of the newest record. */
export interface UnseenServer {
  readonly term: bigint;
  readonly writer: bigint;
  readonly address: string;
}

/** Options of {@link UnsharedDevice}. */
export interface UnsharedDeviceOptions {
  readonly device: BlockDevice;
  readonly clock: Clock;
  readonly region: QuorumRegion;
  readonly heartbeatMs: number;
  /** The time that a slow device adds to each wait. */
  readonly slackMs: () => number;
  /** Keeps this process from campaigning against the server of this term for an election timeout. */
  readonly postponeCampaign: (term: bigint) => void;
  /** Ends the membership. */
  readonly leave: (error: Error) => void;
}

/** Decides whether a server that refuses this member writes to different storage than this member reads. */
export class UnsharedDevice {
  readonly #options: UnsharedDeviceOptions;
  #term = 0n;
  #refusalCount = 0;
  #isWatching = false;
  #cancelPostponing: Cancel = () => {};

  constructor(options: UnsharedDeviceOptions) {
    this.#options = options;
  }

  /** The recorded server has refused this member, and nothing shows that the device is a copy. */
  refused(server: UnseenServer): void {
    if (server.term !== this.#term) this.reset();
    this.#term = server.term;
    this.#refusalCount += 1;
    this.#cancelPostponing();
    this.#postpone(server.term);
    if (this.#isWatching) return;
    this.#watch(server).catch((error: unknown) =>
      this.#options.leave(isError(error) ? error : new Error(String(error))),
    );
  }

  /** Forgets the refusals so far: a server has accepted this member, or the membership has ended. */
  reset(): void {
    this.#refusalCount = 0;
    this.#cancelPostponing();
  }

  async #watch({ term, writer, address }: UnseenServer): Promise<void> {
    const { device, clock, region, heartbeatMs, slackMs, leave } = this.#options;
    this.#isWatching = true;
    try {
      const voters = await livingVoters(region, { device, clock }, HINTS_WATCHED * heartbeatMs + slackMs());
      if (voters.length >= CROWD_VOTERS || voters.some(({ rid }) => rid === writer)) this.reset();
      else if (term === this.#term && this.#refusalCount >= REFUSALS_MIN)
        leave(new DeviceNotSharedError({ device: device.url, address }));
    } catch (error) {
      // An unreadable device proves nothing. The next refusal begins another watch.
      if (!(error instanceof DeviceError)) throw error;
    } finally {
      this.#isWatching = false;
      this.#cancelPostponing();
    }
  }

  #postpone(term: bigint): void {
    const { clock, heartbeatMs, postponeCampaign } = this.#options;
    postponeCampaign(term);
    this.#cancelPostponing = clock.at(clock.now() + heartbeatMs, () => this.#postpone(term));
  }
}
