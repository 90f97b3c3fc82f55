/* What the tests of `open` begin with. Everything is taken away when a test has finished. */
import { type ChildProcess } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { type Ending, start } from "@holdfast/processes";
import { onTestFinished } from "vitest";
import { type Database, open, type OpenOptions, openVolume, type Volume } from "../../src/index.ts";
import { HOLDFAST } from "../installed-module.ts";

/** A folder that does not exist yet. */
export async function newFolder(): Promise<string> {
  const parent = await mkdtemp(join(tmpdir(), "holdfast-open-"));
  onTestFinished(() => rm(parent, { recursive: true, force: true }));
  return join(parent, "data");
}

/** A handle that is closed after the test. */
export async function openHere<T = unknown>(
  location: string,
  options?: OpenOptions<T>,
): Promise<Database<T>> {
  const db = await open<T>(location, options);
  onTestFinished(() => db.close());
  return db;
}

/** A database whose server is another member, which can evict it. */
export async function evictable(): Promise<{
  readonly db: Database;
  readonly folder: string;
  readonly server: Volume;
  readonly evict: () => Promise<void>;
}> {
  const folder = await newFolder();
  await (await open(folder)).close();
  const server = await openVolume(join(folder, "volume.hf"));
  onTestFinished(() => server.close());
  const db = await openHere(folder, { volume: { listen: false, name: "evictable" } });
  const evict = async (): Promise<void> => {
    for (const { rid, name } of (await server.status()).members)
      if (name === "evictable") await server.fence(rid, { isForced: true, operator: "test" });
  };
  return { db, folder, server, evict };
}

/** How a {@link Program} starts. */
export interface Launch {
  /** Code that runs before Holdfast is loaded. */
  readonly before?: string;
  /** What runs the text that follows it. */
  readonly command?: readonly string[];
  readonly env?: Readonly<Record<string, string>> | undefined;
  /** URL of the module, if not the bundle. */
  readonly module?: string;
}

const NODE = [process.execPath, "--input-type=module", "-e"];

/** A program in a process of its own. Its text sees `open`, `folder` and `HOLDFAST`, the URL of the module. */
export class Program {
  readonly child: ChildProcess;
  readonly #lines: AsyncIterator<string>;
  readonly #exit: Promise<Ending>;

  constructor(
    folder: string,
    text: string,
    { before = "", command = NODE, env, module = HOLDFAST }: Launch = {},
  ) {
    const source = `const HOLDFAST = ${JSON.stringify(module)}; const folder = ${JSON.stringify(folder)};
      ${before}
      const { open } = await import(HOLDFAST);
      ${text}`;
    const child = start([...command, source, folder], {
      env: { ...process.env, ...env },
      stdio: ["pipe", "pipe", "inherit"],
    });
    this.child = child.process;
    this.#exit = child.ended;
    onTestFinished(async () => void (await child.stop("SIGKILL")));
    if (this.child.stdout === null) throw new Error("the program has no output");
    this.#lines = createInterface({ input: this.child.stdout })[Symbol.asyncIterator]();
  }

  /** The next line that it prints; undefined at its end. */
  async line(): Promise<string | undefined> {
    const step = await this.#lines.next();
    return step.done === true ? undefined : step.value;
  }

  /** Its exit code, or the signal that ended it. */
  exit(): Promise<Ending> {
    return this.#exit;
  }
}

/** All that an iterator gives. */
export async function all<T>(steps: AsyncIterable<T>): Promise<T[]> {
  const items: T[] = [];
  for await (const item of steps) items.push(item);
  return items;
}
