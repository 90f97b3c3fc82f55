/*
 * A member of several volumes. Its argument is the options as JSON. Each line of its input is `put URL COUNT`, `count URL` or `grow URL MIB`.
 * It answers each with a line: a number, or the error.
 */
import { randomBytes, randomUUID } from "node:crypto";
import { createInterface } from "node:readline";
import { HoldfastError, openVolume, type OpenVolumeOptions, type Volume } from "holdfast";

const VALUE_BYTES = 65_536;

// The trial passes nothing but options.
const options = JSON.parse(process.argv[2] ?? "{}") as OpenVolumeOptions;
const volumes = new Map<string, Volume>();

for await (const line of createInterface({ input: process.stdin })) {
  const [verb = "", url = "", number] = line.split(" ");
  try {
    console.log(await answer(verb, url, Number(number)));
  } catch (error) {
    if (!(error instanceof HoldfastError)) throw error;
    console.log(`${error.code}: ${error.message}`);
  }
}

async function answer(verb: string, url: string, number: number): Promise<number> {
  const volume = volumes.get(url) ?? (await openVolume(url, options));
  volumes.set(url, volume);
  if (verb === "grow") return volume.grow({ sizeBytes: number * 2 ** 20 }).then(() => number);
  const items = await volume.dataset();
  let count = 0;
  if (verb === "put")
    for (; count < number; count += 1) await items.put(randomUUID(), randomBytes(VALUE_BYTES));
  else for await (const { value } of items.scan()) count += value.length / VALUE_BYTES;
  return count;
}
