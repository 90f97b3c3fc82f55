/*
 * A member that overwrites random items under one prefix. Each line asks for so many milliseconds of writes, and is answered with figures.
 */
import { SeededRandom } from "@holdfast/memory-ports/seeded-random";
import { openVolume } from "holdfast";
import { parentGone, say } from "../parent.ts";
import { itemOf } from "../large/work.ts";

const PUTS_AT_ONCE = 8;

const [url = "", prefix = "", count = ""] = process.argv.slice(2);
const random = new SeededRandom(prefix.charCodeAt(0));
const volume = await openVolume(url, { listen: false });
const dataset = await volume.dataset();
// A failure ends this process, which fails the suite.
process.on("message", (line) => void write(Number(line)).then(say));
say("ready");
await parentGone();
await volume.close();

/** The longest wait and the 99th percentile in milliseconds, and puts a second. */
async function write(durationMs: number): Promise<string> {
  const waitsMs: number[] = [];
  const startMs = performance.now();
  const loop = async (): Promise<void> => {
    do {
      const { key, value } = itemOf(random.u32() % Number(count), prefix);
      const calledMs = performance.now();
      await dataset.put(key, value);
      waitsMs.push(performance.now() - calledMs);
    } while (performance.now() - startMs < durationMs);
  };
  await Promise.all(Array.from({ length: PUTS_AT_ONCE }, loop));
  const rate = (1000 * waitsMs.length) / (performance.now() - startMs);
  const sorted = Float64Array.from(waitsMs).sort();
  return [sorted.at(-1), sorted[Math.floor(0.99 * sorted.length)], rate].join(" ");
}
