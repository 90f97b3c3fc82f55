/* `holdfast check` and `holdfast grow` on real files. Kinds of damage and crashes are tested in @holdfast/member. */
import { open, readFile, stat, truncate } from "node:fs/promises";
import { MIB } from "@holdfast/environment/internal";
import { FileShelf } from "@holdfast/volume-node";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { useWorkplace } from "@holdfast/workplace";
import { expect, test } from "vitest";

const place = useWorkplace();
const SMALL = BigInt(16 * MIB);

test("check names a damaged object and key range, shows no control character, and exits with 6", async () => {
  const url = await place.volume("damaged.hf", SMALL);
  {
    await using volume = await openPatientVolume(url);
    await (
      await volume.dataset()
    ).batch([
      { key: "a\u009B2J", value: "<rot>" },
      { key: Uint8Array.of(255), value: "" },
    ]);
    await (await volume.objects("files")).put("a.tar", "<rot>".padEnd(5000));
  }
  expect(await place.succeed(["check", url])).toContain("is sound");
  const [bytes, file] = [await readFile(url), await open(url, "r+")];
  for (let at = bytes.indexOf("<rot>"); at >= 0; at = bytes.indexOf("<rot>", at + 1))
    await file.write("!", at);
  await file.close();

  const [text, json] = [await place.run(["check", url]), await place.run(["check", url, "--json"])];

  expect([text.code, json.code]).toEqual([6, 6]);
  expect(text.stdout).toContain('"a.tar" in store files, bytes 0 to 4999');
  expect(text.stdout).toMatch(/main: keys from "a[ -~]+2J" to hex ff/u);
  expect(JSON.parse(json.stdout).findings[0].items).toMatchObject([
    { dataset: "main", to: "/w==", encoding: "base64" },
  ]);
});

test("grow gives space to a running program whose write was refused", async () => {
  const url = await place.volume("online.hf", SMALL);
  await using volume = await openPatientVolume(url);
  const files = await volume.objects("files");
  await expect(files.put("large", new Uint8Array(17 * MIB))).rejects.toThrow('"holdfast grow"');

  expect(await place.succeed(["grow", url, "--size", "40M"])).toContain("from 16 MiB to 40 MiB");

  await files.put("large", new Uint8Array(17 * MIB));
  expect((await volume.check()).findings).toEqual([]);
  expect(JSON.parse(await place.succeed(["df", url, "--json"])).sizeBytes).toBe(40 * MIB);
});

test("grow refuses a smaller, barely larger or impossible size, and takes what a file has by default", async () => {
  const url = await place.volume("offline.hf", SMALL);

  for (const [size, code, text] of [
    ["8M", 2, "cannot make a volume smaller"],
    ["17M", 2, "at least 16 MiB"],
    ["4000T", 1, "make room"],
  ] as const)
    expect(await place.run(["grow", url, "--size", size])).toMatchObject({
      code,
      stderr: expect.stringContaining(text),
    });

  expect((await stat(url)).size).toBe(16 * MIB);
  await truncate(url, 64 * MIB);
  expect(JSON.parse(await place.succeed(["grow", url, "--json"]))).toEqual({
    url,
    formerSizeBytes: 16 * MIB,
    sizeBytes: 64 * MIB,
  });
});

test("a cancelled growth changes no size, and two at once complete it", async () => {
  const url = await place.volume("twice.hf", SMALL);
  await using volume = await openPatientVolume(url);
  const ending = new AbortController();
  const sizeBytes = 32 * MIB;
  await expect(
    volume.grow({ sizeBytes, signal: ending.signal, onProgress: () => ending.abort() }),
  ).rejects.toThrow("cancelled");

  const reports = await Promise.all([volume.grow({ sizeBytes }), volume.grow({ sizeBytes })]);

  expect(new Set(reports.map(({ formerSizeBytes }) => formerSizeBytes))).toEqual(
    new Set([16 * MIB, sizeBytes]),
  );
  expect((await stat(url)).size).toBe(sizeBytes);
});

test("nodes beyond those that a check keeps in memory come back from its file", () => {
  const shelf = new FileShelf();
  const texts = Array.from({ length: 4200 }, (_, index) => "x".repeat(index % 7) + index);

  const numbers = texts.map((text) => shelf.put(Buffer.from(text)));

  expect(numbers.map((number) => Buffer.from(shelf.get(number)).toString())).toEqual(texts);
  shelf.close();
});
