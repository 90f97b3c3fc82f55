/* Rolling restarts. This build is the old release, and a changed copy of it the new one. */
import { copyFile, mkdir } from "node:fs/promises";
import { join } from "node:path";
import { openHere } from "@holdfast/database/test/stage";
import { type Launch, newFolder, Program, unpackFixture, useDefaultTimes } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { open, openVolume } from "../../src/index.ts";

// A process that cannot talk to the former members waits until their times have expired.
useDefaultTimes();

const HOOK = new URL("next-release.mjs", import.meta.url).href;

function launchOf(change: "format" | "messages"): Launch {
  return {
    // The hook changes single modules.
    module: new URL("../../dist/index.js", import.meta.url).href,
    command: [
      process.execPath,
      "--no-warnings",
      "--import",
      `${HOOK}?${change}`,
      "--input-type=module",
      "-e",
    ],
  };
}

/** A process of the next release. It prints its waits, and then the result of `text`. */
function next(folder: string, text: string, change: "format" | "messages" = "format"): Program {
  const source = `process.on("warning", ({ code, message }) => code === "release.awaited" && console.log(message));
    console.log(await ${text});`;
  return new Program(folder, source, launchOf(change));
}

const COUNT = 'open(folder).then((db) => db.increment("count"))';

test.each(["format", "messages"] as const)(
  "a release with other %s waits for all old processes, names them, and then goes on by itself",
  { tags: "long" },
  async (change) => {
    const folder = await newFolder();
    const server = await openHere(folder, { volume: { name: "old server" } });
    const old = new Program(folder, `console.log(await ${COUNT}); process.stdin.resume();`);
    expect(await old.line()).toBe("1");

    const young = next(folder, COUNT, change);
    const warning = await young.line();
    expect(warning).toContain(`"old server" (process ${process.pid} on `);
    expect(warning).toContain(`process ${old.child.pid} on `);
    expect(warning?.match(/"old server"/g)).toHaveLength(1);

    // The new process leaves this election to the old ones, and one of them starts again.
    await server.close();
    const restarted = await openHere(folder, { volume: { name: "restarted" } });
    expect(await young.line()).toContain('"restarted"');
    old.child.kill("SIGKILL");
    expect(await restarted.increment("count")).toBe(2);
    await restarted.close();

    expect([await young.line(), await young.exit()]).toEqual(["3", 0]);
    const late = await open(folder).then(
      (db) => db.get("count").finally(() => db.close()),
      ({ code }: { code: string }) => code,
    );
    expect(late).toBe(change === "format" ? "ERR_HOLDFAST_FORMAT_VERSION" : 3);
  },
);

test.each(["format", "messages"] as const)(
  "a reader of a release with other %s that has waited for an old process lets it start again",
  { tags: "long" },
  async (change) => {
    const folder = await newFolder();
    const service = await openHere(folder, { volume: { name: "service" } });
    await service.put("count", 1);
    const read = "open(folder, { readOnly: true }).then((db) => (process.stdin.resume(), db.get('count')))";
    const report = next(folder, read, change);
    expect(await report.line()).toContain('"service"');

    await service.close();
    expect(await report.line()).toBe("1");

    expect(await (await openHere(folder)).increment("count")).toBe(2);
  },
);

test(
  "a wait with a time limit names the old process, and a copy of the volume does not wait",
  { tags: "long" },
  async () => {
    const [folder, copy] = [await newFolder(), await newFolder()];
    await (await openHere(folder, { volume: { name: "old" } })).put("count", 1);
    await mkdir(copy);
    await copyFile(join(folder, "volume.hf"), join(copy, "volume.hf"));

    const limited = next(
      folder,
      "open(folder, { volume: { openTimeoutMs: 1 } }).catch((error) => `${error.code} ${error.message}`)",
    );
    const copied = new Program(copy, `console.log(await ${COUNT});`, launchOf("format"));

    expect(await limited.line()).toMatch(/^ERR_HOLDFAST_OPEN_TIMEOUT .*"old"/);
    expect(await copied.line()).toBe("2");
  },
);

test.each([1, 2])("the killed members of a volume of format %i are not waited for", async (version) => {
  const folder = await newFolder();
  const fixture = new URL(`../../../../packages/member/test/fixtures/format-${version}.br`, import.meta.url);
  await mkdir(folder);
  await unpackFixture(fixture, join(folder, "volume.hf"));

  const db = await openHere(folder);

  expect(await (await db.dataset("others", { encoding: "text" })).get("other")).toBe("dataset");
  await using volume = await openVolume(join(folder, "volume.hf"));
  expect((await volume.status()).formatVersion).toBeGreaterThan(version);
});
