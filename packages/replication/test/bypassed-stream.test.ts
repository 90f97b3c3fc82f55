import { type StreamBypass, sleep, type TransferStep } from "@holdfast/environment";
import { ManualClock, MemoryDatasets } from "@holdfast/memory-ports";
import { expect, test } from "vitest";
import { replicate, type ReplicationOptions, type ReplicationReport } from "../src/index.ts";

/** Sends a part of each stream past the process that replicates, if it may: 1,000 bytes every 4 seconds. */
class BypassingSource extends MemoryDatasets {
  readonly #clock: ManualClock;
  readonly #piecesCount: number;

  constructor(clock: ManualClock, piecesCount: number) {
    super({ name: "tank" });
    this.#clock = clock;
    this.#piecesCount = piecesCount;
  }

  override async *send(
    path: string,
    step: TransferStep,
    signal?: AbortSignal,
    bypass?: StreamBypass,
  ): AsyncGenerator<Uint8Array> {
    if (bypass !== undefined)
      for (let count = 0; count < this.#piecesCount; count += 1) {
        await sleep(this.#clock, 4000, signal);
        bypass.moved(1000);
      }
    if (this.#piecesCount === 0) await sleep(this.#clock, 3_600_000, signal);
    yield* super.send(path, step, signal);
  }
}

async function run(
  piecesCount: number,
  options: Partial<ReplicationOptions> = {},
): Promise<{ readonly report: ReplicationReport; readonly progress: readonly number[] }> {
  const clock = new ManualClock();
  const source = new BypassingSource(clock, piecesCount);
  source.create("");
  await source.createSnapshots([""], "one");
  const target = new MemoryDatasets({ name: "backup" });
  const replication = replicate({
    source,
    target,
    clock,
    job: "test",
    stallMs: 5000,
    attempts: 1,
    ...options,
  });
  const progress: number[] = [];
  const reading = (async () => {
    for await (const event of replication) if (event.type === "progress") progress.push(event.bytes);
  })();
  const waiting = new Set([reading]);
  const done = (): void => waiting.clear();
  reading.then(done, done);
  while (waiting.size > 0) await clock.advance(1000);
  await reading;
  return { report: await replication.result, progress };
}

test("bytes that go past the process are counted, told as progress, and keep the stream alive", async () => {
  const { report: plain } = await run(10, { bytesPerSecond: 1_000_000 });

  const { report, progress } = await run(10);

  expect(report.isInSync).toBe(true);
  expect(report.bytes).toBe(plain.bytes + 10_000);
  expect(progress.length).toBeGreaterThan(5);
  expect(progress).toEqual(progress.toSorted((one, other) => one - other));
});

test("a stream of which nothing moves is given up, wherever its bytes go", async () => {
  const { report } = await run(0);

  expect(report.outcomes[0]).toMatchObject({
    state: "failed",
    reason: expect.stringContaining("made no progress for 5 s"),
  });
});
