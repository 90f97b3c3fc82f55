/* The application under a pm2 of its own, in a project that has only installed packages, and what can happen to its workers. */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { NewMachine } from "../new-machine.ts";
import { readManifest, ROOT, tarballOf } from "../workspace.ts";
import { ask } from "./visitor.ts";

/** The workers of the application. */
export const WORKERS_COUNT = 4;

const FRAMEWORKS = ["express", "express-rate-limit", "express-session", "keyv"];
const PM2 = "pm2@7.1.5";

/** No banner, and no daily question to the makers of pm2 for its newest version. */
const QUIET = ["PM2_DISCRETE_MODE=true", "PM2_DISABLE_VERSION_CHECK=true"];

const START_MS = 60_000;

/** Four workers on a port of loopback. */
export class Cluster {
  readonly origin: string;
  readonly #machine: NewMachine;
  readonly #port: number;

  private constructor(machine: NewMachine, port: number) {
    this.#machine = machine;
    this.#port = port;
    this.origin = `http://127.0.0.1:${port}`;
  }

  /** Installs everything, and starts nothing. */
  static async install(machine: NewMachine): Promise<Cluster> {
    const frameworks = FRAMEWORKS.map(
      (name) => `${name}@${readManifest(`packages/adapters/node_modules/${name}`).version}`,
    );
    await machine.run("npm", "install", tarballOf(readManifest(".")), PM2, ...frameworks);
    // Without this file pm2 asks for its newest version at its first start too.
    await machine.run("sh", "-c", 'mkdir "$HOME/.pm2" && touch "$HOME/.pm2/touch"');
    machine.write("app.mjs", readFileSync(join(ROOT, "tooling/examples/pm2-app.mjs"), "utf8"));
    return new Cluster(machine, await freePort());
  }

  /** Resolves when each worker has answered. */
  async start(): Promise<void> {
    const times = ["--kill-timeout", "10000", "--listen-timeout", "30000"];
    await this.#pm2(
      "start",
      "app.mjs",
      "--instances",
      String(WORKERS_COUNT),
      ...times,
      "--merge-logs",
      "--log",
      "app.log",
    );
    const seen = new Set<string>();
    for (const endMs = performance.now() + START_MS; seen.size < WORKERS_COUNT; await sleep(50)) {
      const answer = await ask(`${this.origin}/pid`, "GET");
      if (answer !== undefined) seen.add(answer.body);
      if (performance.now() > endMs) throw new Error(`only ${seen.size} workers have come up`);
    }
  }

  async reload(): Promise<void> {
    await this.#pm2("reload", "app");
  }

  async kill(): Promise<void> {
    process.kill(await this.#anyWorker(), "SIGKILL");
  }

  async stop(ms: number): Promise<void> {
    const pid = await this.#anyWorker();
    process.kill(pid, "SIGSTOP");
    await sleep(ms);
    process.kill(pid, "SIGCONT");
  }

  async compute(ms: number): Promise<void> {
    const answer = await ask(`${this.origin}/compute/${ms}`, "POST");
    if (answer?.status !== 200) throw new Error(`a computation of ${ms} ms has ended its worker`);
  }

  /** How often pm2 has started a worker again. */
  async restartsCount(): Promise<number> {
    return (await this.#list()).reduce((sum, worker) => sum + worker.pm2_env.restart_time, 0);
  }

  /** Ends the workers and pm2. */
  async end(): Promise<void> {
    await this.#pm2("kill");
  }

  async #anyWorker(): Promise<number> {
    const pids = (await this.#list()).map(({ pid }) => pid).filter((pid) => pid > 0);
    const pid = pids[Math.floor(Math.random() * pids.length)];
    if (pid === undefined) throw new Error("no worker runs");
    return pid;
  }

  async #list(): Promise<readonly Worker[]> {
    return JSON.parse(await this.#pm2("jlist")) as readonly Worker[];
  }

  #pm2(...words: readonly string[]): Promise<string> {
    return this.#machine.run("env", ...QUIET, `PORT=${this.#port}`, "node_modules/.bin/pm2", ...words);
  }
}

interface Worker {
  readonly pid: number;
  readonly pm2_env: { readonly restart_time: number };
}

async function freePort(): Promise<number> {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  await once(server.close(), "close");
  return port;
}
