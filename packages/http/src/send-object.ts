/* The response for one object. Head and content come from one open version, whatever happens to its name meanwhile. */
import { randomUUID } from "node:crypto";
import type { OutgoingHttpHeaders } from "node:http";
import { wallClockMs } from "@holdfast/environment/real-time";
import type { OpenObject } from "@holdfast/object-store";
import { type ByteRange, requestedRanges } from "./byte-ranges.ts";
import { contentHeaders, contentTypeOf } from "./content-type.ts";
import type { HttpExchange } from "./exchange.ts";
import { allowsRanges, entityTagOf, failedCondition } from "./preconditions.ts";
import { registryHeaders } from "./registry-headers.ts";
import { type LinkMap, rewriteLinks } from "./rewrite-links.ts";

/** Answers GET or HEAD. With `links` the content is rewritten, and so has no known length, digest or ranges. */
export async function sendObject(exchange: HttpExchange, object: OpenObject, links?: LinkMap): Promise<void> {
  const { request, streamOptions: options } = exchange;
  const { size, version, sha256 } = object;
  const validators = {
    entityTag: entityTagOf(links === undefined ? version : JSON.stringify([version, ...links])),
    // The writer's clock may be ahead of ours.
    modifiedMs: Math.min(object.modifiedMs, wallClockMs()),
  };
  const failed = failedCondition(request.headers, validators);
  const identity = {
    ...object.headers,
    ETag: validators.entityTag,
    ...(object.reuse === "never" ? { "Cache-Control": "no-store" } : {}),
  };
  if (failed !== undefined) return exchange.answer(failed, identity);
  const common = {
    ...identity,
    "Last-Modified": new Date(validators.modifiedMs).toUTCString(),
    ...contentHeaders(contentTypeOf(object)),
  };
  if (links !== undefined)
    return exchange.stream(200, common, () => rewriteLinks(object.stream(options), links));
  const headers = {
    ...common,
    "Accept-Ranges": "bytes",
    ...(sha256 === undefined
      ? {}
      : { "Repr-Digest": `sha-256=:${Buffer.from(sha256, "hex").toString("base64")}:` }),
    ...(await registryHeaders(object, options)),
  };
  const isRanged = request.method === "GET" && allowsRanges(request.headers, validators);
  const ranges = isRanged ? requestedRanges(request.headers.range, size) : undefined;
  if (ranges === undefined)
    return exchange.stream(200, { ...headers, "Content-Length": size }, () => object.stream(options));
  const [range] = ranges;
  if (range === undefined) return exchange.answer(416, { "Content-Range": `bytes */${size}` });
  if (ranges.length > 1) return sendParts(exchange, object, { ranges, headers });
  const part = { "Content-Range": contentRange(range, size), "Content-Length": range.end - range.start };
  return exchange.stream(206, { ...headers, ...part }, () => object.stream({ ...options, ...range }));
}

function sendParts(
  exchange: HttpExchange,
  object: OpenObject,
  { ranges, headers }: { readonly ranges: readonly ByteRange[]; readonly headers: OutgoingHttpHeaders },
): Promise<void> {
  const boundary = randomUUID();
  const headOf = (range: ByteRange): Buffer =>
    Buffer.from(
      `\r\n--${boundary}\r\nContent-Type: ${contentTypeOf(object)}\r\nContent-Range: ${contentRange(range, object.size)}\r\n\r\n`,
    );
  const tail = Buffer.from(`\r\n--${boundary}--\r\n`);
  const multipart = {
    "Content-Type": `multipart/byteranges; boundary=${boundary}`,
    "Content-Length": ranges.reduce(
      (sum, range) => sum + headOf(range).length + range.end - range.start,
      tail.length,
    ),
  };
  return exchange.stream(206, { ...headers, ...multipart }, async function* () {
    for (const range of ranges) {
      yield headOf(range);
      yield* object.stream({ ...exchange.streamOptions, ...range });
    }
    yield tail;
  });
}

function contentRange({ start, end }: ByteRange, size: number): string {
  return `bytes ${start}-${end - 1}/${size}`;
}
