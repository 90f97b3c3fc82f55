/*
 * Progress of a replication, on stderr: on a terminal one line for each active dataset, otherwise a line every few seconds.
 */
import { visible } from "@holdfast/environment";
import type { ReplicationEvent } from "@holdfast/replication";
import { formatDuration, formatSize } from "@holdfast/text";
import { MultiBar, type SingleBar } from "cli-progress";
import { standardError } from "../output/output.ts";

/** Shows what happens. */
export interface ReplicationProgress {
  show(event: ReplicationEvent, dataset: string): void;
  stop(): void;
}

const LINE_EVERY_MS = 5000;

/** Progress is shown only for transfers that take longer than this. */
const FIRST_LINE_MS = 1000;

/** How progress is shown. */
export interface ProgressSettings {
  readonly isQuiet: boolean;
  /** False if other runs write to the same terminal: redrawn lines would cover theirs. */
  readonly isAlone: boolean;
}

/** Progress of one run. */
export function showReplication({ isQuiet, isAlone }: ProgressSettings): ReplicationProgress {
  if (isQuiet) return { show: () => {}, stop: () => {} };
  return standardError().isTTY && isAlone ? new Bars() : new ProgressLines();
}

class ProgressLines implements ReplicationProgress {
  readonly #nextMs: Map<string, number> = new Map();

  show(event: ReplicationEvent, dataset: string): void {
    const text = textOf(event);
    if (event.type === "finished") this.#nextMs.delete(dataset);
    if (event.type === "step" && !this.#nextMs.has(dataset))
      this.#nextMs.set(dataset, performance.now() + FIRST_LINE_MS);
    if (text === undefined) return;
    if (event.type === "progress") {
      if (performance.now() < (this.#nextMs.get(dataset) ?? 0)) return;
      this.#nextMs.set(dataset, performance.now() + LINE_EVERY_MS);
    }
    standardError().write(`${visible(`${dataset}: ${text}`)}\n`);
  }

  stop(): void {}
}

class Bars implements ReplicationProgress {
  readonly #bars: Map<string, SingleBar> = new Map();
  readonly #all: MultiBar = new MultiBar({
    stream: standardError(),
    format: "{dataset}  {text}",
    hideCursor: true,
    clearOnComplete: true,
    // The process has its own way to end on a signal.
    gracefulExit: false,
  });

  show(event: ReplicationEvent, dataset: string): void {
    const bar = this.#bars.get(dataset);
    const payload = { dataset: visible(dataset), text: visible(textOf(event) ?? "") };
    switch (event.type) {
      case "planned":
        return;
      case "step":
        if (bar === undefined)
          this.#bars.set(
            dataset,
            this.#all.create(1, 0, { ...payload, text: `sends ${visible(event.to.name)}` }),
          );
        return;
      case "progress":
        bar?.update(0, payload);
        return;
      case "retry":
        this.#all.log(`${payload.dataset}: ${payload.text}\n`);
        return;
      case "finished":
        if (bar !== undefined) this.#all.remove(bar);
        this.#bars.delete(dataset);
    }
  }

  stop(): void {
    this.#all.stop();
  }
}

/** The text for an event. Undefined if the event is not shown. */
function textOf(event: ReplicationEvent): string | undefined {
  switch (event.type) {
    case "planned":
    case "step":
    case "finished":
      return undefined;
    case "retry":
      return `${event.error.message}; next try in ${formatDuration(event.waitMs)}`;
    case "progress": {
      const { bytes, expectedBytes, bytesPerSecond, to } = event;
      const speed = `${sizeOf(bytesPerSecond)}/s`;
      if (expectedBytes === undefined || expectedBytes <= bytes)
        return `${to.name}  ${sizeOf(bytes)}, ${speed}`;
      const left =
        bytesPerSecond > 0
          ? `, ${formatDuration((1000 * (expectedBytes - bytes)) / bytesPerSecond)} left`
          : "";
      const percent = Math.floor((100 * bytes) / expectedBytes);
      return `${to.name}  ${sizeOf(bytes)} of about ${sizeOf(expectedBytes)} (${percent} %), ${speed}${left}`;
    }
  }
}

/** Formats a size for display. */
export function sizeOf(bytes: number): string {
  return formatSize(BigInt(Math.round(bytes)));
}
