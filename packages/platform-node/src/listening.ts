/*
 * Begins to listen, whatever kind of server it is, and clears away what killed processes left.
 */
import { lstat, unlink } from "node:fs/promises";
import { connect, type ListenOptions, type Server } from "node:net";
import { codeOf, defer, messageOf } from "@holdfast/environment/stable";
import { setImmediate } from "@holdfast/environment/real-time";
import { currentHost } from "@holdfast/host";
import type { StreamAddress } from "./address.ts";
import { transportError } from "./failures.ts";
import { knockAtPipe } from "./named-pipe.ts";
import { shortSocketPath } from "./socket-path.ts";

/**
 * Resolves when `server` listens at `place`.
 *
 * @throws TransportError `ERR_HOLDFAST_ADDRESS_IN_USE`, `ERR_HOLDFAST_LISTEN`.
 */
export async function listening(server: Server, place: StreamAddress, address: string): Promise<void> {
  try {
    await tryListening(server, place);
  } catch (cause) {
    if (codeOf(cause) !== "EADDRINUSE")
      throw transportError("ERR_HOLDFAST_LISTEN", address, messageOf(cause), cause);
    if (place.type !== "unix" || !isFilePath(place.path) || !(await isFreed(place.path, address))) {
      const reason = "the address is already in use";
      throw transportError("ERR_HOLDFAST_ADDRESS_IN_USE", address, reason, cause);
    }
    await listening(server, place, address);
  }
}

/** Resolves when the address is free. The server itself ends with its last stream, which is not waited for. */
export function stopListening(server: Server): Promise<void> {
  server.close();
  return new Promise((resolve) => {
    setImmediate(resolve);
  });
}

async function tryListening(server: Server, place: StreamAddress): Promise<void> {
  if (place.type !== "unix") return listenAt(server, { host: place.host, port: place.port });
  const { path, release } = await shortSocketPath(place.path);
  try {
    await listenAt(server, { path });
  } catch (error) {
    release();
    throw error;
  }
  // By this path the file is removed when the server closes.
  server.once("close", release);
}

function listenAt(server: Server, where: ListenOptions): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once("error", reject);
    // A worker of `node:cluster` would get a socket that it shares with its siblings: each dialler would reach any of them.
    server.listen({ ...where, exclusive: true }, () => {
      server.off("error", reject);
      resolve();
    });
  });
}

/** An abstract socket and a named pipe have no file. */
function isFilePath(path: string): boolean {
  return !path.startsWith("\0") && !path.startsWith("\\\\");
}

/** A process that is killed leaves the file of its Unix socket behind. True if that was so and the file is gone. */
async function isFreed(path: string, address: string): Promise<boolean> {
  try {
    const file = await lstat(path);
    if (!file.isSocket() || (await isAnswered(path))) return false;
    await unlink(path);
    return true;
  } catch (cause) {
    // Whoever listened there has just stopped.
    if (codeOf(cause) === "ENOENT") return true;
    throw transportError("ERR_HOLDFAST_LISTEN", address, messageOf(cause), cause);
  }
}

/** True unless a connection to this socket is refused: a full queue, for one, says that somebody is there. */
export async function isAnswered(path: string): Promise<boolean> {
  return (await failureOfConnecting(path)) !== "ECONNREFUSED";
}

/** The same for a socket that need not exist. */
export async function isListening(path: string): Promise<boolean> {
  return !["ECONNREFUSED", "ENOENT"].includes((await failureOfConnecting(path)) ?? "");
}

async function failureOfConnecting(path: string): Promise<string | undefined> {
  if (currentHost().sockets.waitsWhileFull) return knockAtPipe(path);
  const short = await shortSocketPath(path);
  const probe = connect({ path: short.path });
  using _ = defer(() => {
    probe.destroy();
    short.release();
  });
  return await new Promise((resolve) => {
    probe.on("connect", () => resolve(undefined));
    probe.on("error", (error) => resolve(codeOf(error)));
  });
}
