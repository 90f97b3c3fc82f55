/* Sends an object to a member: a short one in its request, any other as a stream whose window holds the source back. */
import { checkBytes, isBytes, ownBytes } from "@holdfast/environment/internal";
import { StreamError } from "@holdfast/net-reliable";
import {
  chunksOfSource,
  type ObjectInfo,
  type ObjectSource,
  type PutOptions,
} from "@holdfast/object-store/internal";
import { type Place, putObject, type PutRequest } from "../calls/object-calls.ts";
import { openStore } from "../calls/store-calls.ts";
import { outcomeUnknown } from "../errors.ts";
import { PAGE_BYTES } from "../limits.ts";
import { NO_BYTES, partsOf } from "../protocol.ts";
import type { Connection } from "./connection.ts";

/** An upload of an object: its destination, the source of its bytes, and whether it appends. */
export interface Upload extends Place, PutOptions {
  readonly isAppend: boolean;
  readonly source: ObjectSource;
}

/** Stores an object, or appends to it. */
export async function upload(connection: Connection, given: Upload): Promise<ObjectInfo> {
  const { source, signal, onProgress } = given;
  const { calls, uploads } = connection;
  if (!isBytes(source) || source.length > PAGE_BYTES)
    return await calls.inSteps(() => uploads.run(() => stream(connection, given), signal));
  const info = await calls.ask(putObject, requestOf(given, source), { signal });
  onProgress?.({ doneBytes: source.length, totalBytes: source.length });
  return info;
}

async function stream({ calls }: Connection, given: Upload): Promise<ObjectInfo> {
  const { store, signal, onProgress } = given;
  const request = requestOf(given, NO_BYTES);
  // The upload's source cannot be read twice, so the upload cannot be retried. Opening the store first makes sure that
  // the session is working.
  const { link } = await calls.open(openStore, { store, create: false }, { signal, isStep: true });
  const state: { isSent: boolean; failure?: unknown } = { isSent: false };
  async function* source(): AsyncGenerator<Uint8Array, void, void> {
    let doneBytes = 0;
    try {
      for await (const piece of piecesOf(given.source)) {
        yield piece;
        doneBytes += piece.length;
        onProgress?.({ doneBytes, totalBytes: request.size });
      }
    } catch (error) {
      state.failure = error;
      throw error;
    }
    state.isSent = true;
  }
  try {
    const options = { source: source(), ...(signal && { signal }) };
    return putObject.reply.decode(
      await calls.asWrite(link.stream(putObject.command, putObject.request.encode(request), options)),
    );
  } catch (error) {
    if (state.isSent && error instanceof StreamError) throw outcomeUnknown(link, { cause: error });
    throw state.failure ?? error;
  }
}

function requestOf(
  { store, name, isAppend, size, contentType, ifVersion, ifAbsent, sha256 }: Upload,
  bytes: Uint8Array,
): PutRequest {
  return {
    store,
    name,
    isAppend,
    bytes,
    contentType,
    ifVersion,
    ifAbsent,
    size: size === undefined ? undefined : Number(size),
    sha256: typeof sha256 === "string" ? sha256 : undefined,
    wantsDigest: sha256 === true,
  };
}

async function* piecesOf(source: ObjectSource): AsyncGenerator<Uint8Array, void, void> {
  for await (const chunk of chunksOfSource(source)) {
    const bytes = typeof chunk === "string" ? ownBytes("each chunk of source", chunk) : chunk;
    checkBytes("each chunk of source", bytes, "a string or a Uint8Array");
    yield* partsOf(bytes);
  }
}
