/*
 * Packages that were written for Level, unchanged.
 */
import { once } from "node:events";
import { createRequire } from "node:module";
import type { Readable } from "node:stream";
import { expect, test } from "vitest";
import { closing, newVolume, patientLevel } from "./rig.ts";

// Neither package declares its types.
const require = createRequire(import.meta.url);

test("search-index: one member indexes documents, and another one searches and deletes them", async () => {
  const { SearchIndex } = require("search-index");
  const { url } = await newVolume();
  const openIndex = async () => {
    // `new` gives the object that a function returns.
    const index = new SearchIndex({ name: url, Level: patientLevel });
    closing(index.INDEX.STORE);
    await once(index.EVENTS, "ready");
    return index;
  };
  const writer = await openIndex();
  const found = async (...words: string[]): Promise<string[]> =>
    (await reader.SEARCH(words)).RESULT.map(({ _id }: { _id: string }) => _id).sort();

  await writer.PUT([
    { _id: "ada", text: "notes on the analytical engine" },
    { _id: "charles", text: "the difference engine" },
    { _id: "grace", text: "notes on the compiler" },
  ]);
  // An index reads its list of fields when it opens.
  const reader = await openIndex();

  expect(await found("engine")).toEqual(["ada", "charles"]);
  expect(await found("notes", "engine")).toEqual(["ada"]);
  await reader.DELETE("ada");
  expect(await found("notes")).toEqual(["grace"]);
});

test("aedes-persistence-level: one member queues messages for an absent client, and another one delivers them in order", async () => {
  const persistence = require("aedes-persistence-level");
  const { url } = await newVolume();
  const [producer, consumer] = [1, 2].map(() => persistence(closing(patientLevel(url))));
  await Promise.all([producer.setup({ id: "one" }), consumer.setup({ id: "two" })]);
  const client = { id: "printer" };
  const queued = (store: { outgoingStream(client: object): Readable }) =>
    store.outgoingStream(client).toArray();

  for (const brokerCounter of [1, 2, 3]) {
    const packet = { cmd: "publish", topic: "jobs", qos: 1, payload: Buffer.from(`job ${brokerCounter}`) };
    await producer.outgoingEnqueue(
      { clientId: client.id, topic: "jobs", qos: 1 },
      { ...packet, brokerId: "one", brokerCounter },
    );
  }
  const packets = await queued(consumer);
  await consumer.outgoingUpdate(client, { ...packets[0], messageId: 7 });
  await consumer.outgoingClearMessageId(client, { messageId: 7 });

  expect(packets.map(({ payload }) => String(payload))).toEqual(["job 1", "job 2", "job 3"]);
  expect((await queued(producer)).map(({ payload }) => String(payload))).toEqual(["job 2", "job 3"]);
});
