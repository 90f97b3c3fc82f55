/* Reports a member to OpenTelemetry: its gauges, and the calls that its meter times. */
import { monotonicMs } from "@holdfast/environment/real-time";
import type { Member } from "@holdfast/member";
import { RELEASE } from "@holdfast/volume/release";
import type * as Api from "@opentelemetry/api";
import { CallTelemetry, type TelemetryApi } from "./call-telemetry.ts";

/** Reports on a member until the returned function is called. */
export function startTelemetry(api: TelemetryApi, member: Member): () => void {
  const calls = new CallTelemetry(api, member);
  member.monitoring.meter.observe(({ kind, durationMs, failure }) => {
    const call = calls.begin(kind, {}, monotonicMs() - durationMs);
    if (failure === undefined) call.succeed();
    else call.fail(failure.error);
  });
  return observeMember((api as typeof Api).metrics.getMeter("holdfast", RELEASE), member, calls.common);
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
  // Report deltas, so that the counter keeps rising when the program reopens the volume.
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
