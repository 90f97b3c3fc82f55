/* Opens one store. It answers "fill" when the store is full, and the name of a page with its {@link Reading} as JSON. */
import { parentGone, say } from "../parent.ts";
import { processorUs } from "../processor-time.ts";
import { invoiceOf, tenantOf } from "./invoices.ts";
import { openStore, type PageName, type Side } from "./stores.ts";

/** The calls of one page. */
export interface Reading {
  /** Their mean processor time. */
  readonly ms: number;
  readonly results: readonly unknown[];
}

const BATCH_COUNT = 1000;

const side: Side = JSON.parse(process.argv[2] ?? "");
const callsCount = Number(process.argv[3]);
const store = await openStore(side);

process.on(
  "message",
  (task: PageName | "fill") =>
    void (task === "fill" ? fill() : read(task)).then((answer) => say(JSON.stringify(answer))),
);
say("ready");
await parentGone();
await store.close();

async function fill(): Promise<true> {
  for (let first = 0; first < side.count; first += BATCH_COUNT) {
    const length = Math.min(BATCH_COUNT, side.count - first);
    await store.batch(Array.from({ length }, (_, at) => invoiceOf(first + at, side)));
  }
  // The first query by a plain index builds its notes, which is a part of building the index.
  await store.pages.late(tenantOf(0, side));
  return true;
}

async function read(page: PageName): Promise<Reading> {
  const results: unknown[] = [];
  const startUs = processorUs();
  for (let call = 0; call < callsCount; call += 1)
    results.push(await store.pages[page](tenantOf(call, side)));
  return { ms: (processorUs() - startUs) / 1000 / callsCount, results };
}
