import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import type { NewMachine } from "../new-machine.ts";

/** Ends a request that hangs. */
const REQUEST_TIMEOUT_MS = 300_000;

/** One process of a built app, on a port of its own. */
export class WebWorker {
  readonly #child: ChildProcess;
  readonly #closed: Promise<unknown>;
  readonly #origin: string;
  #printed = "";

  private constructor(child: ChildProcess, port: number) {
    this.#child = child;
    this.#closed = once(child, "close");
    this.#origin = `http://127.0.0.1:${port}`;
    for (const stream of [child.stdout, child.stderr])
      stream?.on("data", (bytes: Buffer) => (this.#printed += bytes.toString()));
  }

  /** Starts `node` with these arguments. */
  static async start(machine: NewMachine, args: readonly string[]): Promise<WebWorker> {
    const port = await freePort();
    const variables = {
      DATA: join(machine.project, "data"),
      HOST: "127.0.0.1",
      HOSTNAME: "127.0.0.1",
      NEXT_TELEMETRY_DISABLED: "1",
      NODE_ENV: "production",
      PORT: String(port),
    };
    return new WebWorker(machine.start([process.execPath, ...args], variables), port);
  }

  /** All that the process has printed so far. */
  get printed(): string {
    return this.#printed;
  }

  /** True once the process takes requests. @throws Error if it has ended. */
  async isListening(): Promise<boolean> {
    if ((this.#child.exitCode ?? this.#child.signalCode) !== null) throw new Error("a worker has ended");
    return await fetch(`${this.#origin}/none`, { method: "HEAD" }).then(
      () => true,
      () => false,
    );
  }

  /** The body of an answer. @throws Error for a status of failure. */
  async get(path: string): Promise<string> {
    const response = await fetch(this.#origin + path, { signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS) });
    const text = await response.text();
    if (!response.ok) throw new Error(`${path} answers ${response.status}: ${text}`);
    return text;
  }

  /** Ends the process, and resolves when all its output has arrived. */
  async kill(): Promise<void> {
    this.#child.kill("SIGKILL");
    await this.#closed;
  }
}

async function freePort(): Promise<number> {
  const probe = createServer().listen(0, "127.0.0.1");
  await once(probe, "listening");
  const { port } = probe.address() as AddressInfo;
  await once(probe.close(), "close");
  return port;
}
