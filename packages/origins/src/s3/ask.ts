/* Runs one request to S3 under a limit on silence, and names its failure. */
import { defer, onAbort, unlessAborted } from "@holdfast/environment/internal";
import { clearTimeout, setTimeout } from "@holdfast/environment/real-time";
import { type Call, silence } from "../body.ts";
import { type Asking, failureOf, type SdkError } from "./s3-failures.ts";
import type { S3Client } from "./sdk.ts";

/** The options for a call of the SDK. */
export interface Sending {
  readonly abortSignal: AbortSignal;
  /** Restarts the limit on silence. */
  readonly onProgress: () => void;
}

/** A smaller correction of the clock cannot be the cure for a refusal. */
const SKEW_MS_MIN = 60_000;

/** The SDK takes the server's time from each answer. A request that was signed by a wrong clock is therefore sent once more. */
export async function ask<T>(
  { config }: S3Client,
  call: Call & Asking,
  send: (sending: Sending) => Promise<T>,
): Promise<T> {
  const request = new AbortController();
  const timer = setTimeout(() => request.abort(silence(call)), call.silenceMs);
  using _watch = defer(onAbort(call.signal, () => request.abort()));
  const sending = { abortSignal: request.signal, onProgress: () => void timer.refresh() };
  const offsetMs = config.systemClockOffset;
  using _ = defer(() => clearTimeout(timer));
  try {
    const answer = send(sending).catch((error: unknown) => {
      if (Math.abs(config.systemClockOffset - offsetMs) >= SKEW_MS_MIN) return send(sending);
      throw error;
    });
    // The SDK does not watch the signal while it looks for credentials.
    return await unlessAborted(answer, request.signal, () => request.signal.reason);
  } catch (error) {
    // A server that has refused an upload may never read the rest of it.
    request.abort();
    throw failureOf(error as SdkError, call);
  }
}
