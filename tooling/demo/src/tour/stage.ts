/*
 * The folder and the processes of one scene. They end with the scene, however it ends.
 */
import { mkdtempSync } from "node:fs";
import { rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type Child, start, Transcript } from "@holdfast/processes";
import { makeVolume } from "holdfast";
import { COMMAND } from "../member-process.ts";
import type { JoinOptions } from "./actions.ts";
import { Actor } from "./actor.ts";

/** Ends a scene that hangs. A scene takes seconds on a quiet machine. */
const SCENE_MAX_MS = 300_000;
const POLL_MS = 25;
const VOLUME_BYTES = 128 * 1024 ** 2;

/** A running command `holdfast`. */
export interface Command {
  readonly child: Child;
  readonly output: Transcript;
}

/** What a scene plays on. */
export class Stage {
  readonly folder: string = mkdtempSync(join(tmpdir(), "holdfast-tour-"));
  readonly #children: Pick<Child, "stop">[] = [];
  readonly #end: AbortController = new AbortController();
  /** Keeps the state of jobs out of the user's home, and loopback away from a proxy. */
  readonly #env: NodeJS.ProcessEnv = { ...process.env, XDG_STATE_HOME: this.folder, no_proxy: "*" };

  /** Aborts when the scene is over. */
  get signal(): AbortSignal {
    return this.#end.signal;
  }

  /** Plays a scene, and clears the stage. */
  async play(scene: (stage: Stage) => Promise<void>, interruption: AbortSignal): Promise<void> {
    const cutShort = new Promise<never>((_, reject) => {
      interruption.addEventListener("abort", () => reject(interruption.reason));
      setTimeout(() => reject(new Error("the next step did not end")), SCENE_MAX_MS).unref();
    });
    try {
      await Promise.race([scene(this), cutShort]);
    } finally {
      this.#end.abort();
      await Promise.all(this.#children.map((child) => child.stop("SIGKILL")));
      await rm(this.folder, { recursive: true, force: true });
    }
  }

  /** Prints one line of the story. */
  tell(topic: string, line: string): void {
    process.stdout.write(`  ${topic.padEnd(12)}${line}\n`);
  }

  /** Asks until the answer is the wanted one, and resolves with it. */
  async until<T>(ask: () => T | Promise<T>, isWanted: (answer: T) => boolean): Promise<T> {
    for (;;) {
      const answer = await ask();
      if (isWanted(answer)) return answer;
      await sleep(POLL_MS, undefined, { signal: this.signal });
    }
  }

  /** Makes a volume, and resolves with its path. */
  async volume(name: string): Promise<string> {
    const path = join(this.folder, name);
    await makeVolume(path, { sizeBytes: VOLUME_BYTES });
    return path;
  }

  /** Starts a process, and resolves when it is a member of the volume. */
  async member(path: string, options: JoinOptions): Promise<Actor> {
    this.signal.throwIfAborted();
    const actor = new Actor(options.name, this.#env);
    this.#children.push(actor.child);
    await actor.call("join", path, options);
    return actor;
  }

  /** Starts `holdfast … --json` in the scene's folder. */
  command(...words: readonly string[]): Command {
    this.signal.throwIfAborted();
    const child = start([process.execPath, COMMAND, ...words, "--json"], {
      cwd: this.folder,
      env: this.#env,
      stdio: ["ignore", "pipe", "inherit"],
    });
    this.#children.push(child);
    return { child, output: new Transcript(child.stdout) };
  }
}
