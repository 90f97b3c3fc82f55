import { once } from "node:events";
import type { AddressInfo } from "node:net";
import express from "express";
import { SITE } from "./places.ts";

/** Serves the built site on a free port of loopback. The preview of VitePress would listen on all addresses. */
export async function serveSite(base: string): Promise<{ readonly url: string; close(): void }> {
  const server = express().use(base, express.static(SITE)).listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  return { url: `http://127.0.0.1:${port}${base}`, close: () => void server.close() };
}
