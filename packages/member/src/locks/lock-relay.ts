/* Passes the requests for named locks of clients without the disk to the server. */
import { type Cryptography, utf8 } from "@holdfast/environment";
import {
  LOCK_REFUSALS,
  NAMED_LOCK_COMMANDS,
  RELAY_NAMES_COMMAND,
  RelayedReply,
  RelayedRequest,
} from "@holdfast/lock-protocol/internal";
import { CALL_OVERLOADED, type ClientSession } from "@holdfast/net-reliable";
import { EMPTY_BODY } from "@holdfast/volume/internal";

/** The most pending requests of all clients together. Even with the member's own named locks, they leave room in its session. */
const REQUESTS_MAX = 4096;

/** Beyond this many pending requests, acquisitions are refused, so that renewals and releases still pass. */
const ACQUISITIONS_MAX = 3072;

/** The relay of one member. */
export class LockRelay {
  readonly #call: ClientSession["call"];
  readonly #key: Uint8Array;
  readonly #cryptography: Cryptography;
  #pendingCount = 0;

  /** @param key - The volume's key. */
  constructor(call: ClientSession["call"], key: Uint8Array, cryptography: Cryptography) {
    this.#call = call;
    this.#key = key;
    this.#cryptography = cryptography;
  }

  /**
   * Derives the rid under which a client holds locks. All members compute the same one, and the HMAC keeps a client from choosing
   * another's rid.
   */
  ridOf(identity: string): bigint {
    const digest = this.#cryptography.hmacSha256(this.#key, utf8.encode(`holdfast lessee ${identity}`));
    return new DataView(digest.buffer, digest.byteOffset).getBigUint64(0);
  }

  /** Relays a request. It is sent synchronously, before this method returns. */
  send(relayed: RelayedRequest): Promise<RelayedReply> {
    const isAcquisition = relayed.request.command === NAMED_LOCK_COMMANDS.claimName;
    const refusal = {
      term: 0n,
      error: isAcquisition ? LOCK_REFUSALS.tableFull : CALL_OVERLOADED,
      body: EMPTY_BODY,
    };
    if (this.#pendingCount >= (isAcquisition ? ACQUISITIONS_MAX : REQUESTS_MAX))
      return Promise.resolve(refusal);
    return new Promise((resolve) => {
      this.#call(RELAY_NAMES_COMMAND, RelayedRequest.encode(relayed), (error, body) => {
        this.#pendingCount -= 1;
        // A member that the server refuses is about to end. Its clients keep their leases, and ask again.
        resolve(error === 0 ? RelayedReply.decode(body) : refusal);
      });
      this.#pendingCount += 1;
    });
  }
}
