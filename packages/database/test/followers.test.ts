/* Real processes that share keys, and so follow their server. */
import { readdir } from "node:fs/promises";
import type { Logger } from "@holdfast/environment";
import { newFolder, Program } from "@holdfast/workplace";
import { expect, test } from "vitest";
import type { Database } from "../src/index.ts";
import { openHere } from "./stage.ts";

/** Generous times, so that a busy machine neither ends a lease nor elects another server. */
const TIMING = {
  session: { peerTimeoutMs: 5000, greetingTimeoutMs: 5000 },
  quorum: { electionTimeoutMs: 10_000 },
  leaseMs: 15_000,
  recoveryMs: 25_000,
  memberTimeoutMs: 25_000,
};

/** Serves on its event loop, and puts each line of its input under "n". */
const WRITER = `
  const db = await open(folder, { volume: { usesServerThread: false, timing: ${JSON.stringify(TIMING)} } });
  const { createInterface } = await import("node:readline");
  console.log("open");
  for await (const line of createInterface({ input: process.stdin })) {
    await db.put("n", Number(line));
    console.log("put");
  }`;

interface Scene {
  readonly folder: string;
  readonly writer: Program;
  readonly db: Database;
  readonly put: (value: number) => Promise<unknown>;
}

/** This process follows the writer. */
async function following(): Promise<Scene> {
  const folder = await newFolder();
  const writer = new Program(folder, WRITER);
  await writer.line();
  const events: unknown[] = [];
  const note = (facts: object): void => void events.push(Reflect.get(facts, "event"));
  const log: Logger = { debug: note, info: note, warn: note, error: note };
  const db = await openHere(folder, { volume: { log, timing: TIMING } });
  const put = (value: number): Promise<unknown> => {
    writer.child.stdin?.write(`${value}\n`);
    return writer.line();
  };
  for (let value = 0; !events.includes("follow.began"); value += 1) {
    await put(value);
    for (let read = 0; read < 10; read += 1) expect(await db.get("n")).toBe(value);
  }
  return { folder, writer, db, put };
}

async function feedFilesIn(folder: string): Promise<readonly string[]> {
  return (await readdir(folder)).filter((name) => name.endsWith(".feed"));
}

test("a process reads each answered write of another, also while that one is stopped", async () => {
  const { writer, db, put } = await following();
  for (let value = 1000; value < 1020; value += 1) {
    await put(value);
    expect(await db.get("n")).toBe(value);
  }

  writer.child.kill("SIGSTOP");
  const read = await db.get("n", { signal: AbortSignal.timeout(10_000) });
  writer.child.kill("SIGCONT");

  expect(read).toBe(1019);
});

test(
  "no file with values stays beside the volume, whenever its server is killed",
  { tags: "long" },
  async () => {
    const { folder, writer, db, put } = await following();
    await put(1000);
    expect(await db.get("n")).toBe(1000);

    writer.child.kill("SIGKILL");
    await db.increment("n");

    expect(await db.get("n")).toBe(1001);
    await expect.poll(() => feedFilesIn(folder), { timeout: 30_000 }).toEqual([]);
  },
);
