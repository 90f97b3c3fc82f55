/*
 * Reports calls and jobs to OpenTelemetry, by its conventions for databases and for messaging. Keys, values and error messages are never
 * reported.
 */
import { hexId, HoldfastError, isError } from "@holdfast/environment/internal";
import { monotonicMs } from "@holdfast/environment/real-time";
import { BUCKET_BOUNDS_MS } from "@holdfast/item-store/internal";
import { RELEASE } from "@holdfast/volume/release";
import { givenLabel } from "./volume-names.ts";
import type * as Api from "@opentelemetry/api";

/** The package `@opentelemetry/api`. It is optional, so the declarations that users compile must not import its types. */
export type TelemetryApi = object;

/** The target of a call. A call on the whole database has neither field. */
export interface CallTarget {
  /** The name of a dataset or an object store. */
  readonly collection?: string | undefined;
  readonly queue?: string;
}

/** A call in progress. Only its first outcome counts. */
export interface TracedCall {
  readonly succeed: (result?: unknown) => void;
  readonly fail: (error: unknown) => void;
  /** Adds to the span how a query was answered. */
  readonly noteQuery: (facts: {
    readonly index: string | undefined;
    readonly entries: number;
    readonly records: number;
  }) => void;
}

const OPERATION_TYPES: Readonly<Record<string, string>> = { add: "send", process: "process" };

/** The spans and durations of one volume. */
export class CallTelemetry {
  /** The attributes that name the volume. */
  readonly common: Readonly<Record<string, string>>;
  readonly #api: typeof Api;
  readonly #tracer: Api.Tracer;
  readonly #namespace: string;
  readonly #durations: Readonly<Record<"database" | "queue" | "job", Api.Histogram>>;

  constructor(found: TelemetryApi, { label, fsid }: { readonly label: string; readonly fsid: bigint }) {
    const api = found as typeof Api;
    const meter = api.metrics.getMeter("holdfast", RELEASE);
    const advice = { explicitBucketBoundaries: BUCKET_BOUNDS_MS.map((ms) => ms / 1000) };
    const histogram = (name: string, description: string): Api.Histogram =>
      meter.createHistogram(name, { unit: "s", description, advice });
    this.#api = api;
    this.#tracer = api.trace.getTracer("holdfast", RELEASE);
    this.#namespace = givenLabel(label) || hexId(fsid);
    this.common = { "db.system.name": "holdfast", "db.namespace": this.#namespace };
    this.#durations = {
      database: histogram("db.client.operation.duration", "Duration of calls, except reads from memory."),
      queue: histogram("messaging.client.operation.duration", "Duration of calls on queues."),
      job: histogram("messaging.process.duration", "Duration of the handlers of jobs."),
    };
  }

  /** Begins a call in the present context. @param beganMs - Its monotonic time, if it has begun earlier. */
  begin(call: string, target: CallTarget, beganMs?: number): TracedCall {
    const durations = this.#durations[target.queue === undefined ? "database" : "queue"];
    const span = this.#spanOf(call, target, beganMs);
    return this.#timed({ span, durations, attributes: this.#attributesOf(call, target) }, beganMs);
  }

  /** Records only a span for a call that completed without waiting. Updating the histogram would cost more than the call itself. */
  mark(call: string, target: CallTarget): void {
    const span = this.#spanOf(call, target, undefined);
    if (span !== undefined) this.#guarded(() => span.end());
  }

  /** Runs the handler of a job in a trace of its own. @param isFailure - False for an error that only postpones the job. */
  async process<R>(
    { queue, id }: { readonly queue: string; readonly id: string },
    handle: () => R | PromiseLike<R>,
    isFailure: (error: unknown) => boolean,
  ): Promise<R> {
    const { context, trace, ROOT_CONTEXT, SpanKind } = this.#api;
    const attributes = this.#attributesOf("process", { queue });
    const options = { kind: SpanKind.CONSUMER, attributes: { ...attributes, "messaging.message.id": id } };
    const span = this.#guarded(() => this.#tracer.startSpan(`process ${queue}`, options, ROOT_CONTEXT));
    const traced = this.#timed({ span, durations: this.#durations.job, attributes });
    try {
      return await context.with(
        span === undefined ? ROOT_CONTEXT : trace.setSpan(ROOT_CONTEXT, span),
        handle,
      );
    } catch (error) {
      if (isFailure(error)) traced.fail(error);
      throw error;
    } finally {
      traced.succeed();
    }
  }

  /** Calls `run` without the present span and baggage. */
  withoutContext<R>(run: () => R): R {
    return this.#api.context.with(this.#api.ROOT_CONTEXT, run);
  }

  #spanOf(call: string, target: CallTarget, startTime: number | undefined): Api.Span | undefined {
    // Create spans only within an active trace. A new trace for each write of an import would flood the exporter.
    if (this.#api.trace.getActiveSpan()?.isRecording() !== true) return undefined;
    return this.#guarded(() =>
      this.#tracer.startSpan(`${call} ${target.queue ?? target.collection ?? this.#namespace}`, {
        // The conventions keep PRODUCER for a span whose context travels with the message.
        kind: this.#api.SpanKind.CLIENT,
        attributes: this.#attributesOf(call, target),
        ...(startTime !== undefined && { startTime }),
      }),
    );
  }

  #attributesOf(call: string, { collection, queue }: CallTarget): Api.Attributes {
    if (queue === undefined)
      return {
        ...this.common,
        "db.operation.name": call,
        ...(collection !== undefined && { "db.collection.name": collection }),
      };
    return {
      "db.namespace": this.#namespace,
      "messaging.system": "holdfast",
      "messaging.destination.name": queue,
      "messaging.operation.name": call,
      ...(call in OPERATION_TYPES && { "messaging.operation.type": OPERATION_TYPES[call] }),
    };
  }

  #timed({ span, durations, attributes }: Measurement, beganMs: number = monotonicMs()): TracedCall {
    let hasEnded = false;
    const end = (errorType: string | undefined, result?: unknown): void => {
      if (hasEnded) return;
      hasEnded = true;
      const endMs = monotonicMs();
      const all = errorType === undefined ? attributes : { ...attributes, "error.type": errorType };
      durations.record((endMs - beganMs) / 1000, all);
      if (errorType !== undefined)
        span?.setAttribute("error.type", errorType).setStatus({ code: this.#api.SpanStatusCode.ERROR });
      else if (attributes["messaging.operation.type"] === "send")
        span?.setAttribute("messaging.message.id", Reflect.get(Object(result), "id"));
      span?.end(endMs);
    };
    return {
      succeed: (result) => this.#guarded(() => end(undefined, result)),
      fail: (error) => this.#guarded(() => end(typeOf(error))),
      noteQuery: ({ index, entries, records }) =>
        void this.#guarded(() =>
          span?.setAttributes({
            "holdfast.index": index,
            "holdfast.entries_read": entries,
            "holdfast.records_read": records,
          }),
        ),
    };
  }

  /** Catches errors of reporting: a faulty span processor of the application must not fail a call. */
  #guarded<R>(report: () => R): R | undefined {
    try {
      return report();
    } catch (error) {
      this.#api.diag.error("holdfast: a call could not be reported", error);
      return undefined;
    }
  }
}

interface Measurement {
  readonly span: Api.Span | undefined;
  readonly durations: Api.Histogram;
  readonly attributes: Api.Attributes;
}

function typeOf(error: unknown): string {
  if (error instanceof HoldfastError) return error.code;
  return isError(error) ? error.name : "_OTHER";
}
