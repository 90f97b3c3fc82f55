/*
 * A process of a contended run, as its parent sees it.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { type Child, startModule } from "@holdfast/processes";

/** A process that takes longer to open, to answer or to close is stuck. */
const PATIENCE_MS = 60_000;

/** A running process. Its errors go to the parent's standard error. */
export class Worker {
  readonly name: string;
  readonly #child: Child<"report" | "end">;

  constructor(name: string, { url, notesPath }: { readonly url: string; readonly notesPath: string }) {
    this.name = name;
    this.#child = startModule(
      new URL("../../dist/contend/worker-process.js", import.meta.url),
      [url, notesPath, name],
      { name },
    );
  }

  /** Resolves when it has opened the volume. Call it right after the start. */
  async ready(): Promise<void> {
    await this.#child.next({ patienceMs: PATIENCE_MS });
  }

  async isServing(): Promise<boolean> {
    return (await this.#child.ask("report", { patienceMs: PATIENCE_MS })) === true;
  }

  /** Lets it finish its calls and close. */
  async end(): Promise<void> {
    this.#child.tell("end");
    const stuck = sleep(PATIENCE_MS, `no exit within ${PATIENCE_MS} ms`, { ref: false });
    const ending = await Promise.race([this.#child.ended, stuck]);
    if (ending !== 0) throw new Error(`${this.name} did not finish its calls and close: ${ending}`);
  }

  async kill(): Promise<void> {
    await this.#child.stop("SIGKILL");
  }
}
