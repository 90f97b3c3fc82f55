/* The S3 bucket on a server that misbehaves. */
import { createHash } from "node:crypto";
import dns from "node:dns";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Readable } from "node:stream";
import { inspect } from "node:util";
import { openClient, s3SettingsOf } from "@holdfast/origins/internal";
import { AWS_SETTINGS, type Behaviour, startTestOrigin, type TestOrigin } from "@holdfast/test-origin";
import { expect, onTestFinished, test, vi } from "vitest";
import { NoRoomError } from "../../src/buckets/bucket.ts";
import { Patience } from "../../src/buckets/patience.ts";
import { S3Bucket } from "../../src/buckets/s3-bucket.ts";
import { partBytesOf, PARTS_MAX } from "../../src/buckets/s3-parts.ts";
import { openBucket } from "../../src/index.ts";
import { scratch } from "../address.ts";
import {
  bucketAt,
  expectAllToFail,
  keysOf,
  MIB,
  put,
  refused,
  textOf,
  unavailable,
  useOwnAwsSettings,
} from "./rig.ts";

useOwnAwsSettings();

const STORED = { status: 200, headers: { etag: '"tag"' } };
const BEGUN = {
  status: 200,
  body: "<InitiateMultipartUploadResult><UploadId>id</UploadId></InitiateMultipartUploadResult>",
};
const PAGE = {
  body: "<!DOCTYPE html><html></html>",
  headers: { "content-type": "text/html", etag: '"page"' },
};
const ENDPOINT = "endpoint=http://127.0.0.1:1";

const failure = (status: number, code: string): Behaviour => ({
  status,
  body: `<Error><Code>${code}</Code><Message>${AWS_SETTINGS.AWS_ACCESS_KEY_ID}</Message></Error>`,
});
const listing = (keys: readonly string[], more = ""): Behaviour => ({
  status: 200,
  body: `<ListBucketResult>${keys.map((key) => `<Contents><Key>app/${key}</Key><Size>1</Size></Contents>`).join("")}${more}</ListBucketResult>`,
});

async function served(behave: TestOrigin["behave"], silenceMs?: number) {
  const server = Object.assign(await startTestOrigin({ "bucket/app/a/1": "0123456789" }), { behave });
  onTestFinished(() => server.close());
  return { server, bucket: await bucketAt(`s3://bucket/app?endpoint=${server.url}`, silenceMs) };
}

test.each([
  [`s3://key:hid/den@bucket/app?${ENDPOINT}`, "no credentials"],
  [`s3://bucket/app?${ENDPOINT}&secretAccessKey=hid`, "no credentials"],
  ["s3://bucket/app?endpoint=http://key:hid@127.0.0.1:1", "no credentials"],
  [`s3://bucket/app?${ENDPOINT}&addressing=hid`, "addressing"],
  [`s3:/bucket/app?${ENDPOINT}`, "s3://BUCKET"],
  [`s3//bucket/app?${ENDPOINT}`, "s3://BUCKET"],
  [`s3://bucket/a/../b?${ENDPOINT}`, "prefix"],
  [`s3://bucket/a//b?${ENDPOINT}`, "prefix"],
  ["http://key:hid@127.0.0.1:1/bucket", "s3://BUCKET"],
])("the address %s is refused, and not repeated", async (address, text) => {
  const error = await openBucket(address).catch((cause: unknown) => cause);

  expect(error).toMatchObject(refused(text));
  expect(inspect(error)).not.toMatch(/[:=]hid/);
});

test("a small file is one signed request, without the checksums that other servers refuse", async () => {
  const { bucket, server } = await served(() => STORED);

  await put(bucket, "a/2", "text");

  const headers = {
    "content-length": "4",
    "content-md5": createHash("md5").update("text").digest("base64"),
    "x-amz-content-sha256": createHash("sha256").update("text").digest("hex"),
  };
  expect(server.requests).toMatchObject([{ method: "PUT", name: "bucket/app/a/2", headers }]);
  expect(Object.keys(server.requests[0]?.headers ?? {}).join()).not.toMatch(/checksum|trailer|expect/);
});

test.each<[string, Behaviour, string]>([
  ["a web page", { ...PAGE, status: 200 }, "check the endpoint"],
  ["a missing web page", { ...PAGE, status: 404 }, "check the endpoint"],
  ["a bare 404", { status: 404 }, "404"],
  ["a missing bucket", failure(404, "NoSuchBucket"), "no such bucket"],
  ["a missing right", failure(403, "AccessDenied"), "needs s3:"],
])("%s refuses each call at the first attempt", async (_, behaviour, text) => {
  const { bucket, server } = await served(() => behaviour);

  await expectAllToFail(bucket, refused(text));

  // A listing follows a write that is refused, and a read that is denied.
  expect(server.requests).toHaveLength(text === "needs s3:" ? 7 : 6);
  expect(inspect(await put(bucket, "a/1").catch((error: unknown) => error), { depth: 9 })).not.toContain(
    "made-up",
  );
});

test.each([
  ["missing if a listing lacks it", ["a/10"], { value: undefined }],
  ["refused if a listing has it", ["a/1", "a/10"], { reason: refused("needs s3:GetObject") }],
])("a file whose read is denied, as by Ceph under a policy with a prefix, is %s", async (_, keys, result) => {
  const { bucket } = await served(({ target }) =>
    target.includes("prefix=app%2Fa%2F1") ? listing(keys) : failure(403, "AccessDenied"),
  );

  expect(await Promise.allSettled([textOf(bucket, "a/1")])).toMatchObject([result]);
});

test("a refused write fails unless its key is listed", async () => {
  const { bucket } = await served(({ method }) =>
    method === "PUT" ? failure(403, "ObjectLockedByBucketPolicy") : listing(["a/10"]),
  );

  await expect(put(bucket, "a/1")).rejects.toMatchObject(refused("ObjectLockedByBucketPolicy"));
});

test.each([
  ["https://t3.storage.dev", "true"],
  ["https://other.invalid", undefined],
])("a bucket at %s asks for the writes of all regions: %s", async (endpoint, header) => {
  const { server } = await served(() => STORED);
  // The client stays on loopback. Only the settings name the provider.
  const client = await openClient({ endpoint: server.url, region: "auto" });
  const bucket = new S3Bucket(client, s3SettingsOf(`s3://bucket/app?endpoint=${endpoint}`, {}));
  onTestFinished(() => bucket.close());

  await put(bucket, "a/1");

  expect(server.requests.map(({ headers }) => headers["x-tigris-consistent"])).toEqual([header]);
});

test("a directory bucket gets neither StartAfter nor Content-MD5, and its earlier folders are not listed", async () => {
  const folders = ["3", "1", "2"].map(
    (name) => `<CommonPrefixes><Prefix>app/a/${name}/</Prefix></CommonPrefixes>`,
  );
  const session = `<AccessKeyId>a</AccessKeyId><SecretAccessKey>b</SecretAccessKey><SessionToken>c</SessionToken><Expiration>2999-01-01T00:00:00Z</Expiration>`;
  const listed: string[] = [];
  const { server } = await served(({ method, target, headers }) => {
    const query = new URLSearchParams(target.split("?")[1]);
    if (query.has("session"))
      return {
        status: 200,
        body: `<CreateSessionResult><Credentials>${session}</Credentials></CreateSessionResult>`,
      };
    if (query.has("start-after") || "content-md5" in headers) return failure(501, "NotImplemented");
    if (method === "PUT") return STORED;
    const folder = query.get("prefix")?.slice("app/".length) ?? "";
    listed.push(folder);
    return folder === "a/" ? listing([], folders.join("")) : listing([`${folder}y`, `${folder}x`]);
  });
  const bucket = await bucketAt(`s3://copies--usw2-az1--x-s3/app?endpoint=${server.url}&region=us-west-2`);

  expect(await put(bucket, "a/1")).toBe(4);
  expect(await keysOf(bucket, "a/", "a/2/x")).toEqual(["a/2/y", "a/3/x", "a/3/y"]);
  expect(listed).toEqual(["a/", "a/2/", "a/3/"]);
});

test("a bare 200 confirms no write", async () => {
  const { bucket } = await served(() => ({ status: 200 }));

  await expect(put(bucket, "a/1")).rejects.toMatchObject(refused("not an S3 response"));
});

test("missing credentials are named", async () => {
  vi.stubEnv("AWS_ACCESS_KEY_ID", "");
  const { bucket, server } = await served(() => STORED);

  await expectAllToFail(bucket, refused("no AWS credentials"));

  expect(server.requests).toEqual([]);
});

test("brief failures are retried, also under fake timers", async () => {
  const answers = [failure(503, "SlowDown"), failure(400, "BadDigest"), STORED, { cutsAfterBytes: 3 }];
  const { bucket } = await served(() => answers.shift());
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());

  expect([await put(bucket, "a/2"), await textOf(bucket, "a/1"), answers]).toEqual([4, "0123456789", []]);
});

test("an upload that R2 has lost with the status 400 is sent again", async () => {
  const answers = [failure(400, "ClientDisconnect"), STORED];
  const { bucket } = await served(() => answers.shift());

  expect([await put(bucket, "a/2"), answers]).toEqual([4, []]);
});

test("a server that asks for a pause of an hour is not asked again at once", async () => {
  const { bucket, server } = await served(() => ({
    ...failure(503, "SlowDown"),
    headers: { "retry-after": "3600" },
  }));

  await expect(put(bucket, "a/2")).rejects.toMatchObject(unavailable("SlowDown"));

  expect(server.requests).toHaveLength(1);
});

test.each([0, MIB])("work of %i bytes pauses as long as the server asks, for 30 s in all", (sizeBytes) => {
  const patience = new Patience();
  patience.add(sizeBytes);

  const pauses = [0, 26_000].map((sinceFirstFailureMs) =>
    patience.pauseAfter({ failuresCount: 1, sinceFirstFailureMs, wasSilent: false, askedMs: 5000 }),
  );

  expect(pauses).toEqual([5000, undefined]);
});

test(
  "a lasting failure is an outage after four attempts, and so is a refused connection",
  { tags: "long" },
  async () => {
    const { bucket, server } = await served(() => failure(500, "InternalError"));

    await expectAllToFail(bucket, unavailable("500"));
    expect(server.requests).toHaveLength(5 * 4);

    await server.close();
    await expectAllToFail(bucket, unavailable("ECONNREFUSED"));
  },
);

test.each<Behaviour>([{ hangs: true }, { hangsAfterBytes: 2 }])(
  "silence ends a call without another attempt: %o",
  async (behaviour) => {
    const { bucket, server } = await served(() => behaviour, 100);
    server.put("bucket/", "<ListBucketResult>");

    await expectAllToFail(bucket, unavailable("silent"));

    expect(server.requests.length).toBeLessThanOrEqual(5);
    await expect.poll(() => server.requests.filter(({ isOpen }) => isOpen)).toEqual([]);
  },
);

test.each<Behaviour>([
  { ignoresRange: true },
  { rangeBytesMax: 2 },
  { headers: { "content-range": "bytes 4-7/10" } },
])("other bytes than those of the range are refused: %o", async (behaviour) => {
  const { bucket } = await served(() => behaviour);

  await expect(textOf(bucket, "a/1", { start: 3, length: 4 })).rejects.toMatchObject(refused("asked for"));
});

test("a server that ignores the start and the order of a listing gives the right keys", async () => {
  const pages = [
    listing(["a/4", "a/1"], "<NextContinuationToken>t</NextContinuationToken>"),
    listing(["a/3/x", "a/2", "a/5/"]),
    listing(["a/3/x"]),
    listing(["a/5/"]),
  ];
  const { bucket } = await served(() => pages.shift());

  expect(await keysOf(bucket, "a/", "a/2")).toEqual(["a/3/x", "a/4"]);
});

test.each([
  ["<NextContinuationToken>same</NextContinuationToken>", "does not advance"],
  ["<IsTruncated>true</IsTruncated>", "truncated"],
])("a listing with %s on each page is refused", async (more, text) => {
  const { bucket } = await served(() => listing(["a/1"], more));

  await expect(keysOf(bucket, "a/")).rejects.toMatchObject(refused(text));
});

test.each([failure(200, "InternalError"), { status: 200, body: "<CompleteMultipartUploadResult/>" }])(
  "an upload that fails behind the status 200 is tried again, and aborted if that fails: $body",
  { tags: "long" },
  async (ending) => {
    const answers = [BEGUN, STORED, STORED, ending];
    const { bucket, server } = await served(
      ({ method }) => answers.shift() ?? (method === "POST" ? failure(400, "InvalidPart") : { status: 204 }),
    );

    await expect(put(bucket, "a/2", Buffer.alloc(16 * MIB + 1))).rejects.toMatchObject(
      refused("InvalidPart"),
    );

    expect(server.requests.findLast(({ method }) => method !== "GET")).toMatchObject({
      method: "DELETE",
      target: expect.stringContaining("uploadId=id"),
    });
  },
);

test("parts are equal for more than 100 GB, and hold 1 TiB within the limits of S3", () => {
  const sizes = Array.from({ length: PARTS_MAX }, (_, index) => partBytesOf(index + 1));

  expect(sizes.lastIndexOf(partBytesOf(1)) * partBytesOf(1)).toBeGreaterThan(100e9);
  expect(sizes.reduce((sum, size) => sum + size)).toBeGreaterThan(MIB * MIB);
  expect(sizes.filter((size) => size < 5 * MIB || size > 5120 * MIB)).toEqual([]);
});

test.each([
  [403, "QuotaExceeded"],
  [400, "XMinioAdminBucketQuotaExceeded"],
  [403, "PathStyleDomainForbidden"],
  [501, "NotImplemented"],
])("%i %s is named, and not blamed on the credentials", async (status, code) => {
  const { bucket } = await served(() => failure(status, code));

  await expectAllToFail(bucket, refused(`${status} (${code})`));
  await expect(put(bucket, "a/1")).rejects.not.toThrow(/credentials|needs s3:/);
});

test.for([
  [403, "QuotaExceeded", true],
  [507, "XMinioStorageFull", true],
  [400, "XMinioAdminBucketQuotaExceeded", true],
  [503, "SlowDown", false],
  [403, "AccessDenied", false],
  [400, "ExpiredToken", false],
] as const)("%i %s may mean a full bucket: %s", { tags: "long" }, async ([status, code, expected]) => {
  const { bucket } = await served(() => failure(status, code));

  expect(await put(bucket, "a/1").catch((error: unknown) => error instanceof NoRoomError)).toBe(expected);
});

test.each([
  ["Garage", "Forbidden: Bucket size quota is reached, maximum total size of objects for this bucket: 1000."],
  [
    "Backblaze B2",
    "Cannot upload files, storage cap exceeded. See the Caps & Alerts page to increase your cap.",
  ],
])("a full bucket of %s is not taken for a missing right", async (_, words) => {
  const body = `<Error><Code>AccessDenied</Code><Message>${words.replace("&", "&amp;")}</Message></Error>`;
  const { bucket } = await served(() => ({ status: 403, body }));

  const error = await put(bucket, "a/1").catch((reason: unknown) => reason);

  expect([error instanceof NoRoomError, String(error)]).toEqual([true, expect.stringContaining(words)]);
  expect(String(error)).not.toContain("credentials");
});

test("a code that is not one word is left out", async () => {
  const { bucket } = await served(() => failure(403, "Bad key made-up"));

  await expect(put(bucket, "a/1")).rejects.not.toThrow("made-up");
});

test("a renewed file of credentials is read, and no call fails", async () => {
  const file = join(await scratch(), "keys");
  vi.stubEnv("AWS_ACCESS_KEY_ID", "");
  vi.stubEnv("AWS_SHARED_CREDENTIALS_FILE", file);
  const { bucket, server } = await served(() => STORED);

  for (const id of ["made-up-old", "made-up-new"]) {
    await writeFile(file, `[default]\naws_access_key_id=${id}\naws_secret_access_key=made-up\n`);
    server.behave = ({ headers }) =>
      headers.authorization?.includes(id) === true ? STORED : failure(400, "ExpiredToken");

    expect(await Promise.all([put(bucket, "a/1"), put(bucket, "a/2")])).toEqual([4, 4]);
  }
});

test.each([failure(301, "PermanentRedirect"), failure(400, "AuthorizationHeaderMalformed")])(
  "a bucket in another region does not double each request: $status",
  async (refusal) => {
    const moved = { ...refusal, headers: { "x-amz-bucket-region": "far-1" } };
    const { bucket, server } = await served(({ headers }) =>
      headers.authorization?.includes("/far-1/") === true ? STORED : moved,
    );

    for (const key of ["a/1", "a/2", "a/3"]) await put(bucket, key);

    expect(server.requests).toHaveLength(4);
  },
);

const [IN_PATH, IN_HOST] = ["localhost bucket/app/a/1", "bucket.localhost app/a/1"];

test.each([
  ["nothing", "", [IN_PATH, IN_PATH]],
  ["PathStyleDomainForbidden", "", [IN_PATH, IN_HOST, IN_HOST]],
  ["SecondLevelDomainForbidden", "", [IN_PATH, IN_HOST, IN_HOST]],
  ["VirtualHostDomainRequired", "", [IN_PATH, IN_HOST, IN_HOST]],
  ["AccessDenied", "&addressing=virtual", [IN_HOST, IN_HOST]],
])(
  "a server that says %s against path style can be used, and the address stays",
  async (code, more, expected) => {
    const { server } = await served(({ name }) =>
      code !== "nothing" && name.startsWith("bucket/") ? failure(403, code) : STORED,
    );
    const { lookup } = dns;
    using _onLoopback = vi
      .spyOn(dns, "lookup")
      .mockImplementation((_, ...rest) => Reflect.apply(lookup, dns, ["127.0.0.1", ...rest]));
    const address = `s3://bucket/app/?endpoint=http://localhost:${new URL(server.url).port}${more}`;
    const bucket = await bucketAt(address);

    await put(bucket, "a/1");
    await put(bucket, "a/1");

    expect(server.requests.map(({ headers, name }) => `${headers.host?.split(":")[0]} ${name}`)).toEqual(
      expected,
    );
    expect(bucket.address).toBe(address);
  },
);

const HICCUP = Array.from({ length: 4 }, () => failure(503, "SlowDown"));

test.each<[string, Behaviour[]]>([
  ["three seconds of 503 do", HICCUP],
  ["a stalled GET does", [{ hangsAfterBytes: 2 }]],
])("%s not end a long download", { tags: "long" }, async (_, faults) => {
  const answers = [{}, ...faults];
  const { bucket, server } = await served(() => answers.shift(), 1000);
  server.put("bucket/app/a/0", "x".repeat(MIB));
  await textOf(bucket, "a/0", { start: 0, length: MIB });

  expect([await textOf(bucket, "a/1"), answers]).toEqual(["0123456789", []]);
});

test(
  "a long upload goes on from the part that failed, and the next work still reports an outage at once",
  { tags: "long" },
  async () => {
    const completed = {
      status: 200,
      body: "<CompleteMultipartUploadResult><ETag>1</ETag></CompleteMultipartUploadResult>",
    };
    const answers = [BEGUN, STORED, ...HICCUP, STORED, completed, ...HICCUP, STORED];
    const { bucket, server } = await served(() => answers.shift());

    await put(bucket, "a/2", Buffer.alloc(16 * MIB + 1));

    expect(server.requests.flatMap(({ target }) => /partNumber=(\d)/.exec(target)?.[1] ?? []).join("")).toBe(
      "122222",
    );
    await expect(bucket.put("a/3", Readable.from([]), new AbortController().signal)).rejects.toMatchObject(
      unavailable("503 (SlowDown)"),
    );
  },
);

test("work of many small files waits for 30 s, and only once in an outage", () => {
  const patience = new Patience();
  for (let count = 0; count < 32; count += 1) patience.add(1);

  const pauses = [29_000, 30_000, 0].map((sinceFirstFailureMs) =>
    patience.pauseAfter({ failuresCount: 4, sinceFirstFailureMs, wasSilent: false }),
  );

  expect(pauses).toEqual([2000, undefined, undefined]);
});
