/* The adapter's own tests are in `database`. This one uses the entry that the app exports. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { openHere } from "@holdfast/database/test/stage";
import { Server } from "socket.io";
import { io as connect } from "socket.io-client";
import { expect, onTestFinished, test } from "vitest";
import { createAdapter } from "../../src/open/adapters/socket-io.ts";

test("a broadcast through holdfast/socket.io reaches a client", async () => {
  const http = createServer().listen(0, "127.0.0.1");
  await once(http, "listening");
  const server = new Server(http, { adapter: createAdapter(await openHere(":memory:")) });
  onTestFinished(() => server.close());
  server.on("connection", () => server.emit("news", "hello"));

  const client = connect(`ws://127.0.0.1:${(http.address() as AddressInfo).port}`, {
    transports: ["websocket"],
  });
  onTestFinished(() => void client.close());

  expect(await new Promise((resolve) => client.once("news", resolve))).toBe("hello");
});
