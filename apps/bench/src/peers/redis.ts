/*
 * A Redis server of the measurement's own, on loopback, and connections to it.
 */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { freePort, start } from "@holdfast/processes";
import { createClient, type RedisClientType } from "@redis/client";
import { withDirectory } from "../scratch.ts";
import { withServer } from "./with-server.ts";

/** When the server answers a write: after an fsync of its log, up to a second before that, or without keeping it on disk. */
export type RedisDurability = "fsync-always" | "fsync-everysec" | "memory";

/** One connection; `close()` ends it. */
export type RedisConnection = RedisClientType;

const SETTINGS: Readonly<Record<RedisDurability, readonly string[]>> = {
  "fsync-always": ["--appendonly", "yes", "--appendfsync", "always"],
  "fsync-everysec": ["--appendonly", "yes", "--appendfsync", "everysec"],
  memory: ["--appendonly", "no"],
};

/** True if the program is installed. */
export function hasRedis(): boolean {
  return spawnSync("redis-server", ["--version"]).status === 0;
}

/** Runs `work` with the URL and the Unix socket of a new, empty server. Where Redis is not installed it says so, and the URL is undefined. */
export function withRedis<T>(
  durability: RedisDurability,
  work: (url: string | undefined, socketPath?: string) => Promise<T>,
): Promise<T> {
  if (!hasRedis()) {
    process.stderr.write("redis-server is not installed: Redis is left out\n");
    return work(undefined);
  }
  return withDirectory(async (directory) => {
    const port = String(await freePort());
    const socketPath = join(directory, "socket");
    const words = [
      "--unixsocket",
      socketPath,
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
    const server = start(["redis-server", ...words], { stdio: ["ignore", "pipe", "inherit"] });
    return await withServer(server, { ready: /ready to accept connections/i, endSignal: "SIGKILL" }, () =>
      work(`redis://127.0.0.1:${port}`, socketPath),
    );
  });
}

/** The processor time that a server has used, from its answer to `INFO`. */
export function processorUsOfRedis(info: string): number {
  const seconds = (kind: string): number =>
    Number(new RegExp(`^used_cpu_${kind}:(.+)$`, "m").exec(info)?.[1]);
  return 1e6 * (seconds("user") + seconds("sys"));
}

/** Connects once: a lost connection fails the measurement. */
export async function connectRedis(url: string): Promise<RedisConnection> {
  const connection: RedisConnection = createClient({ url, socket: { reconnectStrategy: false } });
  await connection.connect();
  return connection;
}
