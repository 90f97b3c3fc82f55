import { spawn } from "node:child_process";
import { once } from "node:events";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { STORE } from "./orders.ts";

const COMPILED_COMMAND = join(dirname(createRequire(import.meta.url).resolve("holdfast")), "main.js");

/** Runs `work` with the URL at which `holdfast serve` offers the cache of a volume. */
export async function withServe<T>(
  {
    volumeUrl,
    command = COMPILED_COMMAND,
  }: { readonly volumeUrl: string; readonly command?: string | undefined },
  work: (url: string) => Promise<T>,
): Promise<T> {
  const server = spawn(process.execPath, [
    command,
    "serve",
    volumeUrl,
    "--root",
    STORE,
    "--http",
    "127.0.0.1:0",
    "--json",
  ]);
  const log = text(server.stderr);
  try {
    for await (const line of createInterface(server.stdout))
      return await work(new URL((JSON.parse(line) as { url: string }).url).href);
    throw new Error(`holdfast serve did not start:\n${await log}`);
  } finally {
    if (server.kill("SIGTERM")) await once(server, "exit");
  }
}
