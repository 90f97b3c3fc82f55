/* Creates an OpenTelemetry span for each attempt at a job. */
import type { Instruments } from "../calls/call-reporter.ts";
import { DelayedError, RateLimitError } from "./handler-errors.ts";
import type { ActiveJobHandler } from "./job.ts";

/** Returns the handler itself unless the program uses OpenTelemetry. */
export function tracedHandler<Data, Result>(
  { telemetry }: Instruments,
  queue: string,
  handler: ActiveJobHandler<Data, Result>,
): ActiveJobHandler<Data, Result> {
  if (telemetry === undefined) return handler;
  return (job) => telemetry.process({ queue, id: job.id }, () => handler(job), isFailure);
}

function isFailure(error: unknown): boolean {
  return !(error instanceof DelayedError || error instanceof RateLimitError);
}
