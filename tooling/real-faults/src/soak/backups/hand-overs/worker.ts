/* A process of a container in main.ts: `worker FOLDER ADDRESS`. It prints the key and the time of each `put` that has resolved. */
import { randomUUID } from "node:crypto";
import { writeSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { HoldfastError, open } from "holdfast";

/** The answer is the reason for which the database takes no writes, or "none". */
export type Order = "look" | "write" | "close";

const PAUSE_MS = 10;

const [folder = "", address = ""] = process.argv.slice(2);
const opening = open(folder, { backup: { address, handOver: true } });
let writing: Promise<void> | undefined;
let isClosing = false;

process.on("message", (order: Order) => void obey(order).then((answer) => process.send?.(answer)));
await opening;

async function obey(order: Order): Promise<string> {
  const db = await opening;
  if (order === "write") writing ??= write();
  if (order !== "close") return (await db.status()).backup?.stop ?? "none";
  isClosing = true;
  await writing;
  await db.close();
  return "none";
}

async function write(): Promise<void> {
  const db = await opening;
  for (; ; await sleep(PAUSE_MS)) {
    if (isClosing) return;
    const key = randomUUID();
    try {
      await db.put(key, key);
      writeSync(1, `${key} ${Date.now()}\n`);
    } catch (error) {
      if (!(error instanceof HoldfastError) || error.code !== "ERR_HOLDFAST_SUPERSEDED") throw error;
    }
  }
}
