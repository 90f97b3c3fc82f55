/*
 * A watch through a socket. Each call brings its position, so the member keeps nothing between calls, and any member can answer the next.
 */
import {
  PagedWatcher,
  type Watcher,
  type WatchEvent,
  type WatchOptions,
  type WatchPage,
} from "@holdfast/item-store";
import { binary, message, optional, uint } from "@holdfast/wire-format";
import { type Call, listOf, Word } from "./call.ts";

/** A call waits so long for a change. That bounds what a vanished caller leaves behind. */
const WAIT_MS = 10_000;

const Bytes = binary(1 << 21);

/** Asks for changes. */
export interface WatchRequest {
  readonly dataset: string;
  readonly prefix: Uint8Array;
  readonly from: string | undefined;
  /** How long to wait for a change, up to 10 s. 0 asks only for the starting position. */
  readonly waitMs: number;
}

/** The next changes behind a position, or none after the wait. */
export const readWatched: Call<WatchRequest, WatchPage> = {
  command: 48,
  request: message("ReadWatched", { dataset: Word, prefix: Bytes, from: optional(Word), waitMs: uint }),
  reply: message("WatchPage", {
    events: listOf(message<WatchEvent>("WatchEvent", { key: Bytes, value: optional(Bytes), position: Word })),
    position: Word,
  }),
  async run(volume, { dataset, prefix, from, waitMs }) {
    return await pollWatcher((await volume.dataset(dataset)).watch({ prefix, from }), waitMs);
  },
};

/** The answer to one call, from a watcher that was made for it. */
export async function pollWatcher(watcher: Watcher, waitMs: number): Promise<WatchPage> {
  const start = await watcher.ready;
  const events = waitMs === 0 ? [] : await firstPage(watcher, Math.min(waitMs, WAIT_MS));
  return { events, position: watcher.position ?? start };
}

/** A watcher whose changes come from calls of {@link readWatched}. Their signal aborts when its loop ends. */
export function watchThrough(
  ask: (request: Omit<WatchRequest, "dataset">, signal: AbortSignal) => Promise<WatchPage>,
  options: WatchOptions | AbortSignal | undefined,
): Watcher {
  return new PagedWatcher(options, async ({ prefix, from }) => {
    const ended = new AbortController();
    let { position } = await ask({ prefix, from, waitMs: 0 }, ended.signal);
    const next = async (): Promise<WatchPage> => {
      const page = await ask({ prefix, from: position, waitMs: WAIT_MS }, ended.signal);
      ({ position } = page);
      return page;
    };
    return { start: position, next, stop: () => ended.abort() };
  });
}

async function firstPage(watcher: Watcher, waitMs: number): Promise<readonly WatchEvent[]> {
  const timer = setTimeout(() => watcher.close(), waitMs);
  try {
    for await (const events of watcher.pages()) return events;
    return [];
  } finally {
    clearTimeout(timer);
  }
}
