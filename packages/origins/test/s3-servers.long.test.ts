/* What real S3 servers, and servers that are taken for them, answer. */
import { describe, expect, test } from "vitest";
import type { Behaviour, TestOrigin } from "@holdfast/test-origin";
import { Failures } from "../src/failures.ts";
import { entriesOf } from "../src/s3/listing.ts";
import type { S3Page } from "../src/s3/sdk.ts";
import {
  all,
  CHANGED,
  DENIED,
  fetchText,
  INVALID,
  NOT_FOUND,
  openBucket,
  serve,
  signal,
  TEXT,
  UNAVAILABLE,
  useOwnAwsSettings,
} from "./rig.ts";

useOwnAwsSettings();

const PAGE = { status: 200, body: "<!DOCTYPE html><html></html>", headers: { "content-type": "text/html" } };

const object = (key: string): string => `<Contents><Key>base/${key}</Key><Size>1</Size></Contents>`;
const folder = (key: string): string => `<CommonPrefixes><Prefix>base/${key}</Prefix></CommonPrefixes>`;
const listing = (xml: string): Behaviour => ({
  status: 200,
  body: `<ListBucketResult>${xml}</ListBucketResult>`,
});
const refusal = (status: number, code: string, more = ""): Behaviour => ({
  status,
  body: `<Error><Code>${code}</Code>${more}</Error>`,
});
const saying = (error: object, text: string): object => ({
  ...error,
  message: expect.stringContaining(text),
});

function paged(pages: readonly string[]): TestOrigin["behave"] {
  return ({ target }) => {
    const index = Number(/continuation-token=(\d+)/.exec(target)?.[1] ?? 0);
    const more =
      index + 1 < pages.length ? `<NextContinuationToken>${index + 1}</NextContinuationToken>` : "";
    return listing(`${pages[index]}${more}`);
  };
}

async function namesAt(behave: TestOrigin["behave"]): Promise<string[]> {
  return (await all(openBucket((await serve(behave)).url).list?.("", signal))).map(({ name }) => name);
}

const thousand = (page: number): string[] =>
  Array.from({ length: 1000 }, (_, index) => String(1e7 + page * 1000 + index));

/** Counts the names of very many pages, which would take minutes through HTTP and XML. */
async function listedPages(
  keysOf: (index: number) => string[] | undefined,
): Promise<{ names: number; error: unknown }> {
  const page = (token: string | undefined): Promise<S3Page> => {
    const index = Number(token ?? 0);
    const keys = keysOf(index);
    return Promise.resolve(
      keys === undefined
        ? {}
        : { Contents: keys.map((Key) => ({ Key, Size: 1 })), NextContinuationToken: String(index + 1) },
    );
  };
  const failures = new Failures({ origin: "s3://bucket/", name: "" });
  let names = 0;
  try {
    for await (const { type } of entriesOf({ prefix: "", folder: "", failures, page, isOrdered: false }))
      names += Number(type === "object");
    return { names, error: undefined };
  } catch (error) {
    return { names, error };
  }
}

describe("listings", () => {
  test("pages in any order give each name once, in order", async () => {
    const pages = [object("b") + folder("d/"), object("e"), "", object("c") + folder("d/") + object("a")];

    expect(await namesAt(paged(pages))).toEqual(["a", "b", "c", "d/", "e"]);
  });

  test("the keys of a server that ignores the delimiter are folded", async () => {
    expect(await namesAt(paged([object("d/1"), object("d/2/3") + object("e")]))).toEqual(["d/", "e"]);
  });

  test("a key that cannot be fetched is named to a caller that asks, who also hears of each page", async () => {
    const origin = openBucket((await serve(paged([folder("../"), object("a")]))).url);
    let pagesCount = 0;

    const entries = await all(
      origin.list?.("", signal, { withLeftOut: true, onProgress: () => (pagesCount += 1) }),
    );

    expect(entries).toMatchObject([{ name: "../", leftOut: expect.any(String) }, { name: "a" }]);
    expect(pagesCount).toBe(2);
    expect(await all(origin.list?.("", signal))).toMatchObject([{ name: "a" }]);
  });

  test.each<[Behaviour, object]>([
    [listing(`<IsTruncated>true</IsTruncated>${object("a")}`), saying(INVALID, "truncated")],
    [listing("<Contents><Key>other/a</Key><Size>1</Size></Contents>"), saying(INVALID, "not in the folder")],
    [listing("<Contents><Key>base/a</Key></Contents>"), saying(INVALID, "without a size")],
    [{ status: 200, body: `<ListBucketResult>${object("a")}` }, saying(UNAVAILABLE, "cut short")],
    [{ status: 200, body: "" }, saying(INVALID, "not an S3 response")],
    [
      { status: 200, body: "<ListAllMyBucketsResult></ListAllMyBucketsResult>" },
      saying(INVALID, "not an S3 response"),
    ],
    [PAGE, saying(INVALID, "web page")],
    [refusal(404, "NoSuchBucket"), saying(DENIED, "no such bucket")],
  ])("the answer %j does not pass for a whole listing", async (behaviour, error) => {
    await expect(namesAt(() => behaviour)).rejects.toMatchObject(error);
  });

  test("a server that has kept the order for 100,000 names is trusted, and fails if it then breaks it", async () => {
    const { names, error } = await listedPages((index) =>
      index < 100 ? thousand(index + 1) : index < 102 ? thousand(0) : undefined,
    );

    expect(names).toBe(100_000);
    expect(error).toMatchObject(saying(INVALID, "pages of the listing are out of order"));
  });

  test("more than 1,000,000 names out of order are refused", async () => {
    const { names, error } = await listedPages((index) =>
      index <= 1000 ? thousand(2000 - index) : undefined,
    );

    expect(names).toBe(0);
    expect(error).toMatchObject(saying(INVALID, "more than 1000000 names"));
  });

  test.each([
    [10_000, { names: 1000, error: undefined }],
    [10_001, { names: 0, error: saying(INVALID, "does not advance") }],
  ])("%i empty pages in a row give %j", async (count, outcome) => {
    const pageAt = (index: number): string[] | undefined =>
      index < count ? [] : index === count ? thousand(0) : undefined;

    expect(await listedPages(pageAt)).toMatchObject(outcome);
  });

  test("pages that form a loop end", async () => {
    const next = (token: string): Behaviour =>
      listing(`${object(token)}<NextContinuationToken>${token}</NextContinuationToken>`);

    await expect(namesAt(({ target }) => next(target.includes("token=a") ? "b" : "a"))).rejects.toMatchObject(
      INVALID,
    );
  });
});

describe("objects", () => {
  test.each<[Behaviour, object]>([
    [refusal(404, "NoSuchKey"), NOT_FOUND],
    [refusal(404, "NoSuchBucket"), saying(DENIED, "no such bucket")],
    [
      refusal(400, "AuthorizationHeaderMalformed", "<Region>eu-north-1</Region>"),
      saying(DENIED, "region=eu-north-1"),
    ],
    [refusal(301, "PermanentRedirect"), saying(DENIED, "another region")],
    [refusal(403, "RequestTimeTooSkewed"), saying(DENIED, "clocks")],
    [
      { ...PAGE, headers: { ...PAGE.headers, etag: '"1"', "content-length": "28" } },
      saying(INVALID, "web page"),
    ],
    [{ ...PAGE, status: 404 }, saying(INVALID, "web page")],
  ])("the answer %j to a look-up is named", async (behaviour, error) => {
    await expect(openBucket((await serve(() => behaviour)).url).describe("a", signal)).rejects.toMatchObject(
      error,
    );
  });

  test.each([listing(""), refusal(403, "AccessDenied")])(
    "a web page in a bucket is an object (%#)",
    async (listed) => {
      const server = await serve(({ target }) =>
        target.includes("list-type") ? listed : { headers: PAGE.headers },
      );
      server.put("bucket/base/a", TEXT);

      expect(await fetchText(openBucket(server.url))).toBe(TEXT);
    },
  );

  test("an archived object is not taken for a lack of credentials", async () => {
    const server = await serve(({ method }) => (method === "GET" ? refusal(403, "InvalidObjectState") : {}));
    server.put("bucket/base/a", TEXT);

    await expect(fetchText(openBucket(server.url))).rejects.toMatchObject(saying(INVALID, "archived"));
  });

  test("a server whose clock is a day ahead is read at the first call", async () => {
    const server = await serve(({ headers }) => {
      const nowMs = Date.now() + 86_400_000;
      const signedMs = Date.parse(
        String(headers["x-amz-date"]).replace(/(....)(..)(..T..)(..)/, "$1-$2-$3:$4:"),
      );
      const answer = Math.abs(signedMs - nowMs) < 900_000 ? {} : refusal(403, "RequestTimeTooSkewed");
      return { ...answer, headers: { date: new Date(nowMs).toUTCString() } };
    });
    server.put("bucket/base/a", TEXT);

    expect(await fetchText(openBucket(server.url))).toBe(TEXT);
  });

  test("a redirect to the bucket's region is followed", async () => {
    const moved = { ...refusal(301, "PermanentRedirect"), headers: { "x-amz-bucket-region": "eu-north-1" } };
    const server = await serve(({ headers }) =>
      headers.authorization?.includes("/eu-north-1/") === true ? {} : moved,
    );
    server.put("bucket/base/a", TEXT);

    expect(await fetchText(openBucket(server.url, { region: "us-east-1" }))).toBe(TEXT);
  });

  test("an empty entity tag does not make all versions equal", async () => {
    const dated = (day: number) => (): Behaviour => ({
      headers: { etag: '""', "last-modified": new Date(day * 86_400_000).toUTCString() },
    });
    const server = await serve(dated(1));
    server.put("bucket/base/a", TEXT);
    const origin = openBucket(server.url);
    const { version } = await origin.describe("a", signal);
    expect(await fetchText(origin)).toBe(TEXT);

    server.behave = dated(2);

    await expect(all(origin.read("a", version, 0, 5, signal))).rejects.toMatchObject(CHANGED);
  });
});
