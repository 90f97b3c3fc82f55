/* A `holdfast` command that is killed and started again. Its output goes to a file. */
import { join } from "node:path";
import { COMMAND } from "@holdfast/demo/member-process";
import { type Child, start } from "@holdfast/processes";

/** Where victims run, and who is told if one ends by itself. */
export interface VictimPlace {
  readonly directory: string;
  readonly fail: (error: Error) => void;
}

/** One role of the run. */
export class Victim {
  readonly name: string;
  killCount = 0;
  readonly #words: readonly string[];
  readonly #place: VictimPlace;
  #child: Child;

  constructor(name: string, words: readonly string[], place: VictimPlace) {
    this.name = name;
    this.#words = words;
    this.#place = place;
    this.#child = this.#start();
  }

  async restart(): Promise<void> {
    await this.kill();
    this.killCount += 1;
    this.#child = this.#start();
  }

  async kill(): Promise<void> {
    await this.#child.stop("SIGKILL");
  }

  #start(): Child {
    const { directory, fail } = this.#place;
    const log = { path: join(directory, `${this.name}.log`) };
    const env = { ...process.env, XDG_STATE_HOME: directory };
    const child = start([process.execPath, COMMAND, ...this.#words], {
      cwd: directory,
      env,
      stdio: ["ignore", log, log],
    });
    void child.ended.then((ending) => {
      if (!child.process.killed) fail(new Error(`the ${this.name} ended with ${ending}`));
    });
    return child;
  }
}
