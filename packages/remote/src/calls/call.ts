/* A call on a volume, declared once for every way to reach it: its messages, the rights that it needs, and what the member does. */
import type { MessageCodec } from "@holdfast/wire-format";
import { needsDisk } from "../errors.ts";
import type { Need } from "../rights.ts";
import type { ServedClient } from "../state/served-client.ts";

/**
 * - "read": changes nothing, so it is repeated through the next member.
 * - "write": is sent to one member only, and has a short answer.
 * - "watch": a read that waits for changes.
 * - "lock": bypasses all queues, because a lease or the queue itself depends on it.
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
export interface Call<Request, Reply> {
  /** Its number in the table. Numbers below 30 are not calls. */
  readonly command: number;
  readonly kind: CallKind;
  /** It works on many items, and takes a client's whole turn. */
  readonly isBulk?: boolean;
  /** Counted for the answer while a read runs; 1 MiB by default. A read that may wait for an origin must not crowd out other calls. */
  readonly reserveBytes?: number;
  /** True if a volume at rest can answer. The call then uses only a `ServedVolumeAtRest`. */
  readonly worksAtRest?: boolean;
  /** Its time grows with the data, so a command waits as long as a server answers. */
  readonly isLong?: boolean;
  readonly request: MessageCodec<Request>;
  readonly reply: MessageCodec<Reply>;
  /** True if it writes an ephemeral item. The client learns the owner of its session before it sends such a call. */
  isEphemeral?(request: Request): boolean;
  /** Absent: no key allows the call, so it is refused over TLS. */
  needs?(request: Request): readonly Need[];
  /** Names a call without `needs` in its refusal: "renaming a dataset". */
  readonly action?: string;
  run(request: Request, execution: Execution): Promise<Reply>;
}

/** What a call needs of a key. @throws ClientError `ERR_HOLDFAST_CLIENT_DENIED` if no key allows it. */
export function needsOf<Request>(call: Call<Request, unknown>, request: Request): readonly Need[] {
  if (call.needs === undefined) throw needsDisk(call.action ?? "this");
  return call.needs(request);
}
