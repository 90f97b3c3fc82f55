/* Commands that read a range show one moment, however they reach the volume and however slow their reader is. */
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { readdir } from "node:fs/promises";
import { type Hosting, hostingOf } from "@holdfast/remote";
import type { AdminServers } from "@holdfast/volume-node";
import { serveCommands, withMember } from "@holdfast/volume-node/test/local-stage";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { collectGarbage, generation, KEYS_COUNT, tally } from "@holdfast/volume-node/test/scan-stage";
import { errorOf, useWorkplace } from "@holdfast/workplace";
import { expect, onTestFinished, test, vi } from "vitest";
import {
  connect,
  connectToMember,
  Dataset,
  type Entry,
  makeClientKey,
  ScanExpiredError,
  type Volume,
} from "../src/index.ts";
import { runHere } from "./run-here.ts";

const place = useWorkplace();

/** A served volume that shows its scans, and does something after the first page of each. */
class Observed {
  begunCount = 0;
  openCount = 0;
  afterFirstPage: () => unknown = () => {};

  hostingOf(volume: Volume): Hosting {
    const dataset = async (name?: string): Promise<Dataset> => {
      const items = await volume.dataset(name);
      return withMember(items, "pages", (scan) => this.#observe(items.pages(scan)));
    };
    return hostingOf(withMember(volume, "dataset", dataset));
  }

  async *#observe(pages: AsyncIterable<readonly Entry[]>): AsyncGenerator<readonly Entry[], void, void> {
    this.begunCount += 1;
    this.openCount += 1;
    try {
      let isFirst = true;
      for await (const page of pages) {
        yield page;
        if (isFirst) await this.afterFirstPage();
        isFirst = false;
      }
    } finally {
      this.openCount -= 1;
    }
  }
}

async function filled(name: string): Promise<{ url: string; volume: Volume }> {
  vi.stubEnv("XDG_RUNTIME_DIR", place.directory);
  onTestFinished(() => void vi.unstubAllEnvs());
  const url = await place.volume(name);
  const volume = await openPatientVolume(url);
  onTestFinished(() => volume.close());
  await (await volume.dataset()).batch(generation("old"));
  return { url, volume };
}

async function served(url: string, volume: Volume): Promise<{ access: Observed; admin: AdminServers }> {
  const access = new Observed();
  const admin = await serveCommands(url, access.hostingOf(volume));
  onTestFinished(() => admin.close());
  return { access, admin };
}

/** Reads the output of a command, with a pause after its first bytes. */
async function readSlowly(
  { stdout, stderr }: ChildProcess,
  pause: () => Promise<unknown>,
): Promise<{ old: number; new: number; stderr: string }> {
  if (stdout === null || stderr === null) throw new TypeError("the command has no pipes");
  await once(stdout, "readable");
  await pause();
  const [text = "", said = ""] = await Promise.all(
    [stdout, stderr].map(async (pipe) => (await pipe.toArray()).join("")),
  );
  return { old: text.split("old ").length - 1, new: text.split("new ").length - 1, stderr: said };
}

const WHOLE = { old: KEYS_COUNT, new: 0, stderr: "" };

test.each(["export URL -", "scan URL --reverse"])(
  "%s through a local member tears no batch",
  async (line) => {
    const { url, volume } = await filled(`${line.slice(0, 4)}.hf`);
    const { access } = await served(url, volume);
    const command = place.spawn(line.split(" ").map((word) => (word === "URL" ? url : word)));

    const seen = await readSlowly(command, async () => (await volume.dataset()).batch(generation("new")));

    expect(seen).toEqual(WHOLE);
    expect([access.begunCount, access.openCount]).toEqual([1, 0]);
  },
);

test("export with --connect tears no batch", async () => {
  const { volume } = await filled("remote.hf");
  const key = makeClientKey("reader");
  const service = await volume.serveClients({
    listen: "tls://127.0.0.1:0",
    clients: [{ key, read: ["main"] }],
  });
  onTestFinished(() => service.close());
  const command = place.spawn(["--connect", service.address, "export", "-"], { env: { HOLDFAST_KEY: key } });

  expect(await readSlowly(command, async () => (await volume.dataset()).batch(generation("new")))).toEqual(
    WHOLE,
  );
});

test("count through a local member has an item once that moves behind it meanwhile", async () => {
  const { url, volume } = await filled("count.hf");
  const items = await volume.dataset();
  for (let part = 0; part < 3; part += 1)
    await items.batch(Array.from({ length: 5000 }, (_, index) => ({ key: `m/${part}/${index}`, value: "" })));
  await items.put("~waiting", "job");
  const { access } = await served(url, volume);
  access.afterFirstPage = () => items.batch([{ key: "~waiting" }, { key: "!done", value: "job" }]);

  expect(await runHere(["count", url, "--quiet"])).toMatchObject({
    code: 0,
    stdout: `${KEYS_COUNT + 15_001}\n`,
  });
  expect(await items.get("~waiting")).toBeUndefined();
});

test("del of a range and a client's deleteRange go on when their scans expire", async () => {
  const { url, volume } = await filled("deleting.hf");
  await served(url, volume);
  const key = makeClientKey("writer");
  const service = await volume.serveClients({
    listen: "tls://127.0.0.1:0",
    clients: [{ key, write: ["main"] }],
  });
  onTestFinished(() => service.close());
  await using client = await connect(service.address, { key });
  const pages = Reflect.get(Dataset.prototype, "pages");
  const reading = vi.spyOn(Dataset.prototype, "pages").mockImplementation(async function* (
    this: Dataset,
    options,
  ) {
    for await (const page of pages.call(this, options)) {
      yield page;
      throw new ScanExpiredError();
    }
  });
  onTestFinished(() => reading.mockRestore());

  const byClient = await (await client.dataset()).deleteRange({ to: "m" });
  const byCommand = await runHere(["del", url, "--from", "m", "--json", "--quiet"]);

  expect([byClient, JSON.parse(byCommand.stdout).deleted]).toEqual([1390, KEYS_COUNT - 1390]);
});

test("an export whose member ends half way fails, and leaves no file", async () => {
  const { url, volume } = await filled("ending.hf");
  const { access, admin } = await served(url, volume);
  access.afterFirstPage = () => admin.close();

  const result = await runHere(["export", url, place.path("half.jsonl"), "--json"]);

  expect([result.code, errorOf(result).code]).toEqual([4, "ERR_HOLDFAST_MEMBER_GONE"]);
  expect((await readdir(place.directory)).filter((name) => /half|\.part$/.test(name))).toEqual([]);
});

test("a local member frees a scan that is whole, left, cancelled or forgotten, or whose command has ended", async () => {
  const { url, volume } = await filled("freed.hf");
  const { access, admin } = await served(url, volume);
  const client = await connectToMember(url, admin.address);
  const ending = new AbortController();
  const isFreed = (): Promise<void> => vi.waitFor(() => expect(access.openCount).toBe(0));
  const scans = [{}, { signal: ending.signal }, {}].map((options) => client.pages("main", options));

  await client.pages("main", { prefix: "a" }).next();
  expect(access.openCount).toBe(0);
  expect(await tally(client.pages("main", {}))).toEqual({ old: KEYS_COUNT });
  expect(access.openCount).toBe(0);
  for (const end of [async () => await scans[0]?.return(), async () => ending.abort()]) {
    await scans[access.begunCount - 2]?.next();
    expect(access.openCount).toBe(1);
    await end();
    await isFreed();
  }
  await client.pages("main", {}).next();
  await client.datasets();
  collectGarbage();
  await isFreed();
  await scans[2]?.next();
  await client.close();
  await isFreed();
});
