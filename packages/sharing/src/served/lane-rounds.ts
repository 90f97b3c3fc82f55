/*
 * The server's side of the lane: commits the requests that have arrived together as one transaction of its store (docs/internals/protocols/lane.md).
 *
 * A call never waits for a lock, a reservation or a read here. It is declined instead, and its caller falls back to the regular path. No
 * await lies between the verdicts and the submission.
 */
import { after, DONE } from "@holdfast/environment/internal";
import type { LaneRequest, OperationCaller } from "@holdfast/item-store/internal";
import { isRefusal } from "./rounds.ts";
import { LaneRound, type LaneRoundSources } from "./lane-round.ts";

/**
 * While requests arrive one at a time, only one round in this many waits for further ones. That detects when they begin
 * to overlap.
 */
const ROUNDS_PER_WAIT = 8;

interface Arrival {
  readonly request: LaneRequest;
  readonly caller: OperationCaller;
  readonly resolve: (verdicts: Uint8Array) => void;
  readonly reject: (error: unknown) => void;
  verdicts: Uint8Array | undefined;
}

/** The rounds of one store's lane. */
export class LaneRounds {
  readonly #sources: LaneRoundSources;
  readonly #waiting: Arrival[] = [];
  /** The requests of the current round. Undefined while idle, and empty while the next round collects requests. */
  #playing: readonly Arrival[] | undefined;
  /** Rounds since the last one that had several requests. */
  #loneCount = 0;

  constructor(sources: LaneRoundSources) {
    this.#sources = sources;
  }

  /** Resolves with the encoded verdicts. @throws the error that ended the store; the outcome is then unknown (D10). */
  execute(request: LaneRequest, caller: OperationCaller): Promise<Uint8Array> {
    if (this.#playing === undefined) this.#gather();
    return new Promise(
      (resolve, reject) => void this.#waiting.push({ request, caller, resolve, reject, verdicts: undefined }),
    );
  }

  /**
   * Yields before a round, so that the requests of all members are read. With a synchronous device the event loop would
   * not run otherwise.
   */
  #gather(): void {
    const { ports, commits } = this.#sources;
    this.#playing = [];
    // Waits for pending commits first. An increment of a key that is being written would be declined, and the journal
    // is busy anyway.
    const settled = commits.isIdle ? DONE : commits.settled(commits.position);
    const isLone = this.#loneCount > ROUNDS_PER_WAIT && this.#loneCount % ROUNDS_PER_WAIT !== 0;
    void (settled === DONE && isLone ? DONE : after(settled, () => ports.clock.yield())).then(this.#play);
  }

  readonly #play = (): void => {
    const round = new LaneRound(this.#sources);
    const playing: Arrival[] = [];
    this.#playing = playing;
    this.#loneCount = this.#waiting.length > 1 ? 0 : this.#loneCount + 1;
    try {
      for (const arrival of this.#waiting) {
        if (playing.length > 0 && round.isFull) break;
        playing.push(arrival);
        arrival.verdicts = round.add(arrival.request, arrival.caller);
      }
      round.submit().then(this.#end, this.#fail);
    } catch (error) {
      round.abandon();
      this.#fail(error);
    }
  };

  readonly #end = (): void => {
    for (const { resolve, verdicts, request } of this.#waiting.splice(0, this.#playing?.length))
      resolve(verdicts ?? new Uint8Array(request.calls.length));
    this.#playing = undefined;
    if (this.#waiting.length > 0) this.#gather();
  };

  /** After a refusal each caller commits by itself, and gets the error of its own attempt. */
  readonly #fail = (error: unknown): void => {
    for (const arrival of this.#playing ?? []) {
      arrival.verdicts = undefined;
      if (isRefusal(error)) arrival.caller.onError(error);
      else arrival.reject(error);
    }
    this.#end();
  };
}
