import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { generatedContent } from "@holdfast/test-origin";
import { openVolume } from "holdfast";
import { Cast } from "../src/filling/cast.ts";
import { FetchJudge } from "../src/filling/fetch-judge.ts";
import { isForData, killFetchers } from "../src/filling/kill-fetchers.ts";
import { OBJECT, STORE } from "../src/filling/orders.ts";
import { until } from "../src/until.ts";

const MIB = 1 << 20;

async function scratch(): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), "holdfast-fetchers-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  return directory;
}

test("readers get every byte while fetchers and servers are killed", async () => {
  const lives = { lifeMsMin: 10, lifeMsMax: 600, serverLifeMs: 500, bytesPerSecond: 2 * MIB };

  const verdict = await killFetchers({
    ...lives,
    directory: await scratch(),
    sizeBytes: 16 * MIB,
    readers: 2,
    spares: 4,
  });

  expect(verdict.faults).toEqual([]);
  expect(verdict.fetcherKills).toBeGreaterThan(0);
  expect(verdict.serverKills).toBeGreaterThan(0);
});

test("another process takes over from a stopped fetcher, whose late bytes change nothing", async () => {
  const cast = await Cast.prepare(await scratch(), 8 * MIB);
  onTestFinished(() => cast.close());
  const { origin } = cast;
  await cast.start("server");
  const [reader, stopped, other] = await Promise.all([
    cast.start("reader"),
    cast.start("fetcher"),
    cast.start("fetcher"),
  ]);
  origin.behave = (request) => {
    if (!isForData(request)) return {};
    stopped.signal("SIGSTOP");
    origin.behave = () => ({});
    // A reader would notice if these bytes were recorded later.
    return { corrupts: true };
  };
  await stopped.ask("fill");
  const reading = reader.ask("read");
  await until("the first fetch", () => origin.requests.some(isForData));

  await other.ask("fill");
  await reading;
  await other.ask("close");
  stopped.signal("SIGCONT");
  // Only the woken process can fetch this, so it has dealt with its old answers by then.
  origin.put("later", "text");
  const volume = await openVolume(cast.scene.url, { listen: false });
  onTestFinished(() => volume.close());
  const store = await volume.objects(STORE, { fetch: false });
  await store.read("later");
  await stopped.ask("close");

  expect(Buffer.compare(await store.read(OBJECT), generatedContent(8 * MIB).subarray(0, 8 * MIB))).toBe(0);
  expect((await store.usage()).usedBytes).toBeLessThan(8.5 * MIB);
});

test.each([
  [[1, 1, 2], undefined],
  [[2, 2], "twice by one process"],
  [[3], "after they had been read"],
  [[4], "by a spare"],
  [Array.from({ length: 5 }, () => undefined), "more often than the kills explain"],
])("the judge tells whether kills explain fetches by %j", (pids, fault) => {
  const span = { start: 0, end: MIB };
  const judge = new FetchJudge(MIB);
  judge.turnBegan(1);
  judge.serverKilled();
  judge.turnBegan(2);
  judge.wasRead(span);
  judge.turnBegan(3);

  const faults = judge.faultsIn(pids.map((pid) => ({ start: 0, end: MIB, pid })));

  expect(faults).toEqual(fault === undefined ? [] : [`bytes of 0 to ${MIB} were fetched ${fault}`]);
});
