/* A call of a client without the disk, declared once: its messages, the rights that it needs, and what the member does. */
import type { MessageCodec } from "@holdfast/wire-format";
import type { ServedClient } from "../member/served-client.ts";
import type { Need } from "../rights.ts";

/**
 * - "read": changes nothing, so it is repeated through the next member.
 * - "write": is sent to one member only, and has a short answer.
 * - "watch": a read that waits for changes.
 * - "lock": passes all queues, because a lease or the queue itself depends on it.
 */
export type CallKind = "read" | "write" | "watch" | "lock";

/** One execution of a call. */
export interface Execution {
  readonly client: ServedClient;
  /** Aborts when the client drops the call, or its session ends. */
  readonly signal: AbortSignal;
  /** The number of the call. If the client's state has something under it when the call ends, `signal` stays in force. */
  readonly handle: number;
  /** The bytes that follow a streamed request. */
  readonly stream?: AsyncIterable<Uint8Array> | undefined;
}

/** A call. */
export interface ClientCall<Request, Reply> {
  /** 30 to 99 for a call of the admin socket, else from 200 on. */
  readonly command: number;
  readonly kind: CallKind;
  /** It works on many items, and takes a client's whole turn. */
  readonly isBulk?: boolean;
  /** Counted for the answer while a read runs; 1 MiB by default. A read that may wait for an origin must not crowd out other calls. */
  readonly reserveBytes?: number;
  readonly request: MessageCodec<Request>;
  readonly reply: MessageCodec<Reply>;
  /** True if it writes an ephemeral item. The client learns the owner of its session before it sends such a call. */
  isEphemeral?(request: Request): boolean;
  needs(request: Request): readonly Need[];
  run(request: Request, execution: Execution): Promise<Reply>;
}
