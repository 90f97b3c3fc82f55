/*
 * The numbers of the NBD protocol (doc/proto.md of the NetworkBlockDevice project), all big-endian on the wire.
 *
 * They are the protocol's, not ours; what is not used here is left out.
 */

/** First eight bytes of every server: `NBDMAGIC`. */
export const SERVER_MAGIC: bigint = 0x4e42444d41474943n;
/** Second eight bytes of a newstyle server, and first of every option: `IHAVEOPT`. */
export const OPTION_MAGIC: bigint = 0x49484156454f5054n;
/** Second eight bytes of an oldstyle server, which cannot negotiate. */
export const OLDSTYLE_MAGIC: bigint = 0x00420281861253n;
/** First eight bytes of every reply to an option. */
export const OPTION_REPLY_MAGIC: bigint = 0x0003e889045565a9n;
/** First four bytes of a request. */
export const REQUEST_MAGIC = 0x25609513;
/** First four bytes of a simple reply. */
export const SIMPLE_REPLY_MAGIC = 0x67446698;
/** First four bytes of a chunk of a structured reply. */
export const CHUNK_MAGIC = 0x668e33ef;

/** Flags of both handshakes: what the server offers and the client echoes. */
export const HANDSHAKE = { fixedNewstyle: 1, noZeroes: 2 } as const;

/** Options of the negotiation. */
export const OPTION = { abort: 2, list: 3, startTls: 5, go: 7, structuredReply: 8 } as const;

/** Types of replies to options; errors have the highest bit. */
export const OPTION_REPLY = { ack: 1, server: 2, info: 3 } as const;

/** What a refusal of an option means, for people. */
export const OPTION_ERRORS: ReadonlyMap<number, string> = new Map([
  [0x80000001, "it does not know the option"],
  [0x80000002, "its policy forbids it"],
  [0x80000003, "it rejects the option as invalid"],
  [0x80000004, "its platform cannot do it"],
  [0x80000005, "it requires TLS first"],
  [0x80000006, "there is no such export"],
  [0x80000007, "it is shutting down"],
  [0x80000008, "it requires block size negotiation"],
  [0x80000009, "the request is too big for it"],
]);
/** Reply to an option that the server wants TLS before. */
export const TLS_REQUIRED = 0x80000005;
/** Reply to an option that names an export which is not there. */
export const UNKNOWN_EXPORT = 0x80000006;

/** Kinds of information that come with an export. */
export const INFO = { export: 0, blockSize: 3 } as const;

/** Transmission flags: what an export can do. */
export const EXPORT_FLAG = {
  hasFlags: 1,
  readOnly: 2,
  flush: 4,
  fua: 8,
  trim: 32,
  writeZeroes: 64,
  wholeReads: 128,
  multiConn: 256,
} as const;

/** Commands of the transmission phase. */
export const COMMAND = { read: 0, write: 1, disconnect: 2, flush: 3, trim: 4, writeZeroes: 6 } as const;

/** Flag of a command: its effect is on stable storage when it is answered. */
export const COMMAND_FUA = 1;
/** Flag of a read ("don't fragment"): its data come in one chunk. */
export const COMMAND_WHOLE = 4;

/** Types of chunks of a structured reply; errors have bit 15. */
export const CHUNK = { none: 0, data: 1, hole: 2 } as const;
/** Flag of the last chunk of a reply. */
export const CHUNK_DONE = 1;
/** Bit of the types of chunks that report an error. */
export const CHUNK_ERROR_BIT = 0x8000;

/** Bytes of a request's header. */
export const REQUEST_BYTES = 28;
/** Bytes of a simple reply's header. */
export const SIMPLE_REPLY_BYTES = 16;
/** Bytes of a chunk's header. */
export const CHUNK_BYTES = 20;
/** Port of a URL that names none. */
export const DEFAULT_PORT = 10_809;
/** Longest export name, or other string, that the protocol allows. */
export const STRING_BYTES_MAX = 4096;
/** Longest payload of a server that does not say otherwise. */
export const DEFAULT_PAYLOAD_BYTES_MAX: number = 32 * 1024 * 1024;

/** The server shuts down and did not do what was asked; another one may. */
export const ESHUTDOWN = 108;
/** The request is too long; a read may be so only with {@link COMMAND_WHOLE}. */
export const EOVERFLOW = 75;
/** The server cannot do what was asked, or not in a fast way. */
export const ENOTSUP = 95;

/** True for the errors by which servers say that a range is too long for them; EINVAL has other meanings, too. */
export function isTooLong(errno: number): boolean {
  return errno === 22 || errno === EOVERFLOW;
}

/** Names and meanings of the errors a reply may carry. */
export const ERRORS: ReadonlyMap<number, { readonly name: string; readonly meaning: string }> = new Map([
  [1, { name: "EPERM", meaning: "not permitted, or the export is read-only" }],
  [5, { name: "EIO", meaning: "its storage failed" }],
  [12, { name: "ENOMEM", meaning: "it is out of memory" }],
  [22, { name: "EINVAL", meaning: "it rejects the request as invalid" }],
  [28, { name: "ENOSPC", meaning: "its storage is full" }],
  [EOVERFLOW, { name: "EOVERFLOW", meaning: "the request is too long for it" }],
  [ENOTSUP, { name: "ENOTSUP", meaning: "it does not support the request" }],
  [ESHUTDOWN, { name: "ESHUTDOWN", meaning: "it is shutting down" }],
]);
