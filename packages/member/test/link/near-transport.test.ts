import { type ByteStream, type Transport, TransportError } from "@holdfast/environment";
import { expect, test } from "vitest";
import { nearTransport } from "../../src/link/near-transport.ts";

const SERVER = 7n;

/** A transport where some addresses answer; it keeps what was dialled. */
function transportWith(answering: readonly string[]): {
  readonly transport: Transport;
  readonly dialled: string[];
} {
  const dialled: string[] = [];
  const dial = (address: string): Promise<ByteStream> => {
    dialled.push(address);
    return answering.includes(address)
      ? Promise.resolve({ peer: address } as ByteStream)
      : Promise.reject(new TransportError("ERR_HOLDFAST_DIAL", `nobody at ${address}`, address));
  };
  return { transport: { dial, listen: () => Promise.reject(new Error("nobody listens")) }, dialled };
}

function near(transport: Transport, sockets: ReadonlyMap<bigint, string>): Transport {
  const addressOf = (rid: bigint): Promise<string | undefined> => Promise.resolve(sockets.get(rid));
  return nearTransport(transport, { addressOf }, (address) =>
    address === "tcp:server" ? SERVER : undefined,
  );
}

test("a server whose socket is beside the volume is reached there, whatever its address means here", async () => {
  const { transport, dialled } = transportWith(["unix:server", "tcp:server"]);

  const { peer } = await near(transport, new Map([[SERVER, "unix:server"]])).dial("tcp:server");

  expect(peer).toBe("unix:server");
  expect(dialled).toEqual(["unix:server"]);
});

test("a server without a socket here, and one whose socket nobody answers, is reached at its address", async () => {
  const { transport, dialled } = transportWith(["tcp:server"]);

  await near(transport, new Map()).dial("tcp:server");
  await near(transport, new Map([[SERVER, "unix:server"]])).dial("tcp:server");

  expect(dialled).toEqual(["tcp:server", "unix:server", "tcp:server"]);
});

test("who reaches a server in neither way is told of both", async () => {
  const { transport } = transportWith([]);

  await expect(near(transport, new Map([[SERVER, "unix:server"]])).dial("tcp:server")).rejects.toMatchObject({
    code: "ERR_HOLDFAST_DIAL",
    message: "nobody at unix:server; nobody at tcp:server",
  });
});
