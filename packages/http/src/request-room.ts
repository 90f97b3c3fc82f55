/* Bounds the JavaScript heap that the requests of one handler take, from their arrival until their responses are sent. */
import type { IncomingMessage, ServerResponse } from "node:http";
import { KIB, onAbort } from "@holdfast/environment/internal";
import { HEAP_LIMIT_BYTES } from "@holdfast/memory-budget";
import { hangUpOf } from "./exchange.ts";
import { HttpRefusal } from "./refusal.ts";

/** The rest is for the connections, for the member, and for the program around the handler. */
const HEAP_SHARE = 1 / 4;

/** What a request with a short header takes while it waits for a cache. */
const REQUEST_BYTES = 16 * KIB;

/** What each name and each value of a header takes beside its characters. */
const TEXT_BYTES = 48;

/** A query is parsed into a string for each of its words. */
const BYTES_PER_URL_CHARACTER = 16;

/** The room for the requests of one handler. */
export class RequestRoom {
  #usedBytes = 0;

  /** @throws HttpRefusal 503 if the request does not fit. */
  enter({ socket, rawHeaders, url = "" }: IncomingMessage, response: ServerResponse): void {
    const bytesMax = Math.floor(HEAP_SHARE * HEAP_LIMIT_BYTES);
    const bytes = rawHeaders.reduce(
      (sum, text) => sum + TEXT_BYTES + text.length,
      REQUEST_BYTES + BYTES_PER_URL_CHARACTER * url.length,
    );
    if (this.#usedBytes + bytes > bytesMax) {
      // The refusal of a pipelined request would itself stay in memory, behind the earlier responses.
      if (response.socket === null) socket.destroy();
      throw new HttpRefusal(
        503,
        `the requests in progress may take at most ${bytesMax} bytes of this server's JavaScript heap`,
      );
    }
    const hangUp = hangUpOf(socket);
    if (hangUp.aborted || response.closed) return;
    this.#usedBytes += bytes;
    const leave = (): void => {
      unwatch();
      response.off("close", leave);
      this.#usedBytes -= bytes;
    };
    const unwatch = onAbort(hangUp, leave);
    response.once("close", leave);
  }
}
