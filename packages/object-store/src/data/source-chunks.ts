/* The kinds of sources that a write of an object takes. They are told by their shape, because they may come from another realm. */
import { defer, wrongType } from "@holdfast/environment/internal";
import type { ObjectSource } from "../api.ts";

type Chunks = Iterable<Uint8Array | string> | AsyncIterable<Uint8Array | string>;

/** A request that a server of `node:http` or `node:http2` has received. The response that a client gets has no method. */
interface ServerRequest {
  readonly method: string;
  iterator(options: { readonly destroyOnReturn: false }): AsyncIterable<Uint8Array | string>;
  resume(): unknown;
}

type WebRequest = Extract<ObjectSource, { readonly bodyUsed: boolean }>;

/** How Node.js and Bun show that a web stream has been read. */
const IS_DISTURBED = Symbol.for("nodejs.stream.disturbed");

const WAS_READ =
  "source is a stream, an iterator or a request that has been read already, wholly or in part, so its bytes would be missing: " +
  "pass it before a body parser or other code reads it, or store what that code has read";

/** The streams and iterators that a write has taken. An iterator shows no sign of that, and a stream none until its first chunk. */
const taken: WeakSet<object> = new WeakSet();

/** Accepts a source that is neither text nor bytes. @throws TypeError */
export function checkChunkedSource(source: unknown): void {
  if (
    typeof source === "object" &&
    source !== null &&
    (isIterable(source) || has(source, "stream") || isWebRequest(source))
  )
    return checkUnread(source);
  throw wrongType(
    "source",
    "a string, a Uint8Array, a Blob, a Request or an iterable of strings and bytes",
    source,
  );
}

/** The chunks of a source. Closing them early closes the source, unless that is a request which still needs its answer. */
export function chunksOfSource(source: ObjectSource): Chunks {
  if (typeof source === "string" || ArrayBuffer.isView(source)) return [source];
  // A stream that flows may have lost bytes since the call.
  checkUnread(source);
  if (has(source, "next") || "readableDidRead" in source) taken.add(source);
  if (isServerRequest(source)) return bodyOf(source);
  // The body of a Request, like the stream of a Blob, is iterable in all supported runtimes.
  if (isWebRequest(source))
    return source.body === null ? [] : webBodyOf(source.body as AsyncIterable<Uint8Array>);
  return isIterable(source) ? source : (source.stream() as Chunks);
}

/** A stream that was read ends without an error, so its rest would replace the object. */
function checkUnread(source: object): void {
  const ofDeno = Object.getOwnPropertySymbols(source).filter((key) => key.description === "[[disturbed]]");
  const marks = ["bodyUsed", "readableDidRead", "readableEnded", IS_DISTURBED, ...ofDeno];
  if (taken.has(source) || marks.some((mark) => Reflect.get(source, mark) === true) || isDiscarding(source))
    throw Object.assign(new TypeError(WAS_READ), { code: "mistake.stream" });
}

/** True for a stream of Node.js that flows without a reader, as a request does once it has been answered. */
function isDiscarding(source: {
  readonly readableFlowing?: unknown;
  listenerCount?(event: string): number;
}): boolean {
  return source.readableFlowing === true && source.listenerCount?.("data") === 0;
}

/** Destroying a request would reset its connection. So its rest is discarded, as Node.js does with a body that nobody reads. */
async function* bodyOf(request: ServerRequest): AsyncGenerator<Uint8Array | string, void, void> {
  using _ = defer(() => request.resume());
  yield* request.iterator({ destroyOnReturn: false });
}

/** Cancelling the body would reset the connection too. */
async function* webBodyOf(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void> {
  const chunks = body[Symbol.asyncIterator]();
  const discardRest = async (): Promise<void> => {
    while ((await chunks.next()).done !== true);
  };
  // The write has its outcome already, and a sender that gives up now does not change it.
  using _ = defer(() => void Promise.allSettled([discardRest()]));
  for (let step = await chunks.next(); step.done !== true; step = await chunks.next()) yield step.value;
}

function isWebRequest(source: object): source is WebRequest {
  return typeof Reflect.get(source, "method") === "string" && "bodyUsed" in source;
}

function isServerRequest(source: object): source is ServerRequest {
  return (
    typeof Reflect.get(source, "method") === "string" && has(source, "iterator") && has(source, "resume")
  );
}

function isIterable(source: object): source is Chunks {
  return Symbol.asyncIterator in source || Symbol.iterator in source;
}

function has(source: object, method: string): boolean {
  return typeof Reflect.get(source, method) === "function";
}
