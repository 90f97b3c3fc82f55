/*
 * A Redis server of the measurement's own, on loopback, and connections to it.
 */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import type { Readable } from "node:stream";
import { createClient, type RedisClientType } from "@redis/client";
import { withDirectory } from "../scratch.ts";
import { freePort } from "./free-port.ts";

/** When the server answers a write: after an fsync of its log, or without keeping it on disk. */
export type RedisDurability = "fsync-always" | "memory";

/** One connection; `close()` ends it. */
export type RedisConnection = RedisClientType;

const SETTINGS: Readonly<Record<RedisDurability, readonly string[]>> = {
  "fsync-always": ["--appendonly", "yes", "--appendfsync", "always"],
  memory: ["--appendonly", "no"],
};

/** How long the server may take to start. */
const START_MS = 30_000;

/** True if the program is installed. */
export function hasRedis(): boolean {
  return spawnSync("redis-server", ["--version"]).status === 0;
}

/** Runs `work` with the URL of a new, empty server. Where Redis is not installed it says so, and the URL is undefined. */
export function withRedis<T>(
  durability: RedisDurability,
  work: (url: string | undefined) => Promise<T>,
): Promise<T> {
  if (!hasRedis()) {
    process.stderr.write("redis-server is not installed: Redis is left out\n");
    return work(undefined);
  }
  return withDirectory(async (directory) => {
    const port = String(await freePort());
    const words = [
      "--bind",
      "127.0.0.1",
      "--port",
      port,
      "--dir",
      directory,
      "--save",
      "",
      ...SETTINGS[durability],
    ];
    const server = spawn("redis-server", words, { stdio: ["ignore", "pipe", "inherit"] });
    const exited = once(server, "exit");
    try {
      await untilReady(server.stdout);
      return await work(`redis://127.0.0.1:${port}`);
    } finally {
      server.kill("SIGKILL");
      await exited;
    }
  });
}

/** Connects once: a lost connection fails the measurement. */
export async function connectRedis(url: string): Promise<RedisConnection> {
  const connection: RedisConnection = createClient({ url, socket: { reconnectStrategy: false } });
  await connection.connect();
  return connection;
}

/** Reads the server's log instead of trying its port, which another program may have taken. */
function untilReady(log: Readable): Promise<void> {
  return new Promise((resolve, reject) => {
    let said = "";
    const fail = (): void => reject(new Error(`redis-server did not start:\n${said}`));
    setTimeout(fail, START_MS).unref();
    log.on("end", fail).on("data", (chunk) => {
      said += String(chunk);
      if (/ready to accept connections/i.test(said)) resolve();
    });
  });
}
