import { createHash, randomUUID } from "node:crypto";
import { Readable } from "node:stream";
import { buffer, text as textOf } from "node:stream/consumers";
import { generatedContent, startTestOrigin } from "@holdfast/test-origin";
import { expect, onTestFinished, test } from "vitest";
import { rewriteLinks } from "../src/rewrite-links.ts";
import type { ObjectHandlerOptions } from "../src/index.ts";
import { serve, useVolume } from "./site.ts";

const volume = useVolume();

async function serveCache(objects: Parameters<typeof startTestOrigin>[0], options?: ObjectHandlerOptions) {
  const origin = await startTestOrigin(objects);
  const root = randomUUID();
  await volume().objects(root, { origin: origin.url });
  onTestFinished(async () => {
    await volume().dropObjectStore(root);
    await origin.close();
  });
  return { origin, site: await serve(volume(), { root, ...options }) };
}

test(
  "a download begins before the origin has sent everything, and is cut off if the rest never comes",
  { tags: "long" },
  async () => {
    const { origin, site } = await serveCache({ large: generatedContent(8 << 20) }, { waitMs: 10_000 });
    origin.behave = ({ headers }) => ({
      hangsAfterBytes: Math.max(0, (5 << 20) - Number(/\d+/.exec(headers.range ?? "0"))),
    });

    const response = await site.begin("/large");

    expect(response.statusCode).toBe(200);
    await expect(buffer(response)).rejects.toThrow("aborted");
  },
);

test("an object that changed at the origin before its first byte is sent in its new version", async () => {
  const { origin, site } = await serveCache({ name: generatedContent(2 << 20) });
  await site.ask("/name", { method: "HEAD" });

  origin.put("name", "new");

  expect(await site.ask("/name")).toMatchObject({ status: 200, text: "new" });
});

test.each([
  [{ status: 404 }, 404],
  [{ status: 403 }, 502],
  [{ hangs: true }, 504],
])("an origin that does %j gives %i, and is not named", async (behaviour, status) => {
  const { origin, site } = await serveCache({}, status === 504 ? { waitMs: 50 } : {});
  origin.behave = () => behaviour;

  expect(await site.ask("/name")).toMatchObject({ status, text: expect.not.stringContaining("127.0.0.1") });
});

test("a final slash asks the origin for its index page, and ?list for a listing", async () => {
  const { site } = await serveCache({ "simple/six/": "index" });

  expect(await site.ask("/simple/six/")).toMatchObject({ status: 200, text: "index" });
  expect((await site.ask("/simple/six/?list")).text).toContain("(index page)");
  expect(await site.ask("/simple/seven/")).toMatchObject({ status: 404 });
});

test("with the origin down, a folder is listed from the cache and marked as partial", async () => {
  const refuse = (): Promise<never> => Promise.reject(new Error("refused"));
  const origin = {
    describe: (name: string) =>
      name === "model/held" ? Promise.resolve({ size: 0, version: "1" }) : refuse(),
    async *read() {},
    list: () => ({ [Symbol.asyncIterator]: () => ({ next: refuse }) }),
  };
  const root = randomUUID();
  await (await volume().objects(root, { origin })).warm("model/held");
  onTestFinished(async () => void (await volume().dropObjectStore(root)));
  const site = await serve(volume(), { root });

  const [page, json] = await Promise.all([site.ask("/model/"), site.ask("/model/?list=json")]);

  expect(page.text).toMatch(/The origin is down.*>held</s);
  expect(JSON.parse(json.text)).toMatchObject({ entries: [{ name: "model/held" }], isPartial: true });
});

test('a step "." leads nowhere, as apt expects of a flat repository, and ".." stays part of the name', async () => {
  const { origin, site } = await serveCache({ "repo/Packages": "index", Packages: "top" });

  for (const path of ["/repo/./Packages", "/./repo/././Packages"])
    expect(await site.ask(path)).toMatchObject({ status: 200, text: "index" });
  expect(await site.ask("/repo/./../Packages")).toMatchObject({ status: 404 });
  expect(new Set(origin.requests.map(({ target }) => target))).toEqual(new Set(["/repo/Packages"]));
});

test('an object whose name has a step "." keeps its path', async () => {
  const store = await volume().objects("dots");
  for (const name of ["a/./b", "a/b", "a/c"]) await store.put(name, name);
  const site = await serve(volume());

  expect([(await site.ask("/dots/a/./b")).text, (await site.ask("/dots/a/./c")).text]).toEqual([
    "a/./b",
    "a/c",
  ]);
});

test("a hub's client gets the commit and the tag of a file, also from a redirect, and a new commit keeps the bytes", async () => {
  const { origin, site } = await serveCache(
    { "o/m/resolve/main/config.json": "{}", blob: "weights" },
    { rewriteLinks: true },
  );
  const linked = { "x-linked-etag": `"${"e".repeat(64)}"`, "x-linked-size": "7" };
  let commit = "a".repeat(40);
  origin.behave = ({ name }) => {
    const own = {
      "x-repo-commit": commit,
      "cache-control": "max-age=0",
      "x-xet-hash": "1",
      "set-cookie": "a=b",
    };
    if (name === "blob") return {};
    return name.endsWith(".bin")
      ? { status: 302, headers: { ...own, ...linked, location: "/blob" } }
      : { headers: { ...own, "content-type": "application/json" } };
  };

  const config = await site.ask("/o/m/resolve/main/config.json", { method: "HEAD" });
  expect(config.headers).toMatchObject({
    "x-repo-commit": commit,
    "x-linked-etag": '"v1"',
    "content-length": "2",
  });
  expect(config.headers["content-type"]).toMatch(/^application\/json/);
  expect([config.headers["x-xet-hash"], config.headers["set-cookie"]]).toEqual([undefined, undefined]);

  await site.ask("/o/m/resolve/main/model.bin");
  commit = "b".repeat(40);
  expect(await site.ask("/o/m/resolve/main/model.bin")).toMatchObject({
    text: "weights",
    headers: { ...linked, "x-repo-commit": commit },
  });
  expect(origin.sentBytes).toBe(7);
});

test.each([
  [404, "EntryNotFound", 404],
  [401, "RepoNotFound", 403],
  [403, "GatedRepo", 403],
])("a hub's client learns why the hub answered %i", async (given, code, status) => {
  const { origin, site } = await serveCache({});
  const headers = { "x-error-code": code, "x-repo-commit": "a".repeat(40) };
  origin.behave = () => ({ status: given, headers });

  expect(await site.ask("/o/m/resolve/main/a", { method: "HEAD" })).toMatchObject({ status, headers });
  expect(await site.ask("/o/m/resolve/main/a")).toMatchObject({ status, headers });
});

test("a hub's list of files has those in folders and on later pages", async () => {
  const { origin, site } = await serveCache({});
  const link = '<http://hub.invalid/elsewhere?recursive=true&cursor=2>; rel="next"';
  origin.behave = ({ target }) =>
    ({
      "/api/models/o/m/tree/main": { status: 200, body: '["top"]' },
      "/api/models/o/m/tree/main?recursive=true": { status: 200, body: '["top"]', headers: { link } },
      "/api/models/o/m/tree/main?recursive=true&cursor=2": { status: 200, body: '["folder/inner"]' },
      "/api/models/o/m/tree/cut": { status: 200, body: '["top"]', headers: { link } },
      "/api/models/o/m/tree/cut?recursive=true&cursor=2": { status: 200, body: "<html>" },
    })[target];

  expect((await site.ask("/api/models/o/m/tree/main?recursive=True&expand=False")).text).toBe(
    '["top","folder/inner"]',
  );
  expect((await site.ask("/api/models/o/m/tree/main?recursive=false")).text).toBe('["top"]');
  expect(await site.ask("/api/models/o/m/tree/cut")).toMatchObject({ status: 502 });
});

test.each([
  "/o/m/resolve/release%2Fv1/folder/a",
  "/datasets/o/m/resolve/refs%2Fpr%2F1/a",
  "/api/models/o/m/revision/release%2Fv1",
  "/api/models/o/m/tree/release%2Fv1?recursive=true",
])("a hub gets a branch with a slash as one step: %s", async (path) => {
  const { origin, site } = await serveCache({});
  origin.behave = ({ target }) => (target === path ? { status: 200, body: "[1]" } : { status: 404 });

  expect(await site.ask(path)).toMatchObject({ status: 200, text: "[1]" });
});

test("links are rewritten in index pages, and not in files or manifests", async () => {
  const { origin, site } = await serveCache({}, { rewriteLinks: true });
  const content = `"${origin.url}a.tgz"`;
  for (const name of ["@scope/a", "notes", "v2/a/manifests/latest"]) origin.put(name, content);
  origin.behave = ({ name }) => ({
    headers: { "content-type": name === "notes" ? "text/plain" : "application/json" },
  });

  expect(await site.ask("/@scope%2fa")).toMatchObject({ text: `"${site.url}a.tgz"` });
  expect(await site.ask("/notes")).toMatchObject({ text: content });
  expect(await site.ask("/v2/a/manifests/latest")).toMatchObject({
    text: content,
    headers: { "docker-content-digest": `sha256:${createHash("sha256").update(content).digest("hex")}` },
  });
});

test("links are rewritten wherever the chunks end", async () => {
  const links = new Map([
    ["http://a.test/", "A/"],
    ["http://a.test/b/", "B/"],
  ]);
  const page = Buffer.from("é http://a.test/b/1 http://a-test/ http://a.test/http://a.test/b");

  for (let cut = 0; cut <= page.length; cut += 1) {
    const chunks = Readable.from([page.subarray(0, cut), page.subarray(cut)]);
    expect(await textOf(rewriteLinks(chunks, links))).toBe("é B/1 http://a-test/ A/A/b");
  }
});
