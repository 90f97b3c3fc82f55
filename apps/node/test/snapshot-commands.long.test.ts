import { readFile } from "node:fs/promises";
import { hostingOf } from "@holdfast/remote";
import { tableLines } from "@holdfast/text";
import { CommandAccess, MemberCaller } from "@holdfast/volume-node";
import { serveCommands } from "@holdfast/volume-node/test/local-stage";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { digestOf, errorOf, type Result, useWorkplace } from "@holdfast/workplace";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { pinnedSource } from "../src/cli/options/find-moments.ts";
import { PatientCaller } from "../src/cli/reach/patient-caller.ts";
import type { Dataset, Volume } from "../src/index.ts";
import { runHere } from "./run-here.ts";

const place = useWorkplace();
let url = "no-such-volume.hf";

function run(line: string): Promise<Result> {
  return runHere(line.split(" ").map((word) => (word === "URL" ? url : word)));
}

async function text(line: string): Promise<string> {
  const result = await run(line);
  expect({ line, code: result.code, stderr: result.stderr }).toEqual({ line, code: 0, stderr: "" });
  return result.stdout;
}

async function json(line: string): Promise<unknown> {
  return JSON.parse(await text(`${line} --json`));
}

async function refusal(line: string): Promise<string> {
  const result = await run(`${line} --json`);
  return `${result.code} ${errorOf(result).code.replace("ERR_HOLDFAST_", "")}`;
}

async function makePast(dataset: Dataset): Promise<Dataset> {
  await dataset.batch(["ada", "bob", "cy"].map((key) => ({ key, value: "old" })));
  await dataset.snapshot("monday");
  await dataset.batch([{ key: "ada", value: "new" }, { key: "bob" }]);
  await dataset.snapshot("tuesday");
  return dataset;
}

test.each([
  ["snapshot create URL monday", "DATASET@SNAPSHOT"],
  ["snapshot create URL main@", "DATASET@SNAPSHOT"],
  ["snapshot create URL a@x b@y", "the same name"],
  ["snapshot destroy URL main --yes", "DATASET@SNAPSHOT"],
  ["snapshot destroy URL main@x", "add --yes"],
  ["bookmark destroy URL main@x", "DATASET#BOOKMARK"],
  ["rollback URL main@x", "add --yes"],
  ["dataset destroy URL a -r", "the datasets below it"],
  ["dataset set URL main", "no property"],
  ["dataset set URL main --property x", "NAME=VALUE"],
  ["dataset set URL main --property x=1 --unset x", "twice"],
  ["diff URL a@x b@y", 'the dataset "a"'],
  ["get URL key --dataset main@x --at y", "DATASET@SNAPSHOT"],
  ["get URL key --dataset a --at b@y", 'the dataset "a"'],
  ["scan URL --at #x", "has no items"],
  ["dataset destroy URL a@x --yes", "holdfast snapshot --help"],
  ["df URL a#x", "takes a dataset"],
  ["hold lst URL", "create, list, release"],
  ["bookmark delete URL main#x", "create, list, destroy"],
  ["promote URL ", "empty string"],
])("%s is refused before the volume is opened", async (line, message) => {
  expect(await run(line)).toMatchObject({ code: 2, stdout: "", stderr: expect.stringContaining(message) });
});

test("a table of 150,000 snapshots does not overflow the stack", () => {
  expect(tableLines(Array.from({ length: 150_000 }, () => ["a"]))).toHaveLength(150_000);
});

describe("beside a running member", () => {
  let volume: Volume;

  beforeAll(async () => {
    url = await place.volume("served.hf");
    vi.stubEnv("XDG_RUNTIME_DIR", place.directory);
    vi.stubEnv("TMPDIR", place.directory);
    volume = await openPatientVolume(url);
    await makePast(await volume.dataset());
    const servers = await serveCommands(url, hostingOf(volume));
    return () => servers.close();
  });
  afterAll(async () => {
    vi.unstubAllEnvs();
    await volume.close();
  });

  test("a subtree is snapshotted, held, released and destroyed as a whole", async () => {
    const both = [
      { dataset: "shop", name: "x" },
      { dataset: "shop/orders", name: "x" },
    ];
    await text("dataset create URL shop/orders -p");

    expect(await json("snapshot create URL shop@x -r")).toMatchObject({ snapshots: both });
    expect(await json("hold URL shop@x audit -r")).toMatchObject({ holds: both });
    expect(await text("snapshot list URL shop")).toMatch(/HOLDS\nshop@x +\S+Z +[0-9a-f]{32} +audit\n$/);
    await text("release URL shop@x audit");
    expect(await text("hold list URL")).toBe("SNAPSHOT       TAG\nshop/orders@x  audit\n");
    expect(await refusal("snapshot destroy URL shop@x -r --yes")).toBe("1 SNAPSHOT_HELD");
    await text("hold release URL shop@x audit -r");
    await text("snapshot destroy URL shop@x -r --yes");
    expect(await json("snapshot list URL shop -r")).toEqual({ snapshots: [] });
    await text("dataset rename URL shop old/shop -p");
    expect(await text("dataset list URL old")).toBe("old\nold/shop\nold/shop/orders\n");
    await text("dataset destroy URL old -r --yes");
    expect(await refusal("dataset list URL old")).toBe("3 DATASET_UNKNOWN");
  });

  test("properties that are not named stay as they are", async () => {
    await text("dataset create URL notes --read-only --property owner=a=b --property tier=1");

    expect(await json("dataset set URL notes --unset tier")).toMatchObject({ isReadOnly: true, nextId: "1" });
    expect(await refusal("put URL k v --dataset notes")).toBe("1 DATASET_READ_ONLY");
    await text("dataset set URL notes --no-read-only");
    expect(await text("dataset info URL notes")).toMatch(/writable +1 +owner="a=b"\n$/);
  });

  test("get, scan and export read a snapshot", async () => {
    await text(`export URL ${place.path("out")} --at monday`);

    expect(await text("get URL ada --dataset main@monday")).toBe("old");
    expect(await text("get URL ada --at main@monday")).toBe("old");
    expect(await text("scan URL --at monday --reverse --limit 2")).toBe("cy\told\nbob\told\n");
    expect(await readFile(place.path("out"), "utf8")).toContain('{"key":"bob","value":"old"}');
  });

  test("a scan does not continue in another snapshot of the same name", async () => {
    const [dataset, access] = [
      await makePast(await volume.createDataset("again")),
      new CommandAccess(new MemberCaller(volume)),
    ];
    const source = await pinnedSource(access, "again@monday");

    await dataset.destroySnapshot("monday");
    await dataset.snapshot("monday");

    await expect(access.pages(source, {}).next()).rejects.toMatchObject({ name: "SnapshotError" });
  });

  test("diff starts at a bookmark whose snapshot is gone, and resumes behind a key", async () => {
    await makePast(await volume.createDataset("marked"));
    await text("bookmark URL marked@monday sent");
    await text("snapshot destroy URL marked@monday --yes");

    expect(await text("diff URL marked#sent marked@tuesday")).toBe("+\tada\tnew\n-\tbob\n");
    expect(await json("diff URL marked#sent @tuesday --after ada")).toEqual({ key: "bob", isDeleted: true });
    expect(await text("diff URL marked#sent tuesday --limit 1 --keys-only --key-encoding hex")).toBe(
      "+\t616461\n",
    );
    await text("bookmark destroy URL marked#sent");
    expect(await text("bookmark list URL marked")).toBe("no bookmarks\n");
  });

  test("a diff of several messages has each key once", async () => {
    const dataset = await volume.createDataset("large");
    const keys = Array.from({ length: 40 }, (_, index) => `k${100 + index}`);
    await dataset.snapshot("a");
    await Promise.all(keys.map((key) => dataset.put(key, new Uint8Array(60_000))));
    await dataset.snapshot("b");

    expect(await text("diff URL large@a b --keys-only")).toBe(keys.map((key) => `+\t${key}\n`).join(""));
  });

  test("a clone and a rollback have the snapshot's items, and a demoted dataset is promoted", async () => {
    await makePast(await volume.createDataset("back"));

    expect(await json("clone URL back@tuesday copy")).toMatchObject({ clone: "copy", items: 2 });
    await text("rollback URL back@monday --yes --demote");

    expect(await text("scan URL --dataset copy")).toBe("ada\tnew\ncy\told\n");
    expect(await text("scan URL --dataset back")).toBe("ada\told\nbob\told\ncy\told\n");
    expect(await json("promote URL")).toEqual({ datasets: ["back"] });
    await text("put URL k v --dataset back");
  });

  test("a rollback that is interrupted leaves the dataset as it was, and writable", async () => {
    const dataset = await makePast(await volume.createDataset("kept"));
    const [ending, other] = [new AbortController(), await openPatientVolume(url)];
    const access = new PatientCaller(new MemberCaller(other), 15_000, ending.signal);
    const onProgress = (): void => ending.abort(new Error("SIGINT"));

    const rollback = access.whileServed(async (signal) =>
      (await other.dataset("kept")).rollback("monday", { signal, onProgress }),
    );
    await expect(rollback).rejects.toThrow("SIGINT");
    await access.close();

    await text("put URL cy new --dataset kept");
    expect(await dataset.get("bob")).toBeUndefined();
  });

  test("df and status show the snapshots of a dataset", async () => {
    expect(await json("df URL main")).toMatchObject({
      via: "local member",
      datasets: [{ name: "main", snapshots: [{ name: "monday" }, { name: "tuesday" }] }],
    });
    expect(await json("df URL main --exact")).toMatchObject({
      via: "own membership",
      datasets: [{ isEstimate: false }],
    });
    expect(await text("status URL --space")).toContain("\nmain@monday ");
  });

  test.each([
    ["snapshot create URL main@monday", "1 SNAPSHOT_EXISTS"],
    ["snapshot create URL main@a*b", "2 USAGE"],
    ["snapshot create URL none@x", "3 DATASET_UNKNOWN"],
    ["snapshot list URL main@none", "3 SNAPSHOT_UNKNOWN"],
    ["get URL ada --at none", "3 SNAPSHOT_UNKNOWN"],
    ["put URL k v --dataset main@monday", "2 USAGE"],
    ["release URL main@monday none", "3 NOT_FOUND"],
    ["diff URL main#none monday", "3 BOOKMARK_UNKNOWN"],
    ["diff URL main@tuesday monday", "2 SNAPSHOT_ORDER"],
    ["df URL mai", "3 DATASET_UNKNOWN"],
  ])("%s ends with %s", async (line, outcome) => {
    expect(await refusal(line)).toBe(outcome);
  });
});

test("without a member a snapshot is taken, and the past is read without a write", async () => {
  url = await place.volume("resting.hf", 16n << 20n);
  await text("snapshot create URL main@a");
  await text("put URL ada 1815");
  await text("snapshot create URL main@b");
  const before = await digestOf(url);

  expect(await text("diff URL main@a main@b")).toBe("+\tada\t1815\n");
  expect(await text("scan URL --at a")).toBe("");
  expect(await text("get URL ada --at b")).toBe("1815");
  expect(await text("df URL")).toMatch(/\nmain@b +- +0 B +\d+ KiB/);
  expect(await text("df URL --exact")).toMatch(/\nvolume +16 MiB +100.0 %\n$/);
  expect(await digestOf(url)).toBe(before);
});
