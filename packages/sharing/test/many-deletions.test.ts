/* Scans walk over deletions until compaction has dropped them, so none may be left waiting when a store falls idle. */
import { ManualClock } from "@holdfast/memory-ports";
import { expect, test } from "vitest";
import { datasetRange } from "@holdfast/item-store/internal";
import { contents, DATASET, key, type Member, openMember, Server, text } from "./world.ts";
import type { ItemStore } from "../src/internal.ts";

const COUNT = 1000;
const HOUR_MS = 3_600_000;

function begin(): { readonly server: Server; readonly clock: ManualClock; readonly member: Member } {
  const [server, clock] = [new Server(), new ManualClock()];
  const member = openMember(server, 11n, {
    ports: {
      clock: {
        now: () => clock.now(),
        wallMs: () => clock.wallMs(),
        at: (deadlineMs, action) => clock.at(deadlineMs, action),
        yield: () => server.clock.yield(),
      },
    },
  });
  return { server, clock, member };
}

async function writeAll(store: ItemStore, value?: Uint8Array): Promise<void> {
  await store.transact(Array.from({ length: COUNT }, (_, index) => ({ key: key(`job${index}`), value })));
}

test("deletions that came during a slow flush do not stay in memory for good", async () => {
  const { server, clock, member } = begin();
  const slowServer = Promise.withResolvers<void>();
  member.beforeRecord = () => slowServer.promise;
  await writeAll(member.store, text("x"));
  const flushed = member.store.flush();
  await writeAll(member.store);
  await clock.advance(2000);

  slowServer.resolve();
  await flushed;
  await clock.advance(1000);

  await expect
    .poll(() => server.manifest.refs.map(({ tombstoneCount }) => tombstoneCount))
    .toEqual([0, COUNT]);
  await clock.advance(HOUR_MS);
  expect([member.recordCount, clock.timersCount]).toEqual([2, 0]);
});

test("the first scan after a rest reads no deletions that compaction has dropped meanwhile", async () => {
  const { server, clock, member } = begin();
  for (const value of [text("x"), undefined]) {
    await writeAll(member.store, value);
    await member.store.flush();
  }
  await clock.advance(2000);
  await server.compact();
  await clock.advance(HOUR_MS);
  const [read, { refreshCount }] = [server.device.read.bind(server.device), member];
  let readCount = 0;
  server.device.read = (...args) => {
    readCount += 1;
    return read(...args);
  };

  expect(await contents(member.store, datasetRange(DATASET), { limit: 1 })).toEqual([]);

  expect({ readCount, refreshCount }).toEqual({ readCount: 0, refreshCount: 2 });
});

test("a store stops looking for a newer manifest if the deletions stay", async () => {
  const { clock, member } = begin();
  await writeAll(member.store);
  await member.store.flush();

  await clock.advance(HOUR_MS);

  expect([member.refreshCount, clock.timersCount]).toEqual([5, 0]);
});
