import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { httpOrigin as standaloneOrigin } from "@holdfast/origins";
import { RELEASE } from "@holdfast/volume/release";
import { expect, onTestFinished, test } from "vitest";
import { httpOrigin, openOrigin } from "../src/index.ts";

test.each([
  [`holdfast/${RELEASE}`, (url: string) => httpOrigin(url, { proxy: "" })],
  [`holdfast/${RELEASE}`, (url: string) => openOrigin(url, { proxy: "" })],
  ["holdfast", (url: string) => standaloneOrigin(url, { proxy: "" })],
  ["mine/1", (url: string) => httpOrigin(url, { proxy: "", userAgent: "mine/1" })],
])("an origin calls itself %s (%#)", async (expected, originAt) => {
  const agents = new Set<string | undefined>();
  const server = createServer((request, response) => {
    agents.add(request.headers["user-agent"]);
    response.writeHead(404, { connection: "close" }).end();
  }).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const origin = originAt(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`);

  await expect(origin.describe("a", new AbortController().signal)).rejects.toMatchObject({
    code: expect.stringContaining("NOT_FOUND") as string,
  });

  expect([...agents]).toEqual([expected]);
});

test("a user agent with a line break is refused", () => {
  expect(() => httpOrigin("http://127.0.0.1/", { userAgent: "a\r\nb: c" })).toThrow("one line");
});
