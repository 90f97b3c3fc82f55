/*
 * One process of a contended run. It catches no error: the death of another process must not fail any call.
 */
import { randomInt } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { inspect } from "node:util";
import { openVolume } from "holdfast";
import { ACCOUNTS, Books, type Transfer } from "./books.ts";
import { type Happening, type Lane, writeNote } from "./notes.ts";

/** Long enough that a kill often meets a holder. */
const HOLD_MS = 2;

const AUDIT_PAUSE_MS = 20;
const READ_PAUSE_MS = 2;
const DATASET_PAUSE_MS = 2000;

const [url = "", notesPath = "", name = ""] = process.argv.slice(2);
const note = (happening: Happening): void => writeNote(notesPath, name, happening);
const ending = new AbortController();
process.on("disconnect", () => process.exit(1));
const logged = (facts: object): void =>
  note({ type: "logged", text: inspect(facts, { breakLength: Infinity }) });
const debug = (facts: { readonly event?: string }): void => {
  if (facts.event === "range.changed") logged(facts);
  if (facts.event === "follow.began") note({ type: "follows" });
};
const volume = await openVolume(url, {
  name,
  usesServerThread: true,
  log: { debug, info: logged, warn: logged, error: logged },
});
const books = await Books.open(volume);
process.on("message", (order) =>
  order === "end" ? ending.abort() : process.send?.(volume.report().isServing),
);
process.send?.("ready");
await Promise.all(
  [count, transfer, audit, read, lock, useDataset].map(async (step) => {
    while (!ending.signal.aborted) await step();
  }),
);
await volume.close();
process.exit(0);

async function noted<T>(
  call: { readonly lane: Lane; readonly transfer?: Transfer },
  work: () => Promise<T>,
): Promise<T> {
  note({ type: "began", ...call });
  const result = await work();
  note({ type: "ended", lane: call.lane });
  return result;
}

function count(): Promise<void> {
  return noted({ lane: "count" }, () => books.count(name));
}

function transfer(): Promise<void> {
  const drawn = {
    checking: randomInt(ACCOUNTS.length),
    savings: randomInt(ACCOUNTS.length),
    amount: randomInt(-1000, 1001),
  };
  return noted({ lane: "transfer", transfer: drawn }, () => books.transfer(name, drawn));
}

async function audit(): Promise<void> {
  const { checking, savings } = await noted({ lane: "audit" }, () => books.balances());
  const sum = [...checking, ...savings].reduce((total, balance) => total + balance);
  if (sum !== 0) throw new Error(`a transaction read balances whose sum is ${sum}, not 0`);
  await sleep(AUDIT_PAUSE_MS);
}

async function read(): Promise<void> {
  note({ type: "read", counter: await noted({ lane: "read" }, () => books.counter()) });
  await sleep(READ_PAUSE_MS);
}

async function lock(): Promise<void> {
  const held = await noted({ lane: "lock" }, () => volume.lock("turn"));
  note({ type: "locked", token: String(held.token) });
  await sleep(HOLD_MS);
  held.signal.throwIfAborted();
  note({ type: "unlocking" });
  await noted({ lane: "lock" }, () => held.release());
}

/** Keeps the server sweeping beside the books. */
async function useDataset(): Promise<void> {
  const call = { lane: "dataset" } as const;
  const dataset = await noted(call, () => volume.createDataset(`new-${name}`));
  await noted(call, () => dataset.batch(ACCOUNTS.map((key) => ({ key, value: name }))));
  await noted(call, () => volume.renameDataset(dataset.name, `old-${name}`));
  await noted(call, () => volume.destroyDataset(`old-${name}`));
  await sleep(randomInt(2 * DATASET_PAUSE_MS));
}
