import { invariant } from "@holdfast/environment";
import { expect, test } from "vitest";
import { Dataset } from "@holdfast/datasets/internal";
import {
  DatasetPort,
  type LogAnswer,
  LogRow,
  PagedWatcher,
  type Watcher,
  type WatchPorts,
} from "@holdfast/item-store/internal";
import { fromText, openMember, Server, text } from "./world.ts";

/** A log in memory that gives one row for each request. The change at place N has the key "N/". */
class CountedLog implements WatchPorts {
  readCount = 0;
  #head = 0n;
  #grown = Promise.withResolvers<void>();

  watched(): ReadonlySet<bigint> {
    return new Set();
  }

  async open(): Promise<LogAnswer> {
    return { problem: undefined, head: { log: 1n, place: this.#head }, rows: [] };
  }

  async read(_dataset: bigint, { place }: { place: bigint }): Promise<LogAnswer> {
    this.readCount += 1;
    if (place === this.#head) await this.#grown.promise;
    const bytes = LogRow.encode({
      changes: [{ key: text(`${place + 1n}/`), value: text("v") }],
      isContinued: false,
    });
    return { ...(await this.open()), rows: [{ place: place + 1n, bytes }] };
  }

  grow(count: number): void {
    this.#head += BigInt(count);
    this.#grown.resolve();
    this.#grown = Promise.withResolvers();
  }
}

function stage(): { log: CountedLog; items: Dataset } {
  const log = new CountedLog();
  const { store } = openMember(new Server(8 * 1024 * 1024), 1n, { ports: { watch: log } });
  return { log, items: new Dataset(new DatasetPort(store, { id: 1n, name: "main" })) };
}

/** The first change as text. Its arrays are then overwritten, as a user may do. */
async function first(watcher: Watcher): Promise<string | undefined> {
  for await (const { key, value } of watcher) {
    const line = `${fromText(key)}${fromText(value)}`;
    for (const bytes of [key, value]) bytes?.fill(0);
    return line;
  }
  return undefined;
}

test("1,000 watchers of one member share each request, and each gets arrays of its own", async () => {
  const { log, items } = stage();
  const prefixes = Array.from({ length: 1000 }, (_, index) => `${1 + (index % 5)}/`);
  const watchers = prefixes.map((prefix) => items.watch({ prefix }));
  const seen = Promise.all(watchers.map(first));
  await Promise.all(watchers.map(({ ready }) => ready));

  log.grow(5);

  expect(await seen).toEqual(prefixes.map((prefix) => `${prefix}v`));
  expect(log.readCount).toBe(5);
});

test("nothing is kept for a slow watcher: it fetches old changes again", async () => {
  const { log, items } = stage();
  const [quick, slow] = [items.watch({ prefix: "300/" }), items.watch()];
  await slow.ready;
  log.grow(300);
  await first(quick);

  expect(await first(slow)).toBe("1/v");
  expect(log.readCount).toBe(301);
});

test("a key or a part of a position is refused as a position", async () => {
  const { items } = stage();
  const position = await items.watch().ready;

  for (const from of ["", "ada", position.slice(0, -1)])
    await expect(first(items.watch({ from }))).rejects.toThrow("from must be a position");
});

test("return ends a watcher that waits, and one that was never read", async () => {
  const { items } = stage();
  const [waiting, unread] = [items.watch(), items.watch()];
  const next = waiting.next();
  await waiting.ready;

  await Promise.all([waiting.return(), unread.return()]);

  expect([await next, await unread.next()]).toEqual([{ done: true }, { done: true }]);
});

test("a write does not wake the watchers of other keys, and moves their position", async () => {
  const { log, items } = stage();
  const [quiet, all] = [items.watch({ prefix: "4/" }), items.watch()];
  invariant(quiet instanceof PagedWatcher, "the watcher of a dataset has steps");
  const woken = quiet.steps("own").next();
  await Promise.all([quiet.ready, all.ready]);

  for (let place = 1; place <= 3; place += 1) {
    const change = all.next();
    log.grow(1);
    await change;
    expect(quiet.position).toBe(all.position);
  }
  log.grow(1);

  expect((await woken).value?.events.map(({ key }) => fromText(key))).toEqual(["4/"]);
});

test("the position of a watcher does not pass a change that its loop has not got", async () => {
  const { log, items } = stage();
  const [slow, ahead] = [items.watch({ prefix: "2/" }), items.watch({ prefix: "5/" })];
  const [change, last] = [slow.next(), ahead.next()];
  await Promise.all([slow.ready, ahead.ready]);

  log.grow(5);
  await last;

  expect(slow.position).toBe((await change).value?.position);
});

test("a watcher that has slept through changes fails with the log", async () => {
  const { log, items } = stage();
  const quiet = items.watch({ prefix: "none/" });
  const next = quiet.next();
  const start = await quiet.ready;
  log.grow(2);
  await expect.poll(() => log.readCount).toBe(3);

  log.read = () => Promise.reject(new Error("the log is gone"));
  log.grow(1);

  await expect(next).rejects.toThrow("the log is gone");
  expect(await first(items.watch({ from: start }))).toBe("1/v");
  expect(quiet.position).toMatch(/3$/);
});
