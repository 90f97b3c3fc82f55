import { randomUUID } from "node:crypto";
import { startTestOrigin } from "@holdfast/test-origin";
import { expect, onTestFinished, test } from "vitest";
import { serve, useVolume } from "./site.ts";

const volume = useVolume();

async function serveCache(control: string) {
  const origin = await startTestOrigin({ a: "old" });
  origin.behave = () => ({ headers: { "cache-control": control } });
  const root = randomUUID();
  const cache = await volume().objects(root, { origin: origin.url });
  onTestFinished(() => origin.close());
  return { origin, cache, site: await serve(volume(), { root }) };
}

test.each([
  [{}, "old", 200],
  [{ "cache-control": "max-age=3600" }, "old", 200],
  [{ "cache-control": "max-age=0" }, "new", 502],
  [{ "cache-control": "no-cache" }, "new", 502],
  [{ pragma: "no-cache" }, "new", 502],
])("a request with %j gets the %s version, and %i when the origin refuses", async (headers, text, status) => {
  const { origin, site } = await serveCache("max-age=3600");
  await site.ask("/a");

  origin.put("a", "new");
  expect(await site.ask("/a", { headers })).toMatchObject({ text });
  origin.behave = () => ({ status: 403 });
  expect(await site.ask("/a", { headers })).toMatchObject({ status });
});

test("a private object is passed on, and neither this cache nor the next may keep it", async () => {
  const { cache, site } = await serveCache("private, max-age=3600");

  expect(await site.ask("/a")).toMatchObject({ text: "old", headers: { "cache-control": "no-store" } });
  expect(await cache.usage()).toMatchObject({ objectsCount: 0 });
});
