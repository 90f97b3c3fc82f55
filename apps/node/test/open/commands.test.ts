/* Commands on a database that `open` has made. */
import { mkdir, readdir, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { openHere, openPatiently } from "@holdfast/database/test/stage";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { errorOf, newFolder, useWorkplace } from "@holdfast/workplace";
import { expect, onTestFinished, test } from "vitest";
import type { OpenOptions } from "../../src/index.ts";

const MIB = 2 ** 20;
const LONG = "x".repeat(3 * MIB);

const place = useWorkplace();

async function closedDatabase(options?: OpenOptions): Promise<{ folder: string; path: string }> {
  const folder = await newFolder();
  await (await openPatiently(folder, options)).close();
  return { folder, path: join(folder, "volume.hf") };
}

test.each([
  ["get", "./typo", "key"],
  ["put", "typo/", "key", "value"],
  ["status", "my.data"],
  ["check", "./typo"],
])("%s says that there is no database at %s", async (...words) => {
  const result = await place.run([...words, "--json"]);

  expect(result.code).toBe(1);
  expect(errorOf(result)).toMatchObject({
    code: "ERR_HOLDFAST_DEVICE_OPEN",
    message: expect.stringContaining(`there is no database at ${words[1]}: check the path`),
  });
});

test.for(["missing", "empty"])(
  "import into a folder that is %s names the command that creates a database",
  async (state) => {
    const [folder, file] = [await newFolder(), place.path("people.csv")];
    if (state === "empty") await mkdir(folder);
    await writeFile(file, "id,born\nada,1815\n");
    const importing = ["import", folder, file, "--key", "id", "--json"];

    const refusal = errorOf(await place.run(importing));
    const made = await place.succeed(["init", folder, "--json"]);
    await place.succeed(importing);
    const again = await place.succeed(["init", folder, "--json"]);

    expect(refusal.message).toContain(`run holdfast init ${folder}`);
    expect([JSON.parse(made), JSON.parse(again)]).toEqual([true, false].map((isNew) => ({ folder, isNew })));
    expect(await (await openHere(folder)).get("ada")).toEqual({ id: "ada", born: "1815" });
  },
);

test("init refuses what is no folder", async () => {
  await writeFile(place.path("file"), "text");

  for (const word of [place.path("file"), ":memory:", "nbd://127.0.0.1/disk", ""])
    expect(await place.run(["init", word])).toMatchObject({ code: 2, stdout: "" });
});

test(
  "the path of a folder's volume takes and gives long values, as the folder does",
  { tags: "long" },
  async () => {
    const [source, target] = [await closedDatabase(), await closedDatabase()];

    await place.succeed(["put", source.path, "film", "-"], { input: LONG });
    await place.succeed(["export", source.path, place.path("long.jsonl")]);
    await place.succeed(["import", target.path, place.path("long.jsonl"), "--raw"]);

    expect((await place.succeed(["get", target.path, "film"])) === LONG).toBe(true);
    expect((await (await openHere(target.folder, { encoding: "text" })).get("film")) === LONG).toBe(true);
    expect((await place.succeed(["scan", target.path])) === `film\t${LONG}\n`).toBe(true);
  },
);

test("commands do not grow a database beyond the maxSizeBytes that a program gave last", async () => {
  const { folder, path } = await closedDatabase({ maxSizeBytes: 16 * MIB });
  await (await openPatiently(folder)).close();
  await writeFile(place.path("film.jsonl"), JSON.stringify({ key: "film", value: LONG }));

  const refused = [
    await place.run(["put", folder, "film", "-"], { input: LONG }),
    await place.run(["import", path, place.path("film.jsonl"), "--raw"]),
  ];

  for (const { stderr } of refused) expect(stderr).toMatch(/maxSizeBytes is 16 MiB.*volume\.hf\.max-size/);
  expect((await stat(path)).size).toBe(16 * MIB);
  await (await openPatiently(folder, { maxSizeBytes: 64 * MIB })).close();
  await place.succeed(["put", folder, "film", "-"], { input: LONG });
  await (await openPatiently(folder, { maxSizeBytes: Infinity })).close();
  expect(await readdir(folder)).not.toContain("volume.hf.max-size");
});

test("a record of maxSizeBytes that holds no number stops a command's write, and no program", async () => {
  const { folder, path } = await closedDatabase();
  await writeFile(`${path}.max-size`, "plenty");

  const refused = await place.run(["put", folder, "ada", "1815", "--json"]);
  await (await openPatiently(folder, { maxSizeBytes: 16 * MIB })).close();

  expect(errorOf(refused).code).toBe("ERR_HOLDFAST_FILE");
  await place.succeed(["put", folder, "ada", "1815"]);
});

test(
  "a put goes through a running member if maxSizeBytes leaves no room for another one",
  { tags: "long" },
  async () => {
    const { folder, path } = await closedDatabase({ maxSizeBytes: 16 * MIB });
    await place.member(path);
    await place.succeed(["incr", folder, "visits"]);
    const fill = async (): Promise<never> => {
      for (;;) {
        const volume = await openPatientVolume(path);
        onTestFinished(() => volume.close());
      }
    };
    await expect(fill()).rejects.toMatchObject({ code: "ERR_HOLDFAST_NO_SPACE" });

    await place.succeed(["put", folder, "ada", "1815"]);

    expect(await place.succeed(["get", folder, "ada"])).toBe("1815");
  },
);
