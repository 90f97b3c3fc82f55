/* Requests and Blobs as the source of an object. */
import { once } from "node:events";
import { Agent, request as send, type IncomingMessage } from "node:http";
import { Readable } from "node:stream";
import express from "express";
import { expect, onTestFinished, test } from "vitest";
import { serve } from "./adapters.ts";
import { openHere } from "./stage.ts";

const MIB = 2 ** 20;

/** The web request that frameworks such as Next.js make. Cancelling its body destroys the connection. */
function webRequestOf(request: IncomingMessage): Request {
  return new Request("http://localhost", { method: "PUT", body: Readable.toWeb(request), duplex: "half" });
}

test.each([
  ["a request of Node.js", (request: IncomingMessage) => request],
  ["a web request", webRequestOf],
])(
  "a client can send the whole of a refused upload, gets its 413, and goes on with the same connection: %s",
  async (_, sourceOf) => {
    const uploads = await (await openHere(":memory:")).objects("uploads", { limitBytes: MIB });
    const sockets = new Set<unknown>();
    const url = await serve(
      express().use((request, response) => {
        sockets.add(request.socket);
        void uploads.put("photo", sourceOf(request)).then(
          () => response.sendStatus(201),
          () => response.sendStatus(413),
        );
      }),
    );
    const agent = new Agent({ keepAlive: true, maxSockets: 1 });
    onTestFinished(() => agent.destroy());
    const statusOf = async (sizeBytes: number): Promise<unknown> => {
      const request = send(url, { method: "PUT", agent }).end(new Uint8Array(sizeBytes));
      const [[response]] = await Promise.all([once(request, "response"), once(request, "finish")]);
      return (response as IncomingMessage).resume().statusCode;
    };

    expect([await statusOf(30 * MIB), await statusOf(1000)]).toEqual([413, 201]);

    expect([sockets.size, (await uploads.stat("photo"))?.size]).toEqual([1, 1000]);
  },
);

test("a refused put closes a stream that is no request", async () => {
  const uploads = await (await openHere(":memory:")).objects("uploads");
  const source = new Readable({ read: () => void source.push(new Uint8Array(1000)) });

  await expect(uploads.put("photo", source, { size: 1 })).rejects.toThrow("were announced");

  expect(source.destroyed).toBe(true);
});

test("put and append take a Blob", async () => {
  const uploads = await (await openHere(":memory:")).objects("uploads");

  await uploads.put("note", new Blob(["one ", new TextEncoder().encode("two")]));
  await uploads.append("note", new Blob([" three"]));

  expect(new TextDecoder().decode(await uploads.read("note"))).toBe("one two three");
});

test("a web request without a body is an empty object", async () => {
  const uploads = await (await openHere(":memory:")).objects("uploads");

  await uploads.put("empty", new Request("http://localhost", { method: "PUT" }));

  expect((await uploads.stat("empty"))?.size).toBe(0);
});
