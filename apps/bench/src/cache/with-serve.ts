import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { start, Transcript } from "@holdfast/processes";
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
  const words = ["serve", volumeUrl, "--root", STORE, "--http", "127.0.0.1:0", "--json"];
  const server = start([process.execPath, command, ...words], { stdio: "pipe" });
  const log = new Transcript(server.process.stderr);
  try {
    const line = await new Transcript(server.process.stdout).firstLine().catch(async () => {
      throw new Error(`holdfast serve did not start:\n${await log.whole}`);
    });
    return await work(new URL((JSON.parse(line) as { url: string }).url).href);
  } finally {
    await server.stop("SIGTERM");
  }
}
