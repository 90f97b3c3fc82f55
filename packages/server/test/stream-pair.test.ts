import { type ByteStream, MIB } from "@holdfast/environment/internal";
import { ManualClock, settle } from "@holdfast/memory-ports";
import { expect, test } from "vitest";
import { streamPair } from "../src/stream-pair.ts";

/** Starts a stream and records its events; of data, the first byte. */
function record(stream: ByteStream, onData: () => void = () => {}): unknown[] {
  const events: unknown[] = [];
  stream.start({
    data: (bytes) => {
      events.push(bytes[0]);
      onData();
    },
    closed: () => events.push("closed"),
    drained: () => events.push("drained"),
  });
  return events;
}

test("bytes arrive in order, in a later turn, as they were when they were written", async () => {
  const [near, far] = streamPair(new ManualClock());
  const events = record(far);
  const reused = Buffer.of(1);

  near.write(reused);
  near.write(new Uint8Array(0));
  near.write(reused.fill(2));
  reused.fill(3);
  await Promise.resolve();
  expect(events).toEqual([]);
  await settle();

  expect(events).toEqual([1, 2]);
});

test("a writer is told to stop when the queue is full, and to go on when it is read", async () => {
  const [near, far] = streamPair(new ManualClock());
  const events = record(near);

  expect([near.write(new Uint8Array(MIB)), near.write(Uint8Array.of(1))]).toEqual([true, false]);
  await settle();
  expect([events, near.queuedBytes]).toEqual([[], MIB + 1]);
  record(far);
  await settle();

  expect([events, near.queuedBytes]).toEqual([["drained"], 0]);
});

test("a close follows the written bytes and ends each side once, also a side that starts late", async () => {
  const [near, far] = streamPair(new ManualClock());
  const nearEvents = record(near);

  near.write(Uint8Array.of(1));
  near.close();
  near.write(Uint8Array.of(2));
  expect(nearEvents).toEqual([]);
  await settle();
  const farEvents = record(far);
  await settle();
  near.close();
  far.destroy();
  await settle();

  expect([nearEvents, farEvents]).toEqual([["closed"], [1, "closed"]]);
});

test("a side that destroys the stream in its handler receives nothing more", async () => {
  const [near, far] = streamPair(new ManualClock());
  const events = record(far, () => far.destroy());

  near.write(Uint8Array.of(1));
  near.write(Uint8Array.of(2));
  await settle();
  await settle();

  expect(events).toEqual([1, "closed"]);
});

test("after a slow turn an answer needs no turn, but an endless exchange does", async () => {
  let nowMs = 0;
  const turns: (() => void)[] = [];
  const [near, far] = streamPair({ now: () => nowMs, yield: () => new Promise((end) => turns.push(end)) });
  const answers = record(near, () => near.write(Uint8Array.of(1)));
  record(far, () => far.write(Uint8Array.of(2)));
  near.write(Uint8Array.of(1));

  nowMs = 1000;
  for (const end of turns.splice(0)) end();
  await settle();

  expect([answers, turns.length]).toEqual([[2, 2, 2, 2], 1]);
});
