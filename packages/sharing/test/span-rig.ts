/* A store that may take spans. The locks of its world do not revoke them, so a test does that itself. */
import { deviceWith } from "@holdfast/environment/internal";
import type { KeyRange } from "@holdfast/wire-format";
import { datasetRange, type ItemStoreLocks, placeOfLock } from "@holdfast/item-store/internal";
import { contents, DATASET, fromText, key, openMember, Server, text } from "./world.ts";

/** Locks that note their requests. Spans over `written` are refused. */
export class NotingLocks implements ItemStoreLocks {
  readonly asked: KeyRange[] = [];
  written: readonly number[] = [];
  tryCount = 0;
  readonly #inner: ItemStoreLocks;

  constructor(server: Server, rid: bigint) {
    this.#inner = server.locks.port(rid);
  }

  tryAcquire: ItemStoreLocks["tryAcquire"] = (range, mode) => {
    this.tryCount += 1;
    return this.#inner.tryAcquire(range, mode);
  };

  acquire: ItemStoreLocks["acquire"] = (range, mode) => {
    const cached = this.#inner.tryAcquire(range, mode);
    if (cached !== undefined) return Promise.resolve(cached);
    this.asked.push(range);
    return this.#inner.acquire(range, mode);
  };

  acquireSpan: NonNullable<ItemStoreLocks["acquireSpan"]> = (span) => {
    const { first = 0, last = 0 } = placeOfLock(span) ?? {};
    const obstacles = Uint8Array.from(this.written.filter((byte) => first <= byte && byte <= last));
    return obstacles.length > 0 ? Promise.resolve({ obstacles }) : this.acquire(span, "read");
  };

  /** The locks that were fetched since the last call, by their first bytes. */
  takeAsked(): string[] {
    return this.asked.splice(0).map((lock) => {
      const place = placeOfLock(lock);
      return place?.isSpan === true ? `${place.first}-${place.last}` : `${place?.first}`;
    });
  }
}

/** What a get returns after a scan that lost its span, and an item under it, while it read the device. */
export async function getAfterOvertakenScan(): Promise<string | undefined> {
  const server = new Server();
  const writer = openMember(server, 11n).store;
  await writer.transact([{ key: key("k"), value: text("old") }]);
  await writer.flush();
  const [locks, reached, passed] = [
    new NotingLocks(server, 12n),
    Promise.withResolvers<void>(),
    Promise.withResolvers<void>(),
  ];
  let gate: Promise<void> | undefined = passed.promise;
  const device = deviceWith(server.device, {
    read: async (...call) => {
      const wait = gate;
      gate = undefined;
      reached.resolve();
      await wait;
      return await server.device.read(...call);
    },
  });
  const reader = openMember(server, 12n, { ports: { locks, device } }).store;
  reader.tryGet(key("k"));
  const scan = contents(reader, datasetRange(DATASET));
  await reached.promise;
  for (const span of locks.asked) await reader.invalidate(span, "null");
  await writer.transact([{ key: key("k"), value: text("new") }]);
  await reader.get(key("k"));
  passed.resolve();
  await scan;
  return fromText(await reader.get(key("k")));
}
