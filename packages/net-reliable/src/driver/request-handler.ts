/* The callback through which either side of a session receives requests. */
import type { Respond } from "../session-events.ts";

/**
 * Handles a peer's request. Handlers run in order, synchronously while frames are parsed. The memory of `body` is reused after the call, so
 * a handler that answers later must copy it. `id` identifies the request for the lifetime of the peer, also when it is sent again to
 * another server.
 */
export type RequestHandler = (
  rid: bigint,
  command: number,
  body: Uint8Array,
  respond: Respond,
  id: number,
) => void;
