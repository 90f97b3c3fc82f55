/*
 * A member in one role. Any error ends the process, and so fails the run.
 */
import { randomInt } from "node:crypto";
import { on } from "node:events";
import { appendFileSync } from "node:fs";
import { inspect } from "node:util";
import { generatedContent } from "@holdfast/test-origin";
import { httpOrigin, type ObjectStore, openVolume, type Volume } from "holdfast";
import {
  FETCHER_HEADER,
  OBJECT,
  type Order,
  type Report,
  type Role,
  type Scene,
  type Span,
  STORE,
  WARM_UP,
} from "./orders.ts";

const RANGE_BYTES_MAX = 4 << 20;
const READS_AT_ONCE = 4;

process.on("disconnect", () => process.exit());
const { role, url, originUrl, sizeBytes, logPath } = JSON.parse(process.argv[2] ?? "") as Scene & {
  role: Role;
};
const name = `${role}-${process.pid}`;
// The bundle is a script, which cannot await at its top level.
void act();

async function act(): Promise<void> {
  const volume = await openVolume(url, {
    name,
    // Thirty processes share the cores, so none may spin.
    pollMaxUs: 0,
    log: { debug: logFetch, info: log, warn: log, error: log },
    ...(role === "server" ? {} : { listen: false }),
  });
  const store = await openStore(volume);
  const closing = new AbortController();
  let filling: Promise<void> | undefined;
  report(true);

  for await (const [order] of on(process, "message") as AsyncIterable<[Order]>) {
    // oxlint-disable-next-line unicorn/no-array-fill-with-reference-type -- a store is no array
    if (order === "fill") filling = store.fill({ signal: closing.signal });
    if (order === "read") await readEverything(store);
    if (order === "close") {
      closing.abort();
      await filling;
      await volume.close();
    }
    report(order !== "is-serving" || volume.report().isServing);
  }
}

async function openStore(volume: Volume): Promise<ObjectStore> {
  if (role !== "fetcher") return await volume.objects(STORE, { fetch: false });
  const origin = httpOrigin(originUrl, { headers: { [FETCHER_HEADER]: String(process.pid) } });
  // The first use of the code would otherwise take up most of a fetcher's short life.
  await (await volume.objects(name, { origin })).warm(WARM_UP);
  await volume.dropObjectStore(name);
  return await volume.objects(STORE, { origin });
}

async function readEverything(store: ObjectStore): Promise<void> {
  const content = generatedContent(sizeBytes);
  const ranges = shuffledRanges().values();
  const object = await store.open(OBJECT);
  const loop = async (): Promise<void> => {
    const buffer = Buffer.alloc(RANGE_BYTES_MAX);
    for (const { start, end } of ranges) {
      const count = await object.read(start, buffer.subarray(0, end - start));
      if (!buffer.subarray(0, count).equals(content.subarray(start, end)))
        throw new Error(`bytes ${start} to ${end} differ from the origin's`);
      report({ start, end });
    }
  };
  await Promise.all(Array.from({ length: READS_AT_ONCE }, loop));
  await object.close();
}

/** The whole object, cut at random places. */
function shuffledRanges(): Span[] {
  const ranges: Span[] = [];
  for (let start = 0; start < sizeBytes;) {
    const end = Math.min(sizeBytes, start + randomInt(1, RANGE_BYTES_MAX >> randomInt(5)));
    const place = randomInt(ranges.length + 1);
    ranges.push(ranges[place] ?? { start, end });
    ranges[place] = { start, end };
    start = end;
  }
  return ranges;
}

function report(message: Report): void {
  process.send?.(message);
}

/** These events tell why a fetcher asked for a range again. */
function logFetch(facts: object): void {
  if ("event" in facts && String(facts.event).startsWith("fetch.")) log(facts);
}

function log(facts: object): void {
  appendFileSync(
    logPath,
    `${new Date().toISOString()} ${name} ${inspect(facts, { breakLength: Infinity })}\n`,
  );
}
