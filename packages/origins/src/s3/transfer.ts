/*
 * Middleware that moves the bodies of requests and answers. The SDK reports no progress, hashes a buffer without a pause, and cannot send a
 * stream again after a redirect.
 */
import { Readable } from "node:stream";
import { checkedDocument } from "./documents.ts";

/** The body of a request. */
export interface Payload {
  readonly chunks: readonly Uint8Array[];
  /** In hexadecimal digits. */
  readonly sha256: string;
}

interface Transfer {
  /** Called for each chunk of the payload, and of an answer other than an object. */
  readonly onProgress: () => void;
  readonly payload?: Payload;
}

type Handler = (command: {
  readonly input: { readonly holdfastTransfer?: Transfer };
  readonly request: { readonly headers: Record<string, string>; body: unknown };
}) => Promise<{ readonly response: { readonly statusCode: number; body: Readable } }>;

/** A stage of each request in the SDK. */
export type Middleware = (next: Handler, context: { readonly commandName: string }) => Handler;

/** The input of a command, with a field for this middleware. The SDK sends only the fields that it knows. */
export function withTransfer(input: object, transfer: Transfer): object {
  return { ...input, holdfastTransfer: transfer };
}

/** Runs before the request is signed, so that the signature covers the payload. */
export const stateDigest: Middleware = (next) => (command) => {
  const payload = command.input.holdfastTransfer?.payload;
  if (payload !== undefined) command.request.headers["x-amz-content-sha256"] = payload.sha256;
  return next(command);
};

/** Runs next to the connection. */
export const moveBodies: Middleware =
  (next, { commandName }) =>
  async (command) => {
    const { payload, onProgress } = command.input.holdfastTransfer ?? {};
    if (payload !== undefined)
      command.request.body = Readable.from(reported(payload, onProgress), { objectMode: false });
    const answer = await next(command);
    const { response } = answer;
    if (commandName !== "GetObjectCommand" && response.statusCode < 300)
      response.body = await checkedDocument(response.body, commandName, onProgress);
    return answer;
  };

function* reported({ chunks }: Payload, onProgress: (() => void) | undefined): Generator<Uint8Array> {
  for (const chunk of chunks) {
    onProgress?.();
    yield chunk;
  }
}
