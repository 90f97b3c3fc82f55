import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";

/** A web server on loopback that has one file, under any name. */
export class Origin {
  /** The ranges that were asked for. */
  readonly requests: { readonly start: number; readonly sentBytes: number; readonly isStalled: boolean }[] =
    [];
  /** While true, each response stops halfway and stays open. */
  isStalling: boolean = false;
  readonly #file: Buffer;

  constructor(file: Buffer) {
    this.#file = file;
  }

  /** Serves until the signal aborts, and resolves with the address. */
  async listen(signal: AbortSignal): Promise<string> {
    const server = createServer((request, response) => this.#answer(request, response));
    await once(server.listen({ host: "127.0.0.1", port: 0, signal }), "listening");
    // Only the address of a pipe is text.
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  }

  #answer({ method, headers }: IncomingMessage, response: ServerResponse): void {
    const size = this.#file.length;
    const [, start = 0, last = size - 1] = /^bytes=(\d+)-(\d+)$/.exec(headers.range ?? "")?.map(Number) ?? [];
    const body = this.#file.subarray(start, last + 1);
    if (headers.range !== undefined) response.setHeader("content-range", `bytes ${start}-${last}/${size}`);
    response.writeHead(headers.range === undefined ? 200 : 206, {
      etag: '"1"',
      "accept-ranges": "bytes",
      "content-length": body.length,
    });
    if (method === "HEAD") return void response.end();
    const sent = this.isStalling ? body.subarray(0, body.length / 2) : body;
    this.requests.push({ start, sentBytes: sent.length, isStalled: this.isStalling });
    response.write(sent);
    if (!this.isStalling) response.end();
  }
}
