import type { Readable } from "node:stream";

/** How long the server may take to start. */
const START_MS = 30_000;

/** Reads the server's log instead of trying its port, which another program may have taken. */
export function untilReady(
  program: string,
  log: Readable,
  ready: RegExp = /ready to accept connections/i,
): Promise<void> {
  return new Promise((resolve, reject) => {
    let said = "";
    const fail = (): void => reject(new Error(`${program} did not start:\n${said}`));
    setTimeout(fail, START_MS).unref();
    log.on("end", fail).on("data", (chunk) => {
      said += String(chunk);
      if (ready.test(said)) resolve();
    });
  });
}
