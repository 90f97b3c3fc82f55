/* One member of a case of waits.ts: the one that fails, or the one that then makes the calls. */
import { existsSync } from "node:fs";
import type * as Holdfast from "holdfast";

/** The argument of the process. */
export interface Setting {
  /** The module of Holdfast. */
  readonly entry: string;
  readonly path: string;
  /** True for a folder of `open`, false for a volume of `openVolume`. */
  readonly isFolder: boolean;
}

export type Order = "lock" | "write" | "role" | "call";

export interface Answer {
  readonly isServer?: boolean;
  /** From each call to its result. */
  readonly waitsMs?: Readonly<Record<string, number>>;
}

interface Store {
  put(key: string): Promise<unknown>;
  lock(name: string): Promise<unknown>;
  isServer(): Promise<boolean>;
}

/** Keys with different first bytes have different locks. */
const CALLS: Readonly<Record<string, () => Promise<unknown>>> = {
  "its key": () => store.put("held"),
  "another key": () => store.put("free"),
  "its named lock": () => store.lock("held"),
  "another named lock": () => store.lock("free"),
};

const { entry, path, isFolder }: Setting = JSON.parse(process.argv[2] ?? "");
const holdfast: typeof Holdfast = await import(entry);
const store = await (isFolder ? openFolder() : openVolume());
process.on("message", (order: Order) => void obey(order).then((answer) => process.send?.(answer)));
process.once("disconnect", () => process.exit());
process.send?.({});

async function obey(order: Order): Promise<Answer> {
  if (order === "role") return { isServer: await store.isServer() };
  if (order === "call") {
    const startMs = performance.now();
    const waits = Object.entries(CALLS).map(([name, call]) =>
      call().then(() => [name, Math.round(performance.now() - startMs)] as const),
    );
    return { waitsMs: Object.fromEntries(await Promise.all(waits)) };
  }
  await (order === "lock" ? store.lock("held") : store.put("held"));
  return {};
}

async function openFolder(): Promise<Store> {
  const name = String(process.pid);
  const db = await holdfast.open(path, { volume: { name } });
  return {
    put: (key) => db.put(key, name),
    lock: (lockName) => db.lock(lockName),
    isServer: async () => (await db.status()).processes.some((each) => each.isServer && each.name === name),
  };
}

async function openVolume(): Promise<Store> {
  if (!existsSync(path)) await holdfast.makeVolume(path, { sizeBytes: 64n << 20n });
  const volume = await holdfast.openVolume(path);
  return {
    put: async (key) => await (await volume.dataset()).put(key, "1"),
    lock: (name) => volume.lock(name),
    isServer: () => Promise.resolve(volume.report().isServing),
  };
}
