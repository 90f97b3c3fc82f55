import { createHash, randomUUID } from "node:crypto";
import { Readable } from "node:stream";
import { buffer, text as textOf } from "node:stream/consumers";
import { generatedContent, startTestOrigin } from "@holdfast/test-origin";
import { expect, onTestFinished, test } from "vitest";
import { rewriteLinks } from "../../src/http/rewrite-links.ts";
import type { ObjectHandlerOptions } from "../../src/index.ts";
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

test("a download begins before the origin has sent everything, and is cut off if the rest never comes", async () => {
  const { origin, site } = await serveCache({ large: generatedContent(8 << 20) }, { waitMs: 10_000 });
  origin.behave = ({ headers }) => ({
    hangsAfterBytes: Math.max(0, (5 << 20) - Number(/\d+/.exec(headers.range ?? "0"))),
  });

  const response = await site.begin("/large");

  expect(response.statusCode).toBe(200);
  await expect(buffer(response)).rejects.toThrow("aborted");
});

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
