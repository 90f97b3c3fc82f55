/* The streams of a queue's events. That of a whole queue has its own watch, so a slow loop needs no memory. */
import { cancellable, checkLive } from "@holdfast/environment/internal";
import { decodedEvent, type EventBatch, type JobEvent, parsed } from "@holdfast/job-queue/internal";
import type { ItemsParts } from "../transaction-types.ts";
import { watchEvents } from "./feed.ts";
import type { Follower } from "./follower.ts";
import { askOf } from "./requests.ts";

/** Events of jobs, in the order in which they have happened. The stream keeps the process alive until it ends. */
export interface JobEvents<Result = unknown>
  extends AsyncIterableIterator<JobEvent<Result>>, AsyncDisposable {
  /** Resolves when the stream has begun, so that it has the effects of all later calls of other processes too. */
  readonly ready: Promise<void>;
  /** Ends the loop without an error. */
  close(): void;
}

const WHAT = "the stream of events";

/** The events of one job. */
export function eventsOfJob<Result>(follower: Follower): JobEvents<Result> {
  return streamOf(follower.events<Result>(), follower.firstSight, () => follower.close());
}

/** The events of all jobs, from the place of this call among the others. */
export function eventsOfQueue<Result>(
  parts: ItemsParts<string>,
  signal: AbortSignal | undefined,
): JobEvents<Result> {
  const { scope, line } = parts;
  scope.check();
  const watcher = watchEvents(parts, signal);
  let isClosed = false;
  const begin = async (): Promise<number> => {
    await watcher.ready;
    return (await askOf(parts, 0)("follow", [], { signal })).reply.serial;
  };
  const begun = cancellable(
    scope.call(() => line.alone({}, begin, { signal })),
    signal,
    WHAT,
  );
  begun.catch(() => watcher.close());
  async function* events(): AsyncGenerator<JobEvent<Result>, void, void> {
    await Promise.allSettled([begun]);
    if (isClosed || scope.isClosed) return;
    const formerSerial = await begun;
    for await (const { value } of watcher) {
      const [serial, batch] = parsed<EventBatch>(value) ?? [0, []];
      for (const event of serial > formerSerial ? batch : []) {
        if (isClosed) return;
        checkLive(signal, WHAT);
        yield decodedEvent<Result>(event);
      }
    }
  }
  return streamOf(events(), begun, () => {
    isClosed = true;
    watcher.close();
  });
}

/** A generator alone would neither end during a wait, nor clean up before its first step. */
function streamOf<Result>(
  events: AsyncGenerator<JobEvent<Result>, void, void>,
  begun: Promise<unknown>,
  close: () => void,
): JobEvents<Result> {
  const end = (): Promise<IteratorResult<JobEvent<Result>, void>> => {
    close();
    return events.return();
  };
  const stream: JobEvents<Result> = {
    ready: begun.then(() => {}),
    close,
    next: () => events.next(),
    return: end,
    [Symbol.asyncIterator]: () => stream,
    [Symbol.asyncDispose]: async () => void (await end()),
  };
  // The loop gets the error too, and its owner need not await both.
  void Promise.allSettled([stream.ready]);
  return stream;
}
