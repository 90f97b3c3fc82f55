/*
 * Files that a release wrote open whole, and work goes on with them. `fixtures/make-fixtures.mjs` says what they are.
 */
import { createReadStream } from "node:fs";
import { mkdir, readFile, rename, rm } from "node:fs/promises";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { brotliDecompressSync } from "node:zlib";
import { SILENT_LOGGER } from "@holdfast/environment";
import { digestOf, unpackFixture, useDefaultTimes, useWorkplace } from "@holdfast/workplace";
import { describe, expect, test } from "vitest";
import {
  checkVolume,
  type Entry,
  openVolume,
  parseObjectReference,
  restoreVolume,
  verifyBackup,
  type Volume,
} from "../../../src/index.ts";
import { changesOf, FAR_END_MS, itemsAfter, OBJECTS, ROUNDS, WATCHED } from "../../fixtures/contents.mjs";

// An opening waits until the times of the members in a fixture have expired.
useDefaultTimes();

/** What the release told its user. */
interface Facts {
  readonly guids: Readonly<Record<string, string>>;
  readonly versions: Readonly<Record<string, string>>;
  /** The first of 100 ids. */
  readonly firstId: string;
  readonly position: string;
  readonly token: string;
  readonly writtenMs: number;
}

const DATASETS = ["links", "main", "settings", "web", "web/sessions"];
const LIVING = "living".padEnd(100, "!");
const WALL_CLOCK = fileURLToPath(new URL("../../fixtures/wall-clock.cjs", import.meta.url));

/** The state of the job has the random id of its target. */
async function bookmarkPrefixOf(release: string): Promise<string> {
  const packed = await readFile(new URL(`../../fixtures/${release}/nightly.json.br`, import.meta.url));
  return `holdfast:nightly.to-${JSON.parse(brotliDecompressSync(packed).toString()).targets[0].id}:`;
}

const RELEASES = [
  { release: "0.2.0-dev", upgradedFrom: "2", bookmarkPrefix: "holdfast:nightly:" },
  { release: "0.3.0-dev", upgradedFrom: "3", bookmarkPrefix: "holdfast:nightly.to-6c2d9543:" },
  { release: "0.3.0-dev+6fe6724d", upgradedFrom: "4", bookmarkPrefix: "holdfast:nightly.to-cd249a4b:" },
  { release: "0.3.0-dev+311e78c2", upgradedFrom: "5", bookmarkPrefix: "holdfast:nightly.to-f2a1fd66:" },
  { release: "0.3.0", upgradedFrom: "6", bookmarkPrefix: "holdfast:nightly.to-f4bb851c:" },
  { release: "0.4.0", upgradedFrom: undefined, bookmarkPrefix: "holdfast:nightly.to-a5dab8ba:" },
  { release: "0.5.0", upgradedFrom: undefined, bookmarkPrefix: "holdfast:nightly.to-9426fd8a:" },
  { release: "0.6.0", upgradedFrom: undefined, bookmarkPrefix: "holdfast:nightly.to-6e03739c:" },
  { release: "0.7.0", upgradedFrom: undefined, bookmarkPrefix: await bookmarkPrefixOf("0.7.0") },
];

/** The tests mostly wait, so the releases run side by side. The tests of one release share files, and run in turn. */
const IN_TURN = { concurrent: false };

describe.concurrent.each(RELEASES)(
  "what release $release wrote",
  async ({ release, upgradedFrom, bookmarkPrefix }) => {
    const workplace = useWorkplace();
    const folder = new URL(`../../fixtures/${release}/`, import.meta.url);
    const facts: Facts = JSON.parse(await readFile(new URL("facts.json", folder), "utf8"));

    async function unpack(name: string, as: string): Promise<string> {
      const path = workplace.path(as);
      await mkdir(dirname(path), { recursive: true });
      await unpackFixture(new URL(`${name}.br`, folder), path);
      return path;
    }

    /** All that a volume, its backup and its replica have in common. */
    async function expectContents(volume: Volume, moment: "closed" | "killed"): Promise<void> {
      expect(await volume.datasets()).toEqual(DATASETS);
      const main = await volume.dataset();
      const items = itemsAfter(ROUNDS[moment]);
      expect(await pairsOf(main.scan())).toEqual(items);
      expect(await main.as("text").getMany(items.map(([key]) => key))).toEqual(
        items.map(([, value]) => value),
      );

      const settings = await pairsOf((await volume.dataset("settings")).scan());
      const [host, , long, port] = WATCHED.map(({ key, value }) => [key, value]);
      expect(settings).toEqual(moment === "closed" ? [host, long] : [long, port]);

      const sessions = await volume.dataset("web/sessions");
      expect(await pairsOf(sessions.scan())).toEqual([
        [LIVING, "2"],
        ["permanent", "1"],
        ["visits", "41"],
      ]);
      expect(await sessions.lifetime(LIVING)).toMatchObject({ expiresAtMs: FAR_END_MS, ephemeral: false });
      const { user, isReceiving } = await sessions.info();
      // A run records its progress in each replica.
      const mark = isReceiving ? user["holdfast:copy"] : undefined;
      expect(user).toEqual({ owner: "ada", "holdfast:copy": mark });

      const [files, links] = [
        await volume.objects("files", { create: false }),
        await volume.dataset("links"),
      ];
      for (const [name, parts] of Object.entries(OBJECTS)) {
        const version = facts.versions[name] ?? "";
        expect(parseObjectReference((await links.get(name)) ?? new Uint8Array())).toEqual({
          store: "files",
          name,
          version,
        });
        expect(Buffer.from(await files.read(name, { version })).toString()).toBe(parts.join(""));
      }
      expect(await files.stat("large")).toMatchObject({
        contentType: "text/plain",
        sha256: expect.any(String),
      });
    }

    async function expectSnapshots(volume: Volume): Promise<void> {
      const main = await volume.dataset();
      expect((await main.snapshots()).slice(0, 2)).toMatchObject(
        Object.entries(facts.guids).map(([name, guid]) => ({ name, guid })),
      );
      expect(await pairsOf(main.at("monday").scan())).toEqual(itemsAfter(ROUNDS.monday));
      expect(await pairsOf(main.at("tuesday").scan())).toEqual(itemsAfter(ROUNDS.tuesday));
    }

    /** Writes to each kind of data, and finds it after the next opening. */
    async function expectWorkToGoOn(path: string, moment: "closed" | "killed"): Promise<void> {
      await withVolume(path, async (volume) => {
        await (await volume.dataset()).batch(changesOf(ROUNDS[moment]));
        const sessions = await volume.dataset("web/sessions");
        expect(await sessions.increment("visits")).toBe(42);
        expect(await sessions.allocateIds(1)).toBeGreaterThanOrEqual(BigInt(facts.firstId) + 100n);
        const files = await volume.objects("files");
        await files.append("log", "third\n");
        await files.delete("large");
      });
      await withVolume(path, async (volume) => {
        expect(await pairsOf((await volume.dataset()).scan())).toEqual(itemsAfter(ROUNDS[moment] + 1));
        const log = await (await volume.objects("files")).read("log");
        expect(Buffer.from(log).toString()).toBe(`${OBJECTS["log"]?.join("")}third\n`);
      });
      expect(await checkVolume(path)).toMatchObject({ isSound: true, isComplete: true });
    }

    test("a volume whose members were killed is checked and read without a change", IN_TURN, async () => {
      const path = await unpack("data.hf", "read.hf");
      const digest = await digestOf(path);

      expect(await checkVolume(path)).toMatchObject({ isSound: true, isComplete: true });
      await using volume = await openVolume(path, { readOnly: true });

      await expectContents(volume, "killed");
      await expectSnapshots(volume);
      expect(await digestOf(path)).toBe(digest);
    });

    test("a volume whose members were killed has all their writes, and takes new ones", IN_TURN, async () => {
      const path = await unpack("data.hf", "joined.hf");

      await withVolume(path, async (volume) => {
        await using lock = await volume.lock("job-1");
        expect(lock.token).toBeGreaterThan(BigInt(facts.token));
        await expectContents(volume, "killed");
      });

      await expectWorkToGoOn(path, "killed");
      await withVolume(path, expectSnapshots);
    });

    test(
      "its holds hold, its bookmarks list changes, and its snapshots can be returned to",
      IN_TURN,
      async () => {
        const path = await unpack("data.hf", "history.hf");
        await using volume = await openVolume(path, { log: SILENT_LOGGER });
        const main = await volume.dataset();

        await expect(main.destroySnapshot("monday")).rejects.toMatchObject({
          code: "ERR_HOLDFAST_SNAPSHOT_HELD",
        });
        const copy = await main.clone("monday", "copy");
        await main.release("monday", "audit");
        await main.destroySnapshot("monday");
        for await (const page of main.changePages({ from: "#indexed", to: "tuesday" }))
          await copy.batch(page);
        await main.rollback("tuesday");

        expect(await pairsOf(copy.scan())).toEqual(itemsAfter(ROUNDS.tuesday));
        expect(await pairsOf(main.scan())).toEqual(itemsAfter(ROUNDS.tuesday));
      },
    );

    test(
      "a watch resumes at a saved position, with the writes of the killed members and new ones",
      IN_TURN,
      async () => {
        const path = await unpack("data.hf", "watched.hf");
        // A log is kept for minutes, so this member lives just after the release's last write.
        const env = {
          NODE_OPTIONS: `--require ${JSON.stringify(WALL_CLOCK)}`,
          CLOCK_BEHIND_MS: String(Date.now() - facts.writtenMs),
        };
        await workplace.member(path, [], { env });
        await workplace.succeed(["put", path, "mail/new", "today", "--dataset", "settings", "--wait", "600"]);
        const changes = [...WATCHED, { key: "mail/new", value: "today" }];

        const watch = ["watch", path, "--dataset", "settings", "--json"];
        const { code, stdout, stderr } = await workplace.run([
          ...watch,
          "--from",
          facts.position,
          "--limit",
          `${changes.length}`,
        ]);

        expect({ code, stderr }).toMatchObject({ code: 0 });
        expect(
          stdout
            .trim()
            .split("\n")
            .map((line): unknown => JSON.parse(line)),
        ).toMatchObject(
          changes.map((change) => (change.value === undefined ? { ...change, isDeleted: true } : change)),
        );
      },
    );

    test("a backup is verified and restored, and the new volume takes writes", IN_TURN, async () => {
      const backup = await unpack("monday.backup", "monday.backup");
      const path = workplace.path(`restored-${release}.hf`);

      expect(await verifyBackup(createReadStream(backup))).toMatchObject({
        label: "fixture",
        datasetsCount: 5,
        objectsCount: 4,
      });
      await restoreVolume(createReadStream(backup), path);

      await withVolume(path, (volume) => expectContents(volume, "closed"));
      await expectWorkToGoOn(path, "closed");
    });

    test("a replication job remembers its last run, and sends only what is new", IN_TURN, async () => {
      await unpack("data.hf", "data.hf");
      const replica = await unpack("replica.hf", "replica.hf");
      await unpack("nightly.json", "state/holdfast/replication/nightly.json");
      const settings = { env: { XDG_STATE_HOME: workplace.path("state") } };
      const status = ["replicate", "status", "nightly"];
      await withVolume(replica, (volume) => expectContents(volume, "closed"));

      expect(await workplace.succeed(status, settings)).toMatch(
        /data\.hf#web\/sessions .* ago +none +replicated/,
      );
      expect(await workplace.run([...status, "--max-age", "25h"], settings)).toMatchObject({ code: 1 });
      const {
        code,
        stdout: run,
        stderr,
      } = await workplace.run(
        ["replicate", "data.hf", "replica.hf", "--snapshot", "--job", "nightly"],
        settings,
      );

      expect({ code, stderr }).toMatchObject({ code: 0 });
      expect(/data\.hf was upgraded from format (\d+)/.exec(stderr)?.[1]).toBe(upgradedFrom);
      expect(run).toMatch(/#main +replicated 1 snapshot/);
      expect(run).toMatch(/#links +replicated 1 snapshot, \d+ B/);
      await workplace.succeed([...status, "--max-age", "25h"], settings);
      await withVolume(replica, async (volume) => {
        await expectContents(volume, "killed");
        await expectSnapshots(volume);
      });
      await workplace.succeed(["promote", replica]);
      await expectWorkToGoOn(replica, "killed");
    });

    test(
      "a replication job keeps its bookmarks, also if its disk is missing in the first night",
      IN_TURN,
      async () => {
        const source = await unpack("data.hf", "data.hf");
        const disk = await unpack("replica.hf", "disk.hf");
        await unpack("nightly.json", "state/holdfast/replication/nightly.json");
        const night = [
          "replicate",
          "data.hf",
          "replica.hf",
          "--snapshot",
          "--keep-source",
          "last:1",
          "--job",
          "nightly",
        ];
        const settings = { env: { XDG_STATE_HOME: workplace.path("state") } };
        await rm(workplace.path("replica.hf"), { force: true });

        const absent = await workplace.run(night, settings);
        await rename(disk, workplace.path("replica.hf"));
        const back = await workplace.run(night, settings);

        expect(absent.stderr).toContain("has started a new copy");
        expect(back).toMatchObject({ code: 0, stderr: expect.not.stringContaining("nightly") });
        await withVolume(source, async (volume) => {
          const main = await volume.dataset();
          const own = (await main.bookmarks()).filter(({ name }) => name.startsWith(bookmarkPrefix));
          expect(own.map(({ guid }) => guid)).toEqual([(await main.snapshots()).at(-1)?.guid]);
        });
      },
    );
  },
);

async function withVolume(path: string, work: (volume: Volume) => Promise<void>): Promise<void> {
  await using volume = await openVolume(path, { log: SILENT_LOGGER });
  await work(volume);
}

async function pairsOf(entries: AsyncIterable<Entry>): Promise<string[][]> {
  const pairs: string[][] = [];
  for await (const { key, value } of entries)
    pairs.push([key, value].map((bytes) => Buffer.from(bytes).toString()));
  return pairs;
}
