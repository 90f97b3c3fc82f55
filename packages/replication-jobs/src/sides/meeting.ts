/*
 * The other end of `ssh://` sides: `holdfast replicate join` connects its standard streams to a socket that only this user can reach.
 * The first process of a meeting finds no listener there. It serves the side itself, until no client has been connected for a while.
 */
import { connect, type Socket } from "node:net";
import { pipeline } from "node:stream/promises";
import { hasCode } from "@holdfast/environment/internal";
import { clearTimeout, setImmediate, setTimeout } from "@holdfast/environment/real-time";
import { COMMAND_FAREWELL, type ServerSessions, startServerSessions } from "@holdfast/net-reliable/internal";
import { nodePorts } from "@holdfast/platform-node";
import { type EndpointAccess, serveEndpoint } from "@holdfast/replication";
import { privateSocketDirectory } from "@holdfast/volume-node";
import { REMOTE_TIMING } from "./remote-timing.ts";

/** The parameters of a meeting. */
export interface Meeting {
  /** 32 random hexadecimal digits from the client: the name of the socket, and the key of its sessions. */
  readonly name: string;
  /** Opens the side to serve, if this process is the first. */
  readonly open: () => Promise<EndpointAccess>;
  readonly input: NodeJS.ReadableStream;
  readonly output: NodeJS.WritableStream;
}

/** Serving stops after this time without a connection, in milliseconds. A disconnected client reconnects sooner. */
const IDLE_MS = 60_000;

/** Connects the two streams to the meeting. Resolves when they have ended and this process serves no more clients. */
export async function joinMeeting({ name, open, input, output }: Meeting): Promise<void> {
  const path = `${await privateSocketDirectory()}/replicate-${name.slice(0, 16)}.sock`;
  let service: Service | undefined;
  let socket = await reach(path);
  if (socket === undefined) {
    service = await serve(path, name, await open());
    socket = await reach(path);
  }
  if (socket === undefined) throw new Error(`no process listens at ${path}`);
  const joined = Promise.all([pipeline(input, socket), pipeline(socket, output)]);
  // When one end closes, the other fails. That is the normal end of a connection.
  await joined.catch(() => undefined);
  await service?.over;
}

interface Service {
  /** Resolves when no client has been connected for a while, and everything is closed. */
  readonly over: Promise<void>;
}

async function serve(path: string, name: string, access: EndpointAccess): Promise<Service | undefined> {
  const over = Promise.withResolvers<void>();
  const { handle, handleStream } = serveEndpoint(access);
  let timer = setTimeout(end, IDLE_MS);
  let sessions: ServerSessions;
  try {
    sessions = await startServerSessions(
      {
        identity: { key: Buffer.from(name, "hex") },
        listenAddress: `unix:${path}`,
        timing: REMOTE_TIMING,
        handleStream,
        handle(rid, command, body, respond) {
          if (command !== COMMAND_FAREWELL) return handle(rid, command, body, respond);
          respond(0, new Uint8Array());
          // Lets the answer be sent first.
          setImmediate(end);
        },
        onPeerUp: () => clearTimeout(timer),
        onPeerDown: () => {
          clearTimeout(timer);
          timer = setTimeout(end, IDLE_MS);
        },
      },
      nodePorts,
    );
  } catch (error) {
    clearTimeout(timer);
    await access.endpoint.close();
    // Another process of this meeting began to listen first.
    if (hasCode(error, "ERR_HOLDFAST_ADDRESS_IN_USE")) return undefined;
    throw error;
  }
  return { over: over.promise };

  function end(): void {
    clearTimeout(timer);
    void sessions
      .close()
      .then(() => access.endpoint.close())
      .finally(() => over.resolve());
  }
}

/** A connection to the socket. Undefined if no process listens there. */
function reach(path: string): Promise<Socket | undefined> {
  return new Promise((resolve, reject) => {
    const socket = connect(path);
    socket.once("connect", () => resolve(socket));
    socket.once("error", (error) => {
      if (hasCode(error, "ENOENT", "ECONNREFUSED")) resolve(undefined);
      else reject(error);
    });
  });
}
