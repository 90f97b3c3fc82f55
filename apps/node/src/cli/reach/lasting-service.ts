/* A command that works on objects until SIGTERM or SIGINT, with a log. It joins the volume again after an eviction. */
import { CancelledError, type Logger } from "@holdfast/environment";
import type { LastingObjects } from "@holdfast/volume-node";
import { withEnding } from "../ending.ts";
import { LogOutput } from "../output/log-output.ts";
import { makeLog } from "../output/make-log.ts";
import { formatOutput } from "../output/output.ts";
import { joinAsService, type ServiceMembership } from "./join-as-service.ts";
import { useAndLeave } from "./reach.ts";

/** The input of a service. */
export interface ServiceCommand extends ServiceMembership {
  readonly logLevel: string;
  readonly isJson: boolean;
}

/** What a service works with. */
export interface Service {
  readonly volume: LastingObjects;
  readonly log: Logger;
  /** Aborts when the service has to end. */
  readonly signal: AbortSignal;
  /** Prints a result without waiting for a reader. */
  readonly announce: (document: object, line: string) => void;
}

/** Resolves after an end that a signal asked for. @throws what ended the membership for good. */
export function runService(
  command: ServiceCommand,
  work: (service: Service) => Promise<void>,
): Promise<void> {
  const { logLevel, isJson } = command;
  const log = makeLog(logLevel);
  const output = new LogOutput(1);
  const announce = (document: object, line: string): void =>
    output.write(formatOutput(isJson, document, [line]));
  return withEnding(async (ending) => {
    const lost = new AbortController();
    const signal = AbortSignal.any([ending, lost.signal]);
    try {
      const volume = await joinAsService(command, { log, signal });
      volume.ended.catch((error: unknown) => lost.abort(error));
      await useAndLeave(volume, isJson, () => work({ volume, log, signal, announce }));
    } catch (error) {
      if (!(signal.aborted && error instanceof CancelledError)) throw error;
    }
    if (!ending.aborted) lost.signal.throwIfAborted();
  });
}
