import { setTimeout as sleep } from "node:timers/promises";
import { brotliCompressSync, deflateSync, gzipSync } from "node:zlib";
import { describe, expect, test } from "vitest";
import { originSuite, settleByWaiting } from "@holdfast/conformance";
import { MIB } from "@holdfast/environment/internal";
import { type Behaviour, type TestOrigin } from "@holdfast/test-origin";
import { httpOrigin, type HttpOriginOptions } from "../src/index.ts";
import {
  all,
  CHANGED,
  closing,
  DENIED,
  fetchText,
  INVALID,
  NOT_FOUND,
  serve,
  sha256,
  signal,
  TEXT,
  UNAVAILABLE,
} from "./rig.ts";

const BARE = { ignoresRange: true, headers: { etag: 'W/"same"', "content-length": undefined } };
const [NOON, LATER] = ["Mon, 01 Jan 2024 12:00:00 GMT", "Mon, 01 Jan 2024 12:00:07 GMT"];

async function start(behaviour: Behaviour | TestOrigin["behave"] = {}, options?: HttpOriginOptions) {
  const server = await serve(typeof behaviour === "function" ? behaviour : () => behaviour);
  return { server, origin: closing(httpOrigin(server.url, options)) };
}

const onGet =
  (behaviour: Behaviour): TestOrigin["behave"] =>
  ({ method }) =>
    method === "GET" ? behaviour : {};

for (const [kind, behave] of Object.entries<TestOrigin["behave"]>({
  "a correct server": () => ({}),
  "a server without HEAD, ranges and conditions": ({ method }) =>
    method === "HEAD" ? { status: 405 } : { ignoresRange: true, ignoresConditions: true },
  "a server without lengths and strong validators": () => BARE,
}))
  originSuite(kind, async () => {
    const server = await serve(behave);
    return {
      open: () => httpOrigin(`${server.url}base`),
      put: (name, bytes) => server.put(`base/${name}`, bytes),
      remove: (name) => server.delete(`base/${name}`),
      settle: settleByWaiting,
      dispose: () => server.close(),
    };
  });

/** An answer with this date has no age, however slow the machine is. */
const AHEAD = "Wed, 01 Jan 2070 12:00:00 GMT";

describe("requests", () => {
  test.each([[{}], [BARE]])("an object costs one HEAD and one GET: %j", async (behaviour) => {
    const { server, origin } = await start(behaviour);

    expect(await fetchText(origin)).toBe(TEXT);
    expect(server.requests.map(({ method }) => method)).toEqual(["HEAD", "GET"]);
  });

  test("connections are used again", async () => {
    const { server, origin } = await start();

    for (let from = 0; from < 8; from += 1) await fetchText(origin, "a", from);

    expect(new Set(server.requests.map(({ clientPort }) => clientPort)).size).toBeLessThanOrEqual(2);
  });

  test.each(["../a", "b/../../a", "..\\a", "..;/a", "//a", "\\a", "b/.."])(
    "the name %s causes no request",
    async (name) => {
      const { server, origin } = await start();

      await expect(origin.describe(name, signal)).rejects.toMatchObject(NOT_FOUND);
      expect(server.requests).toEqual([]);
    },
  );

  test("a path keeps what registries route by, and escapes the rest", async () => {
    const { server, origin } = await start();

    await expect(origin.describe("@s/p:1+%?#/", signal)).rejects.toMatchObject(NOT_FOUND);
    expect(server.requests.map(({ target }) => target)).toEqual(["/@s/p:1%2B%25%3F%23/"]);
  });

  test.each<Behaviour>([{ status: 403 }, { status: 500 }, { headers: { "content-length": "0" } }])(
    "GET decides when HEAD is answered with %j",
    async (head) => {
      const { origin } = await start(({ method }) => (method === "HEAD" ? head : {}));

      expect(await fetchText(origin)).toBe(TEXT);
    },
  );
});

describe("ranges", () => {
  test.each<[Behaviour, boolean]>([
    [{ ignoresRange: true }, false],
    [{ headers: { "accept-ranges": undefined } }, true],
  ])("a large object's ranges are tested, whatever the server claims: %j", async (behaviour, hasRanges) => {
    const { server, origin } = await start(behaviour);
    server.put("a", new Uint8Array(MIB + 1));

    expect(await origin.describe("a", signal)).toMatchObject({ size: MIB + 1, hasRanges });
  });

  test("the rest is asked for when a server shortens a range", async () => {
    const { origin } = await start({ rangeBytesMax: 4 });

    expect(await fetchText(origin, "a", 1)).toBe("123456789");
  });

  test.each([undefined, "bytes 0-4/10", "bytes 5-8/10", "bytes 6-10/10", "bytes 6-10/*", "lines 5-9/10"])(
    "bytes labelled %s are not taken for bytes 5-9",
    async (range) => {
      const { origin } = await start(onGet({ headers: { "content-range": range } }));

      await expect(fetchText(origin, "a", 5)).rejects.toMatchObject(INVALID);
    },
  );
});

describe("validators", () => {
  test.each<[Behaviour["headers"], Behaviour["headers"]]>([
    [{}, {}],
    [{ etag: `"${"x".repeat(300)}1"` }, { etag: `"${"x".repeat(300)}2"` }],
    [
      { etag: undefined, "last-modified": NOON },
      { etag: undefined, "last-modified": LATER },
    ],
    [
      { etag: 'W/"1"', "last-modified": NOON },
      { etag: 'W/"2"', "last-modified": NOON },
    ],
    [
      { etag: undefined, "x-checksum-sha256": sha256("1") },
      { etag: undefined, "x-checksum-sha256": sha256("2") },
    ],
  ])("a change is seen although the server ignores conditions (%#)", async (before = {}, after = {}) => {
    const { server, origin } = await start({ headers: before });
    const { version } = await origin.describe("a", signal);
    expect(await fetchText(origin, "a", 5)).toBe("56789");

    server.put("a", "abcdefghij");
    server.behave = () => ({ headers: after, ignoresConditions: true });

    await expect(all(origin.read("a", version, 5, 10, signal))).rejects.toMatchObject(CHANGED);
    expect(version.length).toBeLessThan(256);
  });

  test("a date that is as young as its answer is no validator, and is waited for only once", async () => {
    const { server, origin } = await start({
      ignoresRange: true,
      headers: { etag: undefined, date: NOON, "last-modified": NOON },
    });
    const first = await origin.describe("a", signal);

    server.put("a", "abcdefghij");

    expect((await origin.describe("a", signal)).version).not.toBe(first.version);
    expect(server.requests.map(({ method }) => method).join()).toBe("HEAD,HEAD,GET,HEAD,GET");
  });

  test("a server that tags only its answers to HEAD works from the second look-up on", async () => {
    const { origin } = await start(onGet({ headers: { etag: undefined } }));

    await expect(fetchText(origin)).rejects.toMatchObject(CHANGED);
    expect(await fetchText(origin)).toBe(TEXT);
  });

  test.each<[Record<string, string>, object]>([
    [{ "repr-digest": `sha-512=:AA==:, sha-256=:${sha256(TEXT, "base64")}:` }, { sha256: sha256(TEXT) }],
    [{ digest: `SHA-256=${sha256(TEXT, "base64")}` }, { sha256: sha256(TEXT) }],
    [{ "docker-content-digest": `sha256:${sha256(TEXT)}` }, { sha256: sha256(TEXT) }],
    [{ "x-amz-checksum-sha256": `${sha256(TEXT, "base64")}-3` }, { sha256: undefined }],
    [{ "content-type": "text/html; charset=UTF-8" }, { contentType: "text/html; charset=UTF-8" }],
    [{ "content-type": "x".repeat(256) }, { contentType: undefined, freshMs: undefined }],
    [{ "last-modified": "Mon Jan  1 12:00:00 2024" }, { modifiedMs: Date.parse(NOON) }],
    [{ "cache-control": "max-age=5, s-maxage=60", age: "10", date: AHEAD }, { freshMs: 50_000 }],
    [{ "cache-control": "no-cache, max-age=5" }, { freshMs: 0 }],
    [{ "cache-control": "max-age=60", age: "10, 20", date: AHEAD }, { freshMs: 50_000 }],
    [{ "cache-control": "max-age=3600", date: NOON }, { freshMs: 0 }],
    [{ date: NOON, expires: LATER }, { freshMs: 0 }],
    [{ date: AHEAD, expires: "Wed, 01 Jan 2070 12:00:07 GMT" }, { freshMs: 7000 }],
    [{ date: AHEAD, expires: "WEDNESDAY, 01-Jan-70 12:00:07 gmt" }, { freshMs: 7000 }],
    [{ date: AHEAD, expires: "Wed Jan  1 12:00:07 2070" }, { freshMs: 7000 }],
    [
      { "cache-control": "max-age=60", vary: "Accept, *" },
      { freshMs: 0, reuse: "fresh" },
    ],
    [{ vary: "*" }, { freshMs: 0, reuse: "fresh" }],
    [{ vary: "Accept" }, { freshMs: undefined, reuse: undefined }],
    [{ "last-modified": "3600" }, { modifiedMs: undefined }],
  ])("the headers %j describe the object", async (headers, expected) => {
    const { origin } = await start({ headers });

    expect(await origin.describe("a", signal)).toMatchObject(expected);
  });

  test.each([
    "0",
    "-1",
    "3600",
    "86400",
    "in 3000",
    "2070-01-01T12:00:00Z",
    "Wed, 01 Jan 2070 12:00:00 EST",
    "Wed, 01 Jan 2070 12:00:00",
    "Sat, 31 Feb 2070 12:00:00 GMT",
  ])("Expires: %s is no date, so the object is not trusted for years", async (expires) => {
    const { origin } = await start({ headers: { expires } });

    expect(await origin.describe("a", signal)).toMatchObject({ freshMs: 0 });
  });
});

describe("objects that are copied first", () => {
  const coded = (coding: string, body: Uint8Array): Behaviour => ({
    status: 200,
    body,
    headers: { "content-encoding": coding, etag: '"1"' },
  });

  test.each([
    ["gzip", gzipSync],
    ["deflate", deflateSync],
    ["br", brotliCompressSync],
  ] as const)("%s is decoded, and a cut or damaged body is noticed", async (coding, pack) => {
    const { server, origin } = await start(coded(coding, pack(TEXT)));
    expect(await fetchText(origin, "a", 2)).toBe("23456789");

    server.behave = () => coded(coding, pack(TEXT).subarray(0, -3));
    await expect(fetchText(origin)).rejects.toMatchObject(UNAVAILABLE);
    server.behave = () => coded(coding, Buffer.alloc(20, 255));
    await expect(fetchText(origin)).rejects.toMatchObject(INVALID);
  });

  test.each<[string, Behaviour]>([
    ["spoolBytes", coded("gzip", gzipSync(new Uint8Array(5000)))],
    ["content coding", coded("compress", Buffer.from(TEXT))],
    ["digest", { ...BARE, corrupts: true, headers: { ...BARE.headers, "x-checksum-sha256": sha256(TEXT) } }],
    ["2^53", { headers: { "content-length": String(2 ** 53) } }],
  ])("a refusal names its reason, and leaves room for other objects: %s", async (reason, behaviour) => {
    const { server, origin } = await start(behaviour, { spoolBytes: 100 });

    await expect(fetchText(origin)).rejects.toMatchObject({
      ...INVALID,
      message: expect.stringContaining(reason),
    });
    server.behave = () => BARE;
    expect(await fetchText(origin)).toBe(TEXT);
  });

  test.each([
    [10, 1],
    [MIB, 64],
  ])("with room for %i bytes, %i later copies push the oldest out", async (spoolBytes, count) => {
    const { server, origin } = await start(BARE, { spoolBytes });
    const { version } = await origin.describe("a", signal);
    server.put("b", "b");
    for (let index = 0; index < count; index += 1) await origin.describe("b", signal);

    expect(String(Buffer.concat(await all(origin.read("a", version, 0, 10, signal))))).toBe(TEXT);
    expect(server.sentBytes).toBe(20 + count);
  });
});

describe("failures", () => {
  test.each<[Behaviour, object]>([
    [{ status: 410 }, NOT_FOUND],
    [{ status: 401, headers: { "www-authenticate": 'Bearer realm="files"' } }, DENIED],
    [{ status: 403 }, DENIED],
    [{ status: 400 }, INVALID],
    [{ status: 204 }, INVALID],
    [{ status: 101, headers: { connection: "upgrade", upgrade: "other" } }, INVALID],
    [{ status: 500 }, UNAVAILABLE],
    [
      { status: 429, headers: { "retry-after": "3" } },
      { ...UNAVAILABLE, facts: { retryAfterMs: 3000 } },
    ],
    [{ status: 503, headers: { "retry-after": LATER, date: NOON } }, { facts: { retryAfterMs: 7000 } }],
    [{ status: 503, headers: { "retry-after": "99999999" } }, { facts: { retryAfterMs: 3_600_000 } }],
    [{ cutsAfterBytes: 4 }, UNAVAILABLE],
    [{ ...BARE, cutsAfterBytes: 4 }, UNAVAILABLE],
  ])("the answer %j is told apart", async (behaviour, error) => {
    const { origin } = await start(behaviour);

    await expect(fetchText(origin)).rejects.toMatchObject(error);
  });

  const HANGS: Behaviour[] = [{ hangs: true }, { ...BARE, hangsAfterBytes: 4 }];

  test.each([...HANGS, { hangsAfterBytes: 4 }])("silence ends a request: %j", async (behaviour) => {
    const { origin } = await start(behaviour, { silenceMs: 50 });

    await expect(fetchText(origin)).rejects.toMatchObject({
      ...UNAVAILABLE,
      message: expect.stringContaining("silent"),
    });
  });

  test.each(HANGS)("a signal closes the connection of a hanging request: %j", async (behaviour) => {
    const aborter = new AbortController();
    const { server, origin } = await start(() => {
      if (behaviour.hangs === true) aborter.abort();
      return behaviour;
    });

    await expect(origin.describe("a", aborter.signal, () => aborter.abort())).rejects.toMatchObject({
      code: "ERR_HOLDFAST_CANCELLED",
    });
    await expect.poll(() => server.requests.some(({ isOpen }) => isOpen)).toBe(false);
  });

  test("a slow consumer holds the server back, and is not taken for a silent server", async () => {
    const { server, origin } = await start({}, { silenceMs: 5000 });
    server.put("a", { length: 2 ** 40, subarray: (from, to) => new Uint8Array(to - from) });
    const { version, size } = await origin.describe("a", signal);
    const reading = origin.read("a", version, 2 ** 39, size, signal)[Symbol.asyncIterator]();
    await reading.next();

    await sleep(5100);

    expect(await reading.next()).toHaveProperty("done", false);
    expect(server.sentBytes).toBeLessThan(64 * MIB);
    await reading.return?.();
  });
});
