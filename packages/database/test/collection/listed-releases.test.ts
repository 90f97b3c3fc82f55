/* Five releases of an app. Each has its validator, its indexes and the list of all migrations so far. */
import { start } from "@holdfast/processes";
import { HOLDFAST, newFolder } from "@holdfast/workplace";
import { timeOptions } from "@holdfast/workplace/times";
import { expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import type { CollectionOptions, Database } from "../../src/index.ts";
import { all, openHere } from "../stage.ts";
import type { Value } from "./model/schemas.ts";

/** Enough for several steps. */
const RECORDS_COUNT = 60;

/** Other processes get its text, so it uses nothing but its arguments. No migration gives the same if it runs twice. */
function optionsOf(zod: typeof z, release: number): CollectionOptions<Value> {
  const migrations: CollectionOptions["migrations"] = [
    {
      name: "add-rank",
      change: (user) => ({ ...user, rank: (user["rank"] ?? "") + (user["euros"] % 2 ? "high" : "low") }),
    },
    { name: "tel-to-phone", change: ({ tel, ...user }) => ({ ...user, phone: tel }) },
    { name: "cents", change: ({ euros, ...user }) => ({ ...user, cents: 100 * euros }) },
    { name: "rank-to-level", change: ({ rank, ...user }) => ({ ...user, level: rank === "high" ? 2 : 1 }) },
    { name: "split-name", change: (user) => ({ ...user, name: { first: user["name"] } }) },
  ];
  const [text, number] = [zod.string(), zod.number()];
  return {
    validator: zod.strictObject({
      name: release >= 5 ? zod.object({ first: text }) : text,
      ...(release >= 2 ? { phone: text } : { tel: text }),
      ...(release >= 3 ? { cents: number } : { euros: number }),
      ...(release >= 4 ? { level: number } : { rank: zod.enum(["high", "low"]) }),
    }),
    migrations: migrations.slice(0, release),
    indexes: {
      ...(release >= 2 && { phone: { fields: ["phone"], unique: true } }),
      ...(release >= 5 && { first: { fields: ["name.first", "level"] } }),
    },
  };
}

const numbers = Array.from({ length: RECORDS_COUNT }, (_, at) => 100 + at);
const FIRST = numbers.map((at) => ({ key: `${at}`, value: { name: `N${at}`, tel: `555-${at}`, euros: at } }));
const LAST = numbers.map((at) => ({
  key: `${at}`,
  value: { name: { first: `N${at}` }, phone: `555-${at}`, cents: 100 * at, level: 1 + (at % 2) },
}));

const SUBSETS = Array.from({ length: 16 }, (_, subset) =>
  [1, 2, 3, 4].filter((release) => subset & (1 << (release - 1))).concat(5),
);

const SOUND = { records: LAST, entriesCount: 2 * RECORDS_COUNT, problemsCount: 0 };

async function stateOf(db: Database, name: string): Promise<object> {
  const users = await db.collection(name, { anyShape: true });
  const { entriesCount, problemsCount } = await users.check();
  return { name, records: await all(users.scan()), entriesCount, problemsCount };
}

test("an installation that skips any releases ends with the same records", async () => {
  const db = await openHere(":memory:");
  for (const releases of SUBSETS) {
    const name = `users-${releases.join("")}`;
    await (await db.collection(name)).batch(FIRST);

    for (const release of releases) await db.collection(name, optionsOf(z, release));

    expect(await stateOf(db, name)).toEqual({ name, ...SOUND });
  }
});

interface Start {
  readonly name: string;
  readonly release: number;
  /** The process kills itself after the first step of its pass. */
  readonly isFatal?: boolean;
}

const SOURCE = `
  import { open } from ${JSON.stringify(HOLDFAST)};
  import * as zod from ${JSON.stringify(import.meta.resolve("zod"))};
  const db = await open(process.argv[1], JSON.parse(process.argv[2]));
  process.on("disconnect", () => process.exit());
  process.on("message", async ({ name, release, isFatal }) => {
    const options = (${optionsOf.toString()})(zod, release);
    const onProgress = ({ task }) => isFatal && task === "migration" && process.kill(process.pid, "SIGKILL");
    await db.collection(name, { ...options, onProgress });
    process.send("started");
  });`;

test(
  "so it does if two processes start each release, after a third was killed in a migration",
  { tags: "long" },
  async () => {
    const folder = await newFolder();
    const db = await openHere(folder);
    const startApp = () => {
      const words = [
        process.execPath,
        "--input-type=module",
        "-e",
        SOURCE,
        folder,
        JSON.stringify({ volume: timeOptions() }),
      ];
      const child = start<Start, string>(words, { stdio: ["ignore", "inherit", "inherit", "ipc"] });
      onTestFinished(async () => void (await child.stop("SIGKILL")));
      return child;
    };
    const apps = [startApp(), startApp()];
    const killIn = async (name: string, release: number): Promise<void> => {
      await expect(startApp().ask({ name, release, isFatal: true })).rejects.toThrow("SIGKILL");
      const records = await all((await db.collection(name, { anyShape: true })).scan());
      const shapes = records.map(({ value }) => JSON.stringify(value).replaceAll(/\d|high|low/g, ""));
      expect(new Set(shapes).size).toBeGreaterThan(1);
    };
    for (const [subset, releases] of SUBSETS.entries()) {
      const name = `users-${releases.join("")}`;
      await (await db.collection(name)).batch(FIRST);

      for (const [at, release] of releases.entries()) {
        const isKilled = at === subset % releases.length;
        if (isKilled) await killIn(name, release);
        // Then the next release finds this one's migration half done.
        const isGivenUp = isKilled && release < 5 && subset % 2 === 0;
        if (!isGivenUp) await Promise.all(apps.map((app) => app.ask({ name, release })));
      }

      expect(await stateOf(db, name)).toEqual({ name, ...SOUND });
    }
  },
);
