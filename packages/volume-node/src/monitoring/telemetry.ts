/* Reports the calls of this process to OpenTelemetry, by its conventions for database clients. Keys and values never go there. */
import { hexId, HoldfastError, isError } from "@holdfast/environment/internal";
import { monotonicMs } from "@holdfast/environment/real-time";
import { BUCKET_BOUNDS_MS, byCallKind } from "@holdfast/item-store/internal";
import type { Member } from "@holdfast/member";
import { RELEASE } from "@holdfast/volume/release";
import type * as Api from "@opentelemetry/api";
import { givenLabel } from "../files/volume-in-folder.ts";

/** The package `@opentelemetry/api`. */
export type TelemetryApi = typeof Api;

/** Reports on a member until the returned function is called. */
export function startTelemetry(api: TelemetryApi, member: Member): () => void {
  const meter = api.metrics.getMeter("holdfast", RELEASE);
  const tracer = api.trace.getTracer("holdfast", RELEASE);
  const namespace = givenLabel(member.label) || hexId(member.fsid);
  const common = { "db.system.name": "holdfast", "db.namespace": namespace };
  const ofKind = byCallKind((kind) => ({ ...common, "db.operation.name": kind }));
  const durations = meter.createHistogram("db.client.operation.duration", {
    unit: "s",
    description: "Duration of calls, except reads from memory.",
    advice: { explicitBucketBoundaries: BUCKET_BOUNDS_MS.map((ms) => ms / 1000) },
  });
  member.monitoring.meter.observe(({ kind, durationMs, failure }) => {
    const attributes =
      failure === undefined ? ofKind[kind] : { ...ofKind[kind], "error.type": typeOf(failure.error) };
    try {
      durations.record(durationMs / 1000, attributes);
      // A trace of its own for each write of an import would flood the exporter.
      if (api.trace.getActiveSpan()?.isRecording() !== true) return;
      const endMs = monotonicMs();
      const span = tracer.startSpan(`${kind} ${namespace}`, {
        kind: api.SpanKind.CLIENT,
        attributes,
        startTime: endMs - durationMs,
      });
      if (failure !== undefined) span.setStatus({ code: api.SpanStatusCode.ERROR });
      span.end(endMs);
    } catch (error) {
      // A faulty processor of the program must not fail a call.
      api.diag.error("holdfast: a call could not be reported", error);
    }
  });
  return observeMember(meter, member, common);
}

function observeMember(meter: Api.Meter, member: Member, attributes: Api.Attributes): () => void {
  const gauge = (name: string, unit: string, description: string): Api.Observable =>
    meter.createObservableGauge(`holdfast.${name}`, { unit, description });
  const cachedReads = meter.createCounter("holdfast.member.cached_reads", {
    unit: "{read}",
    description: "Reads from memory.",
  });
  const readings = new Map<Api.Observable, () => number>([
    [
      gauge("member.cache.usage", "By", "Memory in the caches for reading."),
      () => member.store.stats().cachedBytes,
    ],
    [
      gauge("member.connected", "{member}", "1 while a server is connected."),
      () => Number(member.report().isConnected),
    ],
    [
      gauge("member.serving", "{member}", "1 while this process is the server."),
      () => Number(member.report().isServing),
    ],
    [
      gauge("member.term", "{term}", "The newest term that this member knows."),
      () => Number(member.report().term),
    ],
  ]);
  // Added in steps, so that the sum keeps rising when the program opens the volume again.
  let reportedCount = 0;
  const addReads = (): void => {
    const { cachedReadsCount } = member.monitoring.meter;
    cachedReads.add(cachedReadsCount - reportedCount, attributes);
    reportedCount = cachedReadsCount;
  };
  const collect: Api.BatchObservableCallback = (result) => {
    addReads();
    for (const [instrument, read] of readings) result.observe(instrument, read(), attributes);
  };
  meter.addBatchObservableCallback(collect, [...readings.keys()]);
  return () => {
    addReads();
    meter.removeBatchObservableCallback(collect, [...readings.keys()]);
  };
}

function typeOf(error: unknown): string {
  if (error instanceof HoldfastError) return error.code;
  return isError(error) ? error.name : "_OTHER";
}
