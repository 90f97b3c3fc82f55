// node --import next-release.mjs: makes this build pass for a release with another protocol and a later format.
import { registerHooks } from "node:module";

const CHANGES = [
  ["/volume/dist/release.js", /(?<=const RELEASE = )"[^"]+"/, '"99.0.0"'],
  ["/volume/dist/formats.js", /(?<=\$\{)PROTOCOL_VERSION/, "$& + 1"],
  [
    "/volume/dist/format-version.js",
    /(?<=const (?:FORMAT_VERSION|SHARED_FORMAT_VERSION_MIN) = )\d+/g,
    "$& + 1",
  ],
];

registerHooks({ load });

function load(url, context, next) {
  const loaded = next(url, context);
  const change = CHANGES.find(([file]) => url.endsWith(file));
  if (change === undefined) return loaded;
  const [, pattern, replacement] = change;
  if (!pattern.test(String(loaded.source))) throw new Error(`${url} has no ${pattern}`);
  return { ...loaded, source: String(loaded.source).replace(pattern, replacement) };
}
