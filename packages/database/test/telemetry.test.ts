import { AsyncLocalStorage } from "node:async_hooks";
import { callsIn } from "@holdfast/item-store/internal";
import { newFolder } from "@holdfast/workplace";
import { context, metrics, SpanKind, SpanStatusCode, trace } from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import {
  AggregationTemporality,
  InMemoryMetricExporter,
  MeterProvider,
  PeriodicExportingMetricReader,
} from "@opentelemetry/sdk-metrics";
import {
  InMemorySpanExporter,
  type ReadableSpan,
  SimpleSpanProcessor,
  TracerProvider,
} from "@opentelemetry/sdk-trace";
import { expect, onTestFinished, test } from "vitest";
import { openLastingDataset } from "../src/index.ts";
import { all, openHere } from "./stage.ts";
import { readVolume } from "../src/index.ts";

function startSdk(): {
  spansBelow: (id: string | undefined) => ReadableSpan[];
  reader: PeriodicExportingMetricReader;
} {
  const spans = new InMemorySpanExporter();
  context.setGlobalContextManager(new AsyncLocalStorageContextManager());
  trace.setGlobalTracerProvider(
    new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter: spans })] }),
  );
  const reader = new PeriodicExportingMetricReader({
    exporter: new InMemoryMetricExporter(AggregationTemporality.CUMULATIVE),
  });
  metrics.setGlobalMeterProvider(new MeterProvider({ readers: [reader] }));
  onTestFinished(async () => {
    await reader.shutdown();
    for (const api of [context, metrics, trace]) api.disable();
    Reflect.deleteProperty(globalThis, Symbol.for("opentelemetry.js.api.1"));
  });
  return {
    reader,
    spansBelow: (id) => spans.getFinishedSpans().filter((span) => span.parentSpanContext?.spanId === id),
  };
}

/** Resolves with the id of the request's span, which stays open. */
function request(work: () => Promise<unknown>): Promise<string> {
  return trace
    .getTracer("test")
    .startActiveSpan("request", (span) => work().then(() => span.spanContext().spanId));
}

test("each of many concurrent requests gets one span for each of its calls", async () => {
  const { spansBelow } = startSdk();
  const db = await openHere(":memory:");
  const declining = await openHere(":memory:", { volume: { usesTelemetry: false } });
  const carts = await db.dataset("carts");
  const serve = async (key: string): Promise<void> => {
    await carts.put(key, "text");
    await carts.get(key);
    await carts.has(key);
    await all(carts.scan());
    await carts.page({ limit: 1 });
    await declining.put(key, 1);
    await db.increment("visits");
    await expect(carts.increment(key)).rejects.toThrow();
  };

  const ids = await Promise.all(Array.from({ length: 5 }, (_, n) => request(() => serve(`cart/${n}`))));

  for (const spans of ids.map(spansBelow)) {
    expect(spans.map(({ name }) => name)).toEqual([
      "put carts",
      "get carts",
      "has carts",
      "scan carts",
      "page carts",
      "increment main",
      "increment carts",
    ]);
    expect(spans.at(-1)).toMatchObject({
      kind: SpanKind.CLIENT,
      status: { code: SpanStatusCode.ERROR },
      attributes: {
        "db.system.name": "holdfast",
        "db.collection.name": "carts",
        "db.operation.name": "increment",
        "error.type": expect.stringMatching(/^ERR_HOLDFAST/),
      },
    });
  }
});

test("calls that share commits are counted one by one", async () => {
  const { reader } = startSdk();
  const db = await openHere(":memory:");
  const queue = await db.queue("mail");

  await Promise.all(
    Array.from({ length: 100 }, (_, n) => [db.put(`key/${n}`, n), db.increment("sum"), queue.add(n)]).flat(),
  );

  const points = (await reader.collect()).resourceMetrics.scopeMetrics
    .flatMap((scope) => scope.metrics)
    .flatMap(({ dataPoints }) =>
      dataPoints.map(({ attributes, value }) => [
        attributes["db.operation.name"] ?? attributes["messaging.operation.name"],
        value,
      ]),
    );
  expect(Object.fromEntries(points)).toMatchObject({
    put: { count: 100 },
    increment: { count: 100 },
    add: { count: 100 },
  });
  const meter = await readVolume(
    db,
    async (port) => port.joined().monitoring.meter,
    new AbortController().signal,
  );
  const { write, transaction } = meter.read();
  expect([callsIn(write), callsIn(transaction)]).toEqual([100, 200]);
});

test("a job has a trace of its own, not that of the request that started its worker", async () => {
  const { spansBelow } = startSdk();
  const db = await openHere(":memory:");
  const queue = await db.queue("mail", { keepCompleted: { count: 1 } });

  const id = await request(async () => {
    queue.work(() => db.put("sent", true));
    await queue.add({}, { id: "welcome" });
    await queue.waitUntilFinished("welcome");
  });

  const job = {
    "messaging.system": "holdfast",
    "messaging.destination.name": "mail",
    "messaging.message.id": "welcome",
  };
  const roots = spansBelow(undefined);
  expect(spansBelow(id)).toMatchObject([
    { name: "add mail", attributes: { ...job, "messaging.operation.type": "send" } },
    { name: "waitUntilFinished mail" },
  ]);
  expect(roots).toMatchObject([{ name: "process mail", kind: SpanKind.CONSUMER, attributes: job }]);
  expect(spansBelow(roots[0]?.spanContext().spanId)).toMatchObject([{ name: "put main" }]);
});

test("a job does not see the AsyncLocalStorage of the request that started its worker", async () => {
  const user = new AsyncLocalStorage<string>();
  onTestFinished(() => user.disable());

  const seen = await user.run("ada", async () => {
    const queue = await (await openHere(":memory:")).queue("mail", { keepCompleted: { count: 1 } });
    queue.work(() => user.getStore() ?? "nobody");
    return await queue.waitUntilFinished((await queue.add({})).id);
  });

  expect(seen).toBe("nobody");
});

test("the write of an adapter has one span", async () => {
  const { spansBelow } = startSdk();
  const handle = await openLastingDataset(await newFolder(), (volume) => volume.dataset());
  onTestFinished(() => handle.close());
  const write = (): Promise<void> => handle.write([{ key: "a", value: "1" }], 2);

  const id = await request(() => handle.reportWrite("put", write));

  expect(spansBelow(id)).toMatchObject([{ name: "put main" }]);
});

test("the span of a query names its index, and counts what it has read", async () => {
  const { spansBelow } = startSdk();
  const db = await openHere(":memory:");
  const bills = await db.collection("bills", {
    indexes: { issued: { fields: ["tenant"], include: ["cents"] } },
  });
  await bills.batch(
    ["a", "a", "a", "b"].map((tenant, cents) => ({ key: `k${cents}`, value: { tenant, cents } })),
  );

  const [span] = spansBelow(
    await request(() => bills.page({ where: { tenant: "a" }, orderBy: ["cents"], limit: 1 })),
  );

  expect(span?.attributes).toMatchObject({
    "holdfast.index": "issued",
    "holdfast.entries_read": 3,
    "holdfast.records_read": 1,
  });
});
