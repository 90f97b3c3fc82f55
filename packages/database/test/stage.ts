/* What the tests of `open` begin with. Everything is taken away when a test has finished. */
import { AsyncLocalStorage } from "node:async_hooks";
import { join } from "node:path";
import { makeClientKey, type Volume } from "@holdfast/volume-node";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { newFolder } from "@holdfast/workplace";
import { openWithTimes, timeOptions } from "@holdfast/workplace/times";
import { onTestFinished } from "vitest";
import {
  connect,
  type Database,
  type Items,
  open,
  type OpenOptions,
  type RemoteVolume,
} from "../src/index.ts";

/** `open` with times that outlast the stalls of a busy machine, unless the test has chosen its own. */
export function openPatiently<T = unknown>(
  location: string | URL,
  options?: OpenOptions<T>,
): Promise<Database<T>> {
  return openWithTimes((timed) => open<T>(location, timed), options, timeOptions());
}

/** A patient handle that is closed after the test. */
export async function openHere<T = unknown>(
  location: string,
  options?: OpenOptions<T>,
): Promise<Database<T>> {
  const db = await openPatiently<T>(location, options);
  onTestFinished(() => db.close());
  return db;
}

/** A database whose server is another member, which can evict it. */
export async function evictable(): Promise<{
  readonly db: Database;
  readonly folder: string;
  readonly server: Volume;
  readonly evict: () => Promise<void>;
}> {
  const folder = await newFolder();
  await (await openPatiently(folder)).close();
  const server = await openPatientVolume(join(folder, "volume.hf"));
  onTestFinished(() => server.close());
  const db = await openHere(folder, { volume: { listen: false, name: "evictable" } });
  const evict = async (): Promise<void> => {
    for (const { rid, name } of (await server.status()).members)
      if (name === "evictable") await server.fence(rid, { force: true, operator: "test" });
  };
  return { db, folder, server, evict };
}

/** A client of a volume, which may write everywhere. */
export async function clientHere(volume: Volume): Promise<RemoteVolume> {
  const key = makeClientKey("shop");
  const service = await volume.serveClients({
    listen: "tls://127.0.0.1:0",
    clients: [{ key, write: ["*"] }],
  });
  onTestFinished(() => service.close());
  const client = await connect(service.address, { key });
  onTestFinished(() => client.close());
  return client;
}

/** Writes any text into `main`, as a command or an earlier release does. It neither records nor heeds an encoding. */
export async function rawText(db: Database): Promise<Items<string>> {
  // The declarations of the package leave out this method of adapters.
  return Object(await db.dataset("main", { encoding: "text" })).unchecked();
}

/** All that an iterator gives. */
export async function all<T>(steps: AsyncIterable<T>): Promise<T[]> {
  const items: T[] = [];
  for await (const item of steps) items.push(item);
  return items;
}

/** Makes a call as another part of the program would, although the function of a migration chooses the moment. */
export const beside: <R>(work: () => R) => R = AsyncLocalStorage.snapshot();
