/*
 * A process of a contended run, as its parent sees it.
 */
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";

/** A process that takes longer to open, to answer or to close is stuck. */
const PATIENCE_MS = 60_000;

/** A running process. Its errors go to the parent's standard error. */
export class Worker {
  readonly name: string;
  readonly #child: ChildProcess;
  readonly #exited: Promise<unknown>;

  constructor(name: string, { url, notesPath }: { readonly url: string; readonly notesPath: string }) {
    this.name = name;
    this.#child = fork(
      new URL("../../dist/contend/worker-process.js", import.meta.url),
      [url, notesPath, name],
      { execArgv: [] },
    );
    this.#exited = once(this.#child, "exit");
  }

  /** Resolves when it has opened the volume. Call it right after the start. */
  async ready(): Promise<void> {
    await this.#answer("open the volume");
  }

  async isServing(): Promise<boolean> {
    if (this.#child.connected) this.#child.send("report");
    return (await this.#answer("answer")) === true;
  }

  /** Lets it finish its calls and close. */
  async end(): Promise<void> {
    if (this.#child.connected) this.#child.send("end");
    await Promise.race([this.#exited, this.#stuck("finish its calls and close")]);
    if (this.#child.exitCode !== 0) this.#failed();
  }

  async kill(): Promise<void> {
    this.#child.kill("SIGKILL");
    await this.#exited;
  }

  async #answer(what: string): Promise<unknown> {
    const [answer] = await Promise.race([
      once(this.#child, "message"),
      this.#exited.then(() => this.#failed()),
      this.#stuck(what),
    ]);
    return answer;
  }

  #failed(): never {
    throw new Error(`${this.name} ended by itself with ${this.#child.exitCode ?? this.#child.signalCode}`);
  }

  async #stuck(what: string): Promise<never> {
    await sleep(PATIENCE_MS, undefined, { ref: false });
    throw new Error(`${this.name} did not ${what} within ${PATIENCE_MS} ms`);
  }
}
