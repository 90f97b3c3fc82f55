/*
 * Evicts a member whose device alone hangs, when something waits for it (Y12 in docs/internals/protocols/patience.md).
 *
 * Such a member goes on sending heartbeats, but cannot give up a lock or finish a job. A stall counts as specific to the member if it
 * continues long after this server has completed a commit.
 */
import { Command, EMPTY_BODY, StallNotice } from "@holdfast/volume/internal";
import type { Handler, Service, ServiceContext } from "../service.ts";

/** A member tells of its stall several times a second. The stall is over after this long without a notice, in milliseconds. */
const NOTICE_LASTS_MS = 2000;

/** The latest stall of a member. */
interface Stall {
  readonly number: number;
  /** The time at which the server completed a commit that began during this stall, which proves that its own device works. */
  readonly provenMs: number;
  hasWarned: boolean;
}

/** The hung devices that one server knows of. */
export class HungDeviceService implements Service {
  readonly commands: ReadonlyMap<number, Handler> = new Map([
    [Command.deviceStalls, (rid, body) => this.#take(rid, StallNotice.decode(body))],
  ]);
  readonly #context: ServiceContext;
  readonly #stalls: Map<bigint, Stall> = new Map();

  constructor(context: ServiceContext) {
    this.#context = context;
  }

  memberGone(rid: bigint): void {
    this.#stalls.delete(rid);
  }

  async #take(rid: bigint, { stall: number, limitMs }: StallNotice): Promise<Uint8Array> {
    const { clock, committer, roster, hooks, log } = this.#context;
    // The watchdog judges the device of this process.
    if (rid === roster.own || rid === roster.principalOf(roster.own)) return EMPTY_BODY;
    const stall = this.#stalls.get(rid);
    if (stall?.number !== number) {
      await committer.mutate(() => Promise.resolve());
      if (roster.isPresent(rid)) this.#stalls.set(rid, { number, provenMs: clock.now(), hasWarned: false });
      return EMPTY_BODY;
    }
    if (clock.now() - stall.provenMs < limitMs) return EMPTY_BODY;
    roster.noteHung(rid, clock.now() + NOTICE_LASTS_MS);
    if (!stall.hasWarned)
      log.warn(
        { event: "member.device-hangs", rid },
        "the device does not answer a member, which is evicted when something waits for it",
      );
    stall.hasWarned = true;
    if (hooks().isWanted(rid)) roster.condemn(rid);
    return EMPTY_BODY;
  }
}
