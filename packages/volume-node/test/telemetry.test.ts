import { randomUUID } from "node:crypto";
import { context, metrics, SpanStatusCode, trace } from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import {
  AggregationTemporality,
  InMemoryMetricExporter,
  MeterProvider,
  PeriodicExportingMetricReader,
} from "@opentelemetry/sdk-metrics";
import { InMemorySpanExporter, SimpleSpanProcessor, TracerProvider } from "@opentelemetry/sdk-trace";
import { expect, onTestFinished, test } from "vitest";
import { makeVolume } from "../src/index.ts";
import { openPatientVolume } from "./patient-volume.ts";

test("a program with OpenTelemetry gets each call below its caller's span, and metrics, unless it declines", async () => {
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
  const url = `memory:${randomUUID()}?size=32M`;
  await makeVolume(url, { label: "shop" });
  const [volume, declining] = [
    await openPatientVolume(url),
    await openPatientVolume(url, { usesTelemetry: false }),
  ];
  onTestFinished(() => declining.close().then(() => volume.close()));
  const items = await volume.dataset();
  const within = (work: () => Promise<unknown>): Promise<string> =>
    trace
      .getTracer("test")
      .startActiveSpan("request", (span) => work().then(() => span.spanContext().spanId));

  await items.put("a", "outside of any span");
  // These two share one commit.
  const writers = await Promise.all([within(() => items.put("a", "1")), within(() => items.put("a", "2"))]);
  while (items.tryGet("a") === undefined) await items.get("a");
  await within(() => declining.lock("job"));
  const waiter = await within(() => expect(volume.lock("job", { timeoutMs: 50 })).rejects.toThrow());

  const finished = spans.getFinishedSpans();
  expect(finished.map(({ name, parentSpanContext }) => [name, parentSpanContext?.spanId])).toEqual([
    ...writers.map((id) => ["write shop", id]),
    ["lock shop", waiter],
  ]);
  expect(finished[2]).toMatchObject({
    status: { code: SpanStatusCode.ERROR },
    attributes: { "db.system.name": "holdfast", "error.type": "ERR_HOLDFAST_LOCK_TIMEOUT" },
    duration: expect.toSatisfy(
      ([seconds, nanoseconds]: [number, number]) => seconds + nanoseconds / 1e9 > 0.045,
    ),
    startTime: [expect.closeTo(Date.now() / 1000, -2), expect.any(Number)],
  });
  const collected = (await reader.collect()).resourceMetrics.scopeMetrics.flatMap((scope) => scope.metrics);
  expect(
    Object.fromEntries(
      collected.map(({ descriptor, dataPoints }) => [descriptor.name, dataPoints[0]?.value]),
    ),
  ).toMatchObject({
    "db.client.operation.duration": { count: 3 },
    "holdfast.member.cached_reads": expect.toSatisfy((count: number) => count > 0),
    "holdfast.member.serving": 1,
  });
});
