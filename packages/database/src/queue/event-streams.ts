/* The streams of a queue's events, as programs get them. */
import { hasEndedAtSignal } from "@holdfast/item-store/internal";
import type { Decode, JobEvent } from "@holdfast/job-queue/internal";
import { replacePredecessor } from "../handle/replacing.ts";
import type { DatasetParts } from "../transactions/transaction-types.ts";
import type { Follower } from "./follower.ts";
import type { JobEventsOptions } from "./options.ts";
import type { QueueFollower } from "./queue-follower.ts";

/** Events of jobs, in the order in which they have happened. The stream keeps the process alive until it ends. */
export interface JobEvents<Result = unknown>
  extends AsyncIterableIterator<JobEvent<Result>>, AsyncDisposable {
  /** Resolves when the stream has begun. It then reports the effects of all later calls, including those of other processes. */
  readonly ready: Promise<void>;
  /** Ends the loop without an error. */
  close(): void;
}

/**
 * Wraps a reader of a queue's events as the stream that programs get. A plain generator could not be closed during a
 * wait, and would not clean up if closed before its first step.
 */
export function streamOf<Result>(
  { scope, identity }: DatasetParts,
  follower: Follower | QueueFollower,
  options: JobEventsOptions & { readonly decode: Decode },
): JobEvents<Result> {
  const { replaces, decode } = options;
  const { inbox, begun } = follower;
  const events = follower.events<Result>(decode);
  const close = (): void => inbox.close();
  inbox.onEnd(replacePredecessor(scope, { role: ["events", identity.name], name: replaces, stop: close }));
  const end = (): Promise<IteratorResult<JobEvent<Result>, void>> => {
    close();
    return events.return();
  };
  const stream: JobEvents<Result> = {
    ready: begun.then(
      () => {},
      (error: unknown) => (hasEndedAtSignal(options) ? undefined : Promise.reject(error)),
    ),
    close,
    next: () =>
      events.next().catch((error: unknown) => (hasEndedAtSignal(options) ? end() : Promise.reject(error))),
    return: end,
    [Symbol.asyncIterator]: () => stream,
    [Symbol.asyncDispose]: async () => void (await end()),
  };
  // Prevents an unhandled rejection. The loop gets the same error, so the program need not await `ready`.
  void Promise.allSettled([stream.ready]);
  return stream;
}

/** A stream that has ended before it began. */
export function endedStream<Result>(): JobEvents<Result> {
  const stream: JobEvents<Result> = {
    ready: Promise.resolve(),
    close() {},
    next: async () => ({ done: true, value: undefined }),
    return: () => stream.next(),
    [Symbol.asyncIterator]: () => stream,
    [Symbol.asyncDispose]: async () => {},
  };
  return stream;
}
