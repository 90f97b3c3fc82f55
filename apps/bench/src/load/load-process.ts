/* Fills a new folder with durable batches, with default options, and says what that has cost. Linux only. */
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, get, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { pathToFileURL } from "node:url";
import type * as Level from "classic-level";
import type * as Holdfast from "holdfast";
import { parentGone, say } from "../parent.ts";
import { peakBytes } from "../peak-memory.ts";
import { processorUs } from "../processor-time.ts";

/** What one process loads. */
export interface Load {
  readonly kind: "holdfast" | "classic-level";
  /** The path of the store's module. */
  readonly module: string;
  readonly folder: string;
  readonly megabytes: number;
  readonly order: "random" | "sorted";
}

/** The cost of the whole process. */
export interface Cost {
  readonly writtenBytes: number;
  /** Holdfast's own account of its writes. */
  readonly causes: Readonly<Record<string, number>>;
  readonly peakBytes: number;
  readonly processorMs: number;
}

interface Store {
  batch(items: readonly { key: string; value: object }[]): Promise<unknown>;
  causes(): Promise<Cost["causes"]>;
  close(): Promise<void>;
}

const BATCH_ITEMS = 500;

/** With its key and its other field, an item has about 1,000 bytes. */
const TEXT = "x".repeat(950);

const load: Load = JSON.parse(process.argv[2] ?? "");
const store = await openStore(await import(pathToFileURL(load.module).href));
for (let first = 0; first < load.megabytes * 1000; first += BATCH_ITEMS)
  await store.batch(
    Array.from({ length: BATCH_ITEMS }, (_, n) => ({
      key: numberedKey(first + n),
      value: { n, text: TEXT },
    })),
  );
const causes = await store.causes();
await store.close();
const cost: Cost = {
  // `write_bytes` counts whole folios of the page cache, which is several times what the device gets.
  writtenBytes: Number(/^wchar: (\d+)/m.exec(readFileSync("/proc/self/io", "utf8"))?.[1]),
  causes,
  peakBytes: peakBytes(),
  processorMs: processorUs() / 1000,
};
say(JSON.stringify(cost));
await parentGone();

function numberedKey(index: number): string {
  return `doc/${load.order === "sorted" ? String(index).padStart(9, "0") : randomUUID()}`;
}

async function openStore(module: unknown): Promise<Store> {
  if (load.kind === "holdfast") {
    const { open, createStatusHandler } = module as typeof Holdfast;
    const db = await open(load.folder);
    return {
      batch: (items) => db.batch(items),
      causes: async () => (await overviewFrom(createStatusHandler(db))).writtenBytes ?? {},
      close: () => db.close(),
    };
  }
  const { ClassicLevel } = module as typeof Level;
  const db = new ClassicLevel<string, object>(load.folder, { valueEncoding: "json", compression: false });
  return {
    batch: (items) =>
      db.batch(
        items.map((item) => ({ type: "put", ...item })),
        { sync: true },
      ),
    causes: async () => ({}),
    close: () => db.close(),
  };
}

async function overviewFrom(handler: RequestListener): Promise<Holdfast.Overview> {
  const server = createServer(handler).listen(0, "127.0.0.1");
  await once(server, "listening");
  try {
    const { port } = server.address() as AddressInfo;
    for (;;) {
      const [response] = await once(
        get(`http://127.0.0.1:${port}/status.json`, { agent: false }),
        "response",
      );
      if (response.statusCode === 200) return (await json(response)) as Holdfast.Overview;
      // The page gives up on a busy server after 3 s.
      if (response.resume().statusCode !== 503)
        throw new Error(`the status page answers ${response.statusCode}`);
    }
  } finally {
    server.close();
  }
}
