/* Servers that answer a range wrongly, through both drivers that ask for ranges. */
import { describe, expect, test } from "vitest";
import { MIB, type Origin } from "@holdfast/environment/internal";
import type { Behaviour } from "@holdfast/test-origin";
import { httpOrigin } from "../src/index.ts";
import {
  all,
  CHANGED,
  closing,
  fetchText,
  INVALID,
  openBucket,
  serve,
  signal,
  TEXT,
  useOwnAwsSettings,
} from "./rig.ts";

useOwnAwsSettings();

/** Sends the range that is asked for with status 200, and with the headers that `label` gives. */
async function partsWith200(text: string, label: (range: string, length: number) => Behaviour["headers"]) {
  return await serve(({ headers: { range } }) => {
    const [, first = 0, last = text.length - 1] = /(\d+)-(\d+)/.exec(range ?? "") ?? [];
    const body = text.slice(Number(first), Number(last) + 1);
    const labels = range === undefined ? {} : label(`bytes ${first}-${last}/${text.length}`, body.length);
    return { status: 200, body, headers: { etag: '"1"', "content-length": String(body.length), ...labels } };
  });
}

const CHUNKED = { "content-length": undefined, "transfer-encoding": "chunked" };

describe.each<[string, (url: string) => Origin]>([
  ["HTTP", (url) => closing(httpOrigin(`${url}bucket/base/`))],
  ["S3", (url) => openBucket(url)],
])("%s", (_, open) => {
  test.each<[string, Parameters<typeof partsWith200>[1]]>([
    ["with Content-Range", (range) => ({ "content-range": range })],
    ["with Content-Range and no length", (range) => ({ "content-range": range, ...CHUNKED })],
    ["without Content-Range", () => ({})],
    ["with neither", () => CHUNKED],
  ])("a part that comes with status 200 %s gives the right size and bytes", async (_how, label) => {
    const text = TEXT + "x".repeat(MIB);
    const origin = open((await partsWith200(text, label)).url);

    const { size, version } = await origin.describe("a", signal);

    expect(size).toBe(text.length);
    expect(Buffer.concat(await all(origin.read("a", version, 2, 9, signal))).toString()).toBe("2345678");
  });

  test.each<[string, Behaviour, object]>([
    ["another size", { headers: { "content-range": "bytes 5-9/11" } }, CHANGED],
    ["another offset", { headers: { "content-range": "bytes 0-4/10" } }, INVALID],
    ["an end beyond the object", { headers: { "content-range": "bytes 5-11/*", ...CHUNKED } }, INVALID],
    [
      "the whole under a part's label",
      { ignoresRange: true, headers: { "content-range": "bytes 5-9/10" } },
      INVALID,
    ],
    [
      "the same without a length",
      { ignoresRange: true, headers: { "content-range": "bytes 5-9/10", ...CHUNKED } },
      CHANGED,
    ],
  ])("an answer with %s yields no byte", async (_what, behaviour, error) => {
    const server = await serve(({ method }) => (method === "GET" ? behaviour : {}));
    server.put("bucket/base/a", TEXT);
    const origin = open(server.url);
    const { version } = await origin.describe("a", signal);

    await expect(
      origin.read("a", version, 5, 10, signal)[Symbol.asyncIterator]().next(),
    ).rejects.toMatchObject(error);
  });

  test("an object of one byte is read from a server without ranges", async () => {
    const server = await serve(({ method }) => (method === "GET" ? { ignoresRange: true } : {}));
    server.put("bucket/base/a", "1");

    expect(await fetchText(open(server.url))).toBe("1");
  });

  test.each<[string, number | undefined, string | undefined]>([
    ["max-age=5", 5000, undefined],
    ["Max-Age=5, Must-Revalidate", 5000, "fresh"],
    ["proxy-revalidate", undefined, "fresh"],
    ["s-maxage=5", 5000, "fresh"],
    ["no-cache", 0, "fresh"],
    ["private, max-age=5", 0, "never"],
    ["no-store", 0, "never"],
    ['private="set-cookie, no-store", no-cache="x", max-age=5', 5000, undefined],
    ["max-age=soon", 0, undefined],
  ])("Cache-Control: %s allows %s ms, with the restriction %s", async (control, freshMs, reuse) => {
    // With this date the answer has no age, however slow the machine is.
    const date = "Wed, 01 Jan 2070 12:00:00 GMT";
    const server = await serve(() => ({ headers: { "cache-control": control, date } }));
    server.put("bucket/base/a", TEXT);

    expect(await open(server.url).describe("a", signal)).toMatchObject({ freshMs, reuse });
  });
});
