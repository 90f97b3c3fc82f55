/*
 * A server is told when a client goes, however the client's work ended.
 */
import { expect, test, vi } from "vitest";
import { openNbdDevice } from "../../src/index.ts";
import { ESHUTDOWN } from "../../src/nbd/protocol.ts";
import { obey, openScripted, startScripted } from "./scripted-device.ts";
import { SCRIPTED_EXPORT } from "./scripted-server.ts";

test("closing a device says goodbye on each connection, after what was under way was answered", async () => {
  const { device, server, requests } = await openScripted(
    (request) => setTimeout(() => obey(request), 20),
    {},
    () => SCRIPTED_EXPORT,
    "connections=3",
  );
  await vi.waitFor(() => expect(server.peers).toHaveLength(3));
  const write = device.write(0n, new Uint8Array(512), { isDurable: true });

  await device.close();

  await write;
  expect(requests).toHaveLength(1);
  expect(server.peers.map(({ farewell }) => farewell)).toEqual(["disconnect", "disconnect", "disconnect"]);
});

test("an export that cannot be used is left with a goodbye", async () => {
  const { server, url } = await startScripted(obey, () => ({ ...SCRIPTED_EXPORT, flags: 1 }));

  await expect(openNbdDevice(url)).rejects.toMatchObject({ code: "ERR_HOLDFAST_DEVICE_OPEN" });

  await vi.waitFor(() => expect(server.peers[0]?.farewell).toBe("disconnect"));
});

test("a handshake that is given up is aborted, not cut", async () => {
  const { server, url } = await startScripted(obey, () => ({ ...SCRIPTED_EXPORT, isSilent: true }));

  await expect(openNbdDevice(url, { connectTimeoutMs: 2000 })).rejects.toMatchObject({
    code: "ERR_HOLDFAST_DEVICE_OPEN",
  });

  await vi.waitFor(() => expect(server.peers[0]?.farewell).toBe("abort"));
});

test("a server that shuts down is told goodbye on the connection that it no longer serves", async () => {
  const { device, server } = await openScripted((request) => {
    if (request.peer.number > 0) obey(request);
    else request.peer.answer(request.cookie, ESHUTDOWN);
  });

  await device.read(0n, new Uint8Array(512));

  await vi.waitFor(() => expect(server.peers[0]?.farewell).toBe("disconnect"));
});
