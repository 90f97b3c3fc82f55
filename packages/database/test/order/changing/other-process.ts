/* Another process, which makes calls when it is told to. It outlasts a program unless that kills it. */
import { createInterface } from "node:readline";
import { type Child, start } from "@holdfast/processes";
import { HOLDFAST } from "@holdfast/workplace";

const SOURCE = `
  import { createInterface } from "node:readline";
  const { open } = await import(${JSON.stringify(HOLDFAST)});
  let db, values;
  const calls = {
    open: async (folder) => (values = await (db = await open(folder)).dataset("values")),
    put: (key, value, options) => values.put(key, value, options),
    close: () => db.close(),
  };
  for await (const line of createInterface({ input: process.stdin })) {
    const [name, ...given] = JSON.parse(line);
    console.log(await calls[name](...given).then(() => "done", (error) => JSON.stringify(error.stack)));
  }`;

export class OtherProcess {
  #running: { readonly child: Child; readonly lines: AsyncIterator<string> } | undefined;

  /** One at a time. */
  async call(name: "open" | "put" | "close", ...given: readonly unknown[]): Promise<void> {
    const { child, lines } = (this.#running ??= begin());
    child.process.stdin?.write(`${JSON.stringify([name, ...given])}\n`);
    const { value } = await lines.next();
    if (value !== "done") throw new Error(`${name} failed in the other process: ${value}`);
  }

  /** It stands still during `work`. */
  async stopped<R>(work: () => Promise<R>): Promise<R> {
    const process = this.#running?.child.process;
    process?.kill("SIGSTOP");
    return await work().finally(() => process?.kill("SIGCONT"));
  }

  async kill(): Promise<void> {
    const child = this.#running?.child;
    this.#running = undefined;
    await child?.stop("SIGKILL");
  }
}

function begin(): { readonly child: Child; readonly lines: AsyncIterator<string> } {
  const child = start([process.execPath, "--input-type=module", "-e", SOURCE], {
    stdio: ["pipe", "pipe", "inherit"],
  });
  if (child.process.stdout === null) throw new Error("the process has no output");
  return { child, lines: createInterface({ input: child.process.stdout })[Symbol.asyncIterator]() };
}
