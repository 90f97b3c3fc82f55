import { type Cancel, CancelledError } from "@holdfast/environment";
import { checkLive, copyBytes, onAbort } from "@holdfast/environment/stable";
import { checkRequest } from "../check-request.ts";
import { CALL_OVERLOADED } from "../codes.ts";
import { RequestError } from "../errors.ts";
import { WAITING_REQUESTS_MAX } from "../limits.ts";
import type { Done } from "../pending-requests.ts";

/** Sends a request; undefined while there is no room for it. */
export type TrySubmit = (command: number, body: Uint8Array, done: Done) => Cancel | undefined;

/** The requests of one session as promises. Requests wait in order while the session has no room. */
export class Requests {
  readonly #submit: TrySubmit;
  /** Each function tries to send its request, and returns true on success. */
  readonly #waiting: Set<() => boolean> = new Set();

  constructor(submit: TrySubmit) {
    this.#submit = submit;
  }

  /** Requests that wait for room. */
  get waitingCount(): number {
    return this.#waiting.size;
  }

  /** Sends a request and waits for its answer; see `ClientSession.request`. */
  request(command: number, body: Uint8Array, signal?: AbortSignal): Promise<Uint8Array> {
    const answer = Promise.withResolvers<Uint8Array>();
    try {
      checkRequest(command, body);
      checkLive(signal, "the request");
    } catch (error) {
      return Promise.reject(error);
    }
    let cancel: Cancel = () => this.#waiting.delete(go);
    let isAnswered = false;
    const finish: Done = (error, bytes) => {
      isAnswered = true;
      unwatch?.();
      if (error === 0) answer.resolve(copyBytes(bytes));
      else answer.reject(new RequestError(command, error, copyBytes(bytes)));
    };
    let unwatch: Cancel | undefined;
    let ownBody = body;
    const go = (): boolean => {
      const cancelCall = this.#submit(command, ownBody, finish);
      if (cancelCall === undefined) return false;
      cancel = cancelCall;
      return true;
    };
    // A new request queues behind those that are already waiting.
    if (this.#waiting.size > 0 || !go()) {
      if (this.#waiting.size >= WAITING_REQUESTS_MAX) {
        finish(CALL_OVERLOADED, new Uint8Array(0));
        return answer.promise;
      }
      // The caller may reuse the body's memory, even if this request has to wait.
      ownBody = copyBytes(body);
      this.#waiting.add(go);
    }
    if (!isAnswered)
      unwatch = onAbort(signal, () => {
        cancel();
        answer.reject(new CancelledError("the request", { cause: signal?.reason }));
      });
    return answer.promise;
  }

  /** Sends the waiting requests that fit. Call it when there may be room, or when the session has closed. */
  resume(): void {
    for (const go of this.#waiting) {
      if (!go()) return;
      this.#waiting.delete(go);
    }
  }
}
