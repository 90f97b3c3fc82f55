// Runs one call of `serving-limits.long.test.ts`, and prints its outcome. Fails unless the cache and its servers work afterwards.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";

const [module, url, times, originUrl, source] = process.argv.slice(2);
const { createObjectHandler, httpOrigin, openVolume, s3Origin } = await import(module);
const { default: call } = await import(`data:text/javascript,export default ${encodeURIComponent(source)}`);
const volume = await openVolume(url, JSON.parse(times));
const sites = [];
let cache, origin;

const stage = {
  signal: new AbortController().signal,
  originWith: (options) => (origin = httpOrigin(originUrl, options)),
  bucket: (name, options) =>
    s3Origin(`s3://${name}/`, {
      endpoint: originUrl,
      region: "local",
      credentials: { accessKeyId: "a", secretAccessKey: "b" },
      ...options,
    }),
  async setInKeyv(length, options) {
    const { createKeyv } = await import(new URL("keyv.js", module).href);
    const keyv = createKeyv(":memory:", options);
    const errors = [];
    keyv.on("error", ({ code, name, message }) => errors.push(`${code ?? name}: ${message}`));
    const isSet = await keyv.set("a", "x".repeat(length));
    assert.equal(await keyv.get("a"), undefined);
    assert.equal(await keyv.set("a", 1), true);
    return `${isSet} ${errors.join(", ")}`;
  },
  cacheOf: async (given, options) => (cache = await volume.objects("cache", { origin: given, ...options })),
  async serve(options) {
    const warning = Promise.withResolvers();
    const warn = ({ event, err }) => event === "http.failed" && warning.resolve(err.message);
    const log = { debug() {}, info() {}, warn, error: warn };
    const server = createServer(createObjectHandler(volume, { root: "cache", log, ...options }));
    await once(server.listen(0, "127.0.0.1"), "listening");
    sites.push({ url: `http://127.0.0.1:${server.address().port}/`, failure: warning.promise });
    return sites.at(-1);
  },
};

const outcome = await call(stage).catch((error) => `${error.code}: ${error.message}`);
cache ??= await stage.cacheOf(origin ?? stage.originWith());
assert.equal(Buffer.from(await cache.read("a")).toString(), "a");
for (const site of sites) {
  let response;
  // Requests of the call may still be ending, and a busy machine may exceed its short times again.
  do response = await fetch(`${site.url}a`);
  while (response.status === 503 || response.status === 504);
  assert.equal(await response.text(), "a");
}
await volume.close();
process.stdout.write(String(outcome), () => process.exit());
