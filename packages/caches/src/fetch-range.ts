/*
 * Copies a claimed range from the origin to the volume.
 *
 * The request to the origin names the version of the cached object, because bytes of a different version belong to a different object (P6).
 */
import {
  type Clock,
  type Cryptography,
  defer,
  isBytes,
  type Origin,
  OriginError,
} from "@holdfast/environment/internal";
import type { ClaimedRange } from "@holdfast/on-demand";
import { equalBytes } from "@holdfast/wire-format/internal";
import { abandon, type Attempt } from "./attempt.ts";
import { failureOf, WrongDigestError } from "./failures.ts";
import { FetchWrites, type FetchWritesOptions } from "./fetch-writes.ts";
import type { FillLimits } from "./fill-limits.ts";

/** One range, and the means to fetch it. */
export interface RangeFetch {
  readonly origin: Origin;
  readonly name: string;
  readonly range: ClaimedRange;
  readonly attempt: Attempt;
  readonly clock: Clock;
  readonly cryptography: Cryptography;
  readonly limits: FillLimits;
  readonly write: FetchWritesOptions["write"];
}

/** Fetches and records a range. No write is in progress when it settles. */
export async function fetchRange(job: RangeFetch): Promise<void> {
  const { range, clock, limits, write } = job;
  const isLong = range.end - range.start > limits.pieceBytesMax;
  if (range.sha256 !== undefined && !isLong) return await fetchVerified(job, range.sha256);
  const firstBytes = range.isResumed || isLong ? limits.pieceBytesMin : limits.pieceBytesMax;
  const batches = new FetchWrites({
    clock,
    write,
    start: range.start,
    firstBytes,
    mostBytes: limits.pieceBytesMax,
  });
  try {
    for await (const chunk of chunksOf(job)) if (!(await batches.add(chunk))) return await batches.discard();
  } catch (error) {
    await (failureOf(error).kind === "unavailable" ? batches.salvage() : batches.discard());
    throw error;
  }
  await batches.complete();
}

/** An object of one piece is compared with its digest before it is recorded (P8). */
async function fetchVerified(job: RangeFetch, digest: Uint8Array): Promise<void> {
  const hash = job.cryptography.sha256?.();
  const chunks: Uint8Array[] = [];
  for await (const chunk of chunksOf(job)) {
    hash?.update(chunk);
    chunks.push(chunk);
  }
  if (hash !== undefined && !equalBytes(hash.digest(), digest)) throw new WrongDigestError(job.name);
  await job.write(0, chunks);
}

/** Exactly the bytes of the range, or an error. */
async function* chunksOf({ origin, name, range, attempt }: RangeFetch): AsyncGenerator<Uint8Array> {
  const { version, start, end } = range;
  const iterator = origin.read(name, version, start, end, attempt.signal)[Symbol.asyncIterator]();
  const asked = `bytes ${start} to ${end} of ${JSON.stringify(name)}`;
  let offset = start;
  using _ = defer(() => abandon(iterator));
  for (
    let next = await attempt.within(iterator.next());
    next.done !== true;
    next = await attempt.within(iterator.next())
  ) {
    if (!isBytes(next.value))
      throw new OriginError("ERR_HOLDFAST_ORIGIN_INVALID", `the origin yielded no Uint8Array for ${asked}`, {
        name,
      });
    offset += next.value.length;
    // The bytes so far may be those of another range, so the whole object must be discarded.
    if (offset > end)
      throw new OriginError("ERR_HOLDFAST_ORIGIN_CHANGED", `the origin sent more than ${asked}`, { name });
    if (next.value.length > 0) yield next.value;
  }
  if (offset < end)
    throw new OriginError(
      "ERR_HOLDFAST_ORIGIN_UNAVAILABLE",
      `the origin stopped at byte ${offset} of ${asked}`,
      { name },
    );
}
