// node --import next-release.mjs: makes this build pass for a release with another protocol and a later format.
import { register } from "node:module";
import { isMainThread } from "node:worker_threads";

const CHANGES = [
  ["/volume/dist/release.js", /(?<=const RELEASE = )"[^"]+"/, '"99.0.0"'],
  ["/volume/dist/formats.js", /(?<=\$\{)PROTOCOL_VERSION/, "$& + 1"],
  [
    "/volume/dist/format-version.js",
    /(?<=const (?:FORMAT_VERSION|SHARED_FORMAT_VERSION_MIN) = )\d+/g,
    "$& + 1",
  ],
];

if (isMainThread) register(import.meta.url);

export async function load(url, context, next) {
  const loaded = await next(url, context);
  const change = CHANGES.find(([file]) => url.endsWith(file));
  if (change === undefined) return loaded;
  const [, pattern, replacement] = change;
  if (!pattern.test(String(loaded.source))) throw new Error(`${url} has no ${pattern}`);
  return { ...loaded, source: String(loaded.source).replace(pattern, replacement) };
}
