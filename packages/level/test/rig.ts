import { randomUUID } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Dataset } from "@holdfast/datasets";
import { makeVolume, type Volume } from "@holdfast/volume-node";
import { openPatientVolume, withTimes } from "@holdfast/volume-node/test/patient-volume";
import { onTestFinished, vi } from "vitest";
import { HoldfastLevel, type HoldfastLevelOptions } from "../src/index.ts";

export const MIB = 1024 * 1024;

/** An empty folder for one test. */
export async function newFolder(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), "holdfast-level-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  return folder;
}

/** Closes it when the test ends. */
export function closing<T extends { close(): Promise<void> }>(resource: T): T {
  onTestFinished(() => resource.close());
  return resource;
}

/** A database with the times of the running test. An open volume or dataset has its times already. */
export function patientLevel<K = string, V = string>(
  location: HoldfastLevel["location"],
  options?: HoldfastLevelOptions<K, V>,
): HoldfastLevel<K, V> {
  if (typeof location !== "string") return new HoldfastLevel(location, options);
  return new HoldfastLevel(location, { ...options, volume: withTimes(options?.volume) });
}

/** An open volume in memory for one test. */
export async function newVolume(size = "32M"): Promise<{ url: string; volume: Volume }> {
  const url = `memory:${randomUUID()}?size=${size}`;
  await makeVolume(url);
  return { url, volume: closing(await openPatientVolume(url)) };
}

/** A batch that gives `count` keys one value. */
export function puts(count: number, value: string): { type: "put"; key: string; value: string }[] {
  return Array.from({ length: count }, (_, index) => ({
    type: "put",
    key: `k${String(index).padStart(6, "0")}`,
    value,
  }));
}

/** The calls by which a database reaches its dataset, and the end of a scan. */
export type DelayedCall = "batch" | "getMany" | "snapshot" | "pages" | "end of pages";

/** Makes those calls wait. It changes the class, because a database makes a handle of its own from the dataset that it is given. */
export function delayCalls(delay: (call: DelayedCall) => Promise<void>): Disposable {
  const spies = (["batch", "getMany", "snapshot"] as const).map((call) => {
    const plain = Reflect.get(Dataset.prototype, call);
    return vi.spyOn(Dataset.prototype, call).mockImplementation(async function (
      this: Dataset,
      ...given: unknown[]
    ) {
      await delay(call);
      return await Reflect.apply(plain, this, given);
    });
  });
  const pages = Reflect.get(Dataset.prototype, "pages");
  const ofPages = vi.spyOn(Dataset.prototype, "pages").mockImplementation(async function* (
    this: Dataset,
    options,
  ) {
    await delay("pages");
    yield* pages.call(this, options);
    await delay("end of pages");
  });
  return {
    [Symbol.dispose]: () => {
      for (const spy of [...spies, ofPages]) spy.mockRestore();
    },
  };
}
