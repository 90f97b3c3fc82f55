/*
 * The member's end of the shortcut: one request and one reply on each connection. To decline a call, it closes the connection.
 */
import { timingSafeEqual } from "node:crypto";
import { type ByteStream, type Listener, type Logger, TransportError } from "@holdfast/environment";
import { nodeTransport } from "@holdfast/platform-node";
import { shortcutBeside } from "@holdfast/volume-node/light";
import { answerGet, type GetSource } from "./answer-get.ts";
import { proofOf } from "./shortcut-client.ts";

/** Options of the shortcut server. */
export interface ShortcutOptions extends GetSource {
  /** The member's admin sockets. */
  readonly addresses: readonly string[];
  readonly log: Logger;
}

/** A longer call gains little by a quick start. */
const REQUEST_BYTES_MAX = 16 * 1024;

/** Bounds the memory of replies; further commands use a session. */
const CONNECTIONS_MAX = 32;

/** A command has given up long before. */
const CONNECTION_MS = 2000;

/** Listens beside each admin socket. */
export async function startShortcut(options: ShortcutOptions): Promise<{ close(): Promise<void> }> {
  const streams = new Set<ByteStream>();
  const listeners: Listener[] = [];
  for (const address of options.addresses.map(shortcutBeside)) {
    try {
      listeners.push(
        await nodeTransport.listen(address, (stream) => serve(stream, { ...options, address }, streams)),
      );
    } catch (error) {
      if (!(error instanceof TransportError)) throw error;
      options.log.info(
        { event: "run.socket-unavailable", address, err: error },
        "commands are not served at this socket",
      );
    }
  }
  return {
    async close() {
      for (const stream of streams) stream.destroy();
      await Promise.all(listeners.map((listener) => listener.close()));
    },
  };
}

interface Place extends ShortcutOptions {
  readonly address: string;
}

function serve(stream: ByteStream, place: Place, streams: Set<ByteStream>): void {
  const timer = setTimeout(() => stream.destroy(), CONNECTION_MS);
  let request: Buffer | undefined = Buffer.alloc(0);
  streams.add(stream);
  stream.start({
    data(bytes) {
      if (request === undefined || request.length + bytes.length > REQUEST_BYTES_MAX) return stream.destroy();
      request = Buffer.concat([request, bytes]);
      if (!bytes.includes(0x0a)) return;
      reply(stream, request, place).catch((error: unknown) => {
        place.log.debug({ event: "run.shortcut-declined", err: error }, "a command has to use a session");
        stream.destroy();
      });
      request = undefined;
    },
    closed() {
      clearTimeout(timer);
      streams.delete(stream);
    },
    drained() {},
  });
  if (streams.size > CONNECTIONS_MAX) stream.destroy();
}

async function reply(stream: ByteStream, request: Buffer, place: Place): Promise<void> {
  const { key } = place.found.superBlock;
  const proof = Buffer.from(proofOf("command", key, place.address));
  if (request.length < proof.length || !timingSafeEqual(request.subarray(0, proof.length), proof))
    throw new RangeError("the command does not know the volume's key");
  const { output, ...head } = await answerGet(JSON.parse(request.toString("utf8", proof.length)), place);
  stream.write(Buffer.from(`${proofOf("member", key, place.address)}${JSON.stringify(head)}\n`));
  stream.write(output);
  stream.close();
}
