import { createHash } from "node:crypto";
import { connect } from "node:net";
import { buffer, text as textOf } from "node:stream/consumers";
import { SILENT_LOGGER } from "@holdfast/environment";
import { beforeAll, describe, expect, test } from "vitest";
import { listenHttp, parseHttpAddress } from "../src/listener.ts";
import { turnFor } from "../src/turn-budget.ts";
import { createObjectHandler } from "../src/index.ts";
import { serve, useVolume } from "./site.ts";

const volume = useVolume();
const DIGITS = "/files/digits.txt";
/** More than the buffers of a connection hold. */
const LARGE = Buffer.alloc(16 << 20, "0123456");

beforeAll(async () => {
  const files = await volume().objects("files");
  await files.put("digits.txt", "0123456789", { sha256: true });
  await files.put("empty", "");
  await files.put("large", LARGE);
  await (await volume().objects("private")).put("key", "secret");
});

test("HEAD has the headers of GET, and ignores a range", async () => {
  const site = await serve(volume());
  const headers = {
    "content-length": "10",
    "content-type": "text/plain; charset=utf-8",
    "accept-ranges": "bytes",
    "repr-digest": `sha-256=:${createHash("sha256").update("0123456789").digest("base64")}:`,
  };

  expect(await site.ask(`${DIGITS}?any=query`)).toMatchObject({ status: 200, headers, text: "0123456789" });
  expect(await site.ask(DIGITS, { method: "HEAD", headers: { range: "bytes=0-1" } })).toMatchObject({
    status: 200,
    headers,
    text: "",
  });
  expect(await site.ask("/files/empty", { headers: { range: "bytes=0-" } })).toMatchObject({
    status: 200,
    text: "",
  });
});

test.each([
  ["bytes=2-4", 206, "bytes 2-4/10", "234"],
  ["bytes=8-", 206, "bytes 8-9/10", "89"],
  ["bytes=-3", 206, "bytes 7-9/10", "789"],
  ["bytes=-30", 206, "bytes 0-9/10", "0123456789"],
  ["bytes=9-99999999999999999999999", 206, "bytes 9-9/10", "9"],
  ["bytes=20-30, ,1-1", 206, "bytes 1-1/10", "1"],
  ["bytes=10-", 416, "bytes */10", ""],
  ["bytes=-0", 416, "bytes */10", ""],
  ["bytes=4-2", 200, undefined, "0123456789"],
  ["lines=1-2", 200, undefined, "0123456789"],
  ["bytes=0-,0-", 200, undefined, "0123456789"],
  [`bytes=${"20-,".repeat(65)}`, 200, undefined, "0123456789"],
])("Range: %s gets %i", async (range, ...expected) => {
  const { status, headers, text } = await (await serve(volume())).ask(DIGITS, { headers: { range } });

  expect([status, headers["content-range"], text]).toEqual(expected);
});

test("several ranges come as parts, in the order of the request", async () => {
  const { headers, text } = await (await serve(volume())).ask(DIGITS, { headers: { range: "bytes=-2,0-0" } });

  const head = "\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Range: bytes";
  const boundary = headers["content-type"]?.replace("multipart/byteranges; boundary=", "\r\n--") ?? "";
  expect(text.split(boundary)).toEqual(["", `${head} 8-9/10\r\n\r\n89`, `${head} 0-0/10\r\n\r\n0`, "--\r\n"]);
});

test.each([
  [{ "if-none-match": '"other", W/TAG' }, 304],
  [{ "if-none-match": "*" }, 304],
  [{ "if-none-match": '"other"', "if-modified-since": "DATE" }, 200],
  [{ "if-modified-since": "DATE" }, 304],
  [{ "if-modified-since": "9999" }, 200],
  [{ "if-match": "W/TAG" }, 412],
  [{ "if-match": '"other"', "if-none-match": "TAG" }, 412],
  [{ "if-match": "TAG", "if-unmodified-since": "Mon, 01 Jan 1996 00:00:00 GMT" }, 200],
  [{ "if-unmodified-since": "Monday, 01-Jan-96 00:00:00 GMT" }, 412],
  [{ "if-unmodified-since": "Mon Jan  1 00:00:00 1996" }, 412],
  [{ "if-range": "TAG", range: "bytes=1-" }, 206],
  [{ "if-range": '"other"', range: "bytes=1-" }, 200],
  [{ "if-range": "DATE", range: "bytes=1-" }, 200],
])("the conditions %j get %i", async (conditions, status) => {
  const site = await serve(volume());
  const { etag = "", "last-modified": date = "" } = (await site.ask(DIGITS)).headers;
  const headers = Object.fromEntries(
    Object.entries(conditions).map(([name, value]) => [
      name,
      value.replace("TAG", etag).replace("DATE", date),
    ]),
  );

  expect(await site.ask(DIGITS, { headers })).toMatchObject({ status, headers: { etag } });
});

test.each([
  ["/private/key", {}, 404],
  ["/files/../private/key", {}, 404],
  ["/files%2F..%2Fprivate/key", {}, 404],
  ["//files/empty", {}, 404],
  ["/files/missing/", {}, 404],
  ["/files/%ff", {}, 400],
  [`/files/${"n".repeat(1025)}`, {}, 400],
  [DIGITS, { method: "DELETE" }, 405],
  ["*", { method: "OPTIONS" }, 204],
  [DIGITS, { headers: { host: "other.test" } }, 421],
  [DIGITS, { headers: { host: 'a"b' } }, 400],
  [DIGITS, { headers: { host: "Cache.test.:80" } }, 200],
  [DIGITS, { headers: { host: "[::1]:80" } }, 200],
])("only reads of its own stores under its own names are answered: %#", async (path, options, status) => {
  const site = await serve(volume(), { stores: ["files"], allowedHosts: ["cache.test"] });

  expect(await site.ask(path, options)).toMatchObject({ status });
});

test("a request creates no store, and finds one that was dropped and created again", async () => {
  const site = await serve(volume(), { stores: ["passing", "no store"] });

  for (const text of ["first", "second"]) {
    await (await volume().objects("passing")).put("name", text);
    expect(await site.ask("/passing/name")).toMatchObject({ text });
    await volume().dropObjectStore("passing");
  }
  expect(await site.ask("/passing/")).toMatchObject({ status: 404, text: "there is no such store\n" });
  expect(await site.ask("/no%20store/")).toMatchObject({ status: 404 });
});

test.each([
  ["page.html", undefined, "text/html; charset=utf-8"],
  ["a.constructor", undefined, "application/octet-stream"],
  ["json", undefined, "application/octet-stream"],
  ["drawing.txt", "image/svg+xml", "image/svg+xml"],
  ["two-types", "video/mp4;a=b, text/html", "application/octet-stream"],
])("%s of type %s is sent as %s, in a sandbox", async (name, contentType, type) => {
  await (await volume().objects("files")).put(name, "<p>", { contentType });

  const { headers } = await (await serve(volume(), { root: "files" })).ask(`/${name}`);

  expect(headers).toMatchObject({ "content-type": type, "x-content-type-options": "nosniff" });
  expect(headers["content-security-policy"]).toMatch(/^sandbox /);
});

test("middleware that keeps chunks finds them unchanged", async () => {
  const handler = createObjectHandler(volume(), { stores: ["files"] });
  const kept: Uint8Array[] = [];
  const listener = await listenHttp(
    parseHttpAddress("0"),
    (request, response) => {
      const write = response.write.bind(response);
      response.write = (chunk: Uint8Array) => {
        kept.push(chunk);
        return write(chunk);
      };
      handler(request, response);
    },
    SILENT_LOGGER,
  );

  await (await fetch(`${listener.url}files/large`, { headers: { range: "bytes=0-2999999" } })).arrayBuffer();
  await listener.close(0);

  expect(Buffer.concat(kept).equals(LARGE.subarray(0, 3_000_000))).toBe(true);
});

describe("listings", () => {
  test("only served stores are listed", async () => {
    const { text } = await (await serve(volume(), { stores: ["files"] })).ask("/?list=json");

    expect(JSON.parse(text)).toMatchObject({ stores: [{ name: "files", isCache: false }] });
  });

  test("pages follow each other without a gap, also after a folder", async () => {
    const store = await volume().objects("paged");
    await Promise.all(["a", "b +&/1", "b +&/2", "c", "d"].map((name) => store.put(name, "")));
    const site = await serve(volume());

    const pages = [];
    for (let next = "?limit=2"; next !== undefined;) {
      const page = JSON.parse(
        (await site.ask(`/paged/${next}`, { headers: { accept: "application/json" } })).text,
      );
      pages.push(page.entries.map(({ name }: { name: string }) => name));
      next = page.next;
    }

    expect(pages).toEqual([
      ["a", "b +&/"],
      ["c", "d"],
    ]);
    expect(await site.ask("/paged/?limit=0")).toMatchObject({ status: 400 });
  });

  test("links lead to every object, and names stay text", async () => {
    const names = [
      "<b>\"&'",
      "a/../b",
      "/first",
      "c//d",
      "mailto:x",
      "50% ?#\\",
      "名前/ü",
      "line\nbreak",
      "e/.",
      "index/",
    ];
    const store = await volume().objects("odd");
    await Promise.all(names.map((name) => store.put(name, name)));
    const site = await serve(volume(), { root: "odd" });

    const [urls, found, pages] = [new Set([site.url]), new Set<string>(), [] as string[]];
    for (const url of urls) {
      const { text, headers } = await site.ask(url.slice(site.url.length - 1));
      if (headers.etag === undefined) pages.push(text);
      else found.add(text);
      for (const [, href = ""] of text.matchAll(/<a [^>]*href="([^"]*)"/g))
        urls.add(new URL(href.replaceAll("&#39;", "'"), url).href);
    }

    expect(found).toEqual(new Set(names));
    expect(pages.filter((page) => page.includes("<b>") || !page.startsWith("<!doctype"))).toEqual([]);
  });

  test("a browser that leaves the final slash away is redirected, and a program gets 404", async () => {
    await (await volume().objects("files")).put("folder/inner", "");
    const site = await serve(volume());

    expect((await site.ask("/files")).headers.location).toBe("./files/");
    expect((await site.ask("/files/folder", { headers: { accept: "text/html" } })).headers.location).toBe(
      "./folder/",
    );
    expect(await site.ask("/files/folder")).toMatchObject({ status: 404 });
  });
});

describe("connections", () => {
  const GET_LARGE = "GET /files/large HTTP/1.1\r\nHost: localhost\r\n\r\n";
  const givenUp = expect.objectContaining({ event: "http.answered", isComplete: false });

  test("a request over the limit gets 503, until a client hangs up", async () => {
    const site = await serve(volume(), { requestsMax: 1 });
    const first = await site.begin("/files/large");

    expect(await site.ask(DIGITS)).toMatchObject({ status: 503, headers: { "retry-after": "1" } });
    first.destroy();

    await expect.poll(async () => (await site.ask(DIGITS)).status).toBe(200);
  });

  test("many fast downloads leave turns for the member's heartbeats", async () => {
    const sent: number[] = [];
    const clients = Array.from({ length: 50 }, (_, client) => client);
    const sending = Promise.all(clients.map((client) => turnFor(1 << 20).then(() => sent.push(client))));

    await new Promise((resolve) => setImmediate(resolve));
    expect(sent.length).toBeLessThanOrEqual(8);

    await sending;
    expect(sent).toEqual(clients);
  });

  test("pipelined requests end with their connection", async () => {
    const site = await serve(volume());
    const socket = connect(parseHttpAddress(site.url));

    socket.once("data", () => socket.destroy()).write(GET_LARGE.repeat(3));

    await expect.poll(() => site.logged).toEqual([givenUp, givenUp, givenUp]);
  });

  test("pipelined requests are answered in order", async () => {
    const socket = connect(parseHttpAddress((await serve(volume())).url));

    socket.write(`GET ${DIGITS} HTTP/1.1\r\nHost: localhost\r\n\r\nGET /private/key HTTP/1.0\r\n\r\n`);

    expect(await textOf(socket)).toMatch(/0123456789HTTP.*secret$/s);
  });

  test("a client that stops reading is disconnected", async () => {
    const site = await serve(volume(), { stallMs: 20 });
    const response = await site.begin("/files/large");

    await expect.poll(() => site.logged).toContainEqual(givenUp);
    await expect(buffer(response)).rejects.toThrow("aborted");
  });

  test("the end cuts off a download that outlasts the grace", async () => {
    const site = await serve(volume());
    const response = await site.begin("/files/large");

    await site.close(1);

    await expect(buffer(response)).rejects.toThrow("aborted");
  });

  test("a download finishes with its version although the object is replaced and the server ends", async () => {
    const store = await volume().objects("files");
    await store.put("replaced", LARGE);
    const site = await serve(volume());
    const response = await site.begin("/files/replaced", { headers: { connection: "keep-alive" } });

    await store.put("replaced", "new");
    const closing = site.close(600_000);

    expect(LARGE.equals(await buffer(response))).toBe(true);
    await closing;
  });

  test.each(["8080", ":8080", "127.0.0.1:8080"])("the address %s is on loopback", (text) => {
    expect(parseHttpAddress(text)).toEqual({ host: "127.0.0.1", port: 8080 });
  });
});
