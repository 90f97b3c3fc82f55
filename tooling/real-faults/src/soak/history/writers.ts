/* The writing processes, as their parent sees them. */
import { equal } from "node:assert/strict";
import { type Child, startModule } from "@holdfast/processes";
import { WRITERS } from "./script.ts";
import type { WriterReport } from "./writer-process.ts";

/** Starts, asks and ends the writers. */
export class Writers {
  /** Gathered from all reports; the caller empties it. */
  readonly latenciesMs: number[] = [];
  readonly #children: readonly Child<"report", WriterReport>[];

  constructor(url: string, { rate, slower }: { readonly rate: number; readonly slower: number }) {
    this.#children = WRITERS.map((writer) =>
      startModule(new URL("writer-process.js", import.meta.url), [url, writer, String(rate), String(slower)]),
    );
  }

  /** In the order of {@link WRITERS}. */
  async reports(): Promise<readonly WriterReport[]> {
    return await Promise.all(
      this.#children.map(async (child) => {
        const report = await child.ask("report");
        this.latenciesMs.push(...report.latenciesMs);
        return report;
      }),
    );
  }

  /** Lets them leave in order. */
  async stop(): Promise<void> {
    const endings = await Promise.all(this.#children.map((child) => child.stop("disconnect")));
    for (const ending of endings) equal(ending, 0, "a writer has failed");
  }

  kill(): void {
    for (const child of this.#children) child.signal("SIGKILL");
  }
}
