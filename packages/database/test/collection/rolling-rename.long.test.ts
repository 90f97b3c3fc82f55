/*
 * "Renaming a field in a rolling deploy" of the guide, in real processes that never stop working. The test takes the
 * lists and the reading functions from the guide's table.
 *
 * Each assignment also goes into the field `truth`, which no release renames. So every read can be judged.
 */
import { readFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { pathToFileURL } from "node:url";
import type { CollectionIndex, CollectionProgress } from "@holdfast/collection";
import { newFolder } from "@holdfast/workplace";
import { timeOptions } from "@holdfast/workplace/times";
import { expect, onTestFinished, test } from "vitest";
import type * as Zod from "zod";
import type { Collection, Database } from "../../src/index.ts";
import type { Subject } from "../order/world.ts";
import { all, openHere } from "../stage.ts";
import { actorInProcess, type Remote } from "./remote-actors.ts";

type Name = string | null;
type Field = "assignee" | "agent";
type Ticket = Partial<Record<Field, Name>> & { truth: Name; edits: number };
type Release = "predecessor" | "first" | "second";
type Desk = Remote<ReturnType<typeof deskOf>>;

interface Program {
  readonly z: typeof Zod;
  readonly die: () => void;
  readonly migrations: readonly object[];
  readonly read: (ticket: Ticket) => Name | undefined;
  /** The fields that it writes and indexes, in the order in which it asks them. */
  readonly fields: readonly Field[];
}

const TICKETS_COUNT = 400;
const FIELDS = { predecessor: ["assignee"], first: ["assignee", "agent"], second: ["agent"] };
const ZOD = pathToFileURL(createRequire(import.meta.url).resolve("zod")).href;

test("a field is renamed in a rolling deploy, and rolled back, without a failed call or a misread assignment", async () => {
  const folder = await newFolder();
  const db = await openHere(folder);
  const tickets = await db.collection<Ticket>("tickets", { anyShape: true });
  await tickets.batch(
    Array.from({ length: TICKETS_COUNT }, (_, at) => {
      const name = at % 20 === 0 ? "pinned" : "ada";
      return { key: String(at), value: { assignee: name, truth: name, edits: 0 } };
    }),
  );
  const desks: Desk[] = [];
  let [startsCount, editsCount] = [0, 0];
  const begin = async (release: Release, diesAt?: number): Promise<void> => {
    const desk: Desk = actorInProcess(await programOf(release));
    onTestFinished(async () => void (await desk.kill()));
    await desk.call("open", folder, { volume: timeOptions(), seed: (startsCount += 1), diesAt });
    desks.push(desk);
    await Promise.all(desks.map((each) => each.call("work", 6)));
  };
  const end = async (): Promise<void> => {
    const desk = desks.shift() as Desk;
    editsCount += await desk.call("close");
    await desk.kill();
  };
  const replace = async (...releases: Release[]): Promise<void> => {
    for (const release of releases) await begin(release).then(end);
  };

  await begin("predecessor");
  await begin("predecessor");
  await replace("first", "first", "predecessor", "predecessor", "first", "first");
  await expect(begin("second", 100)).rejects.toMatchObject({ code: "SIGKILL" });
  await expect(
    db.collection("tickets", { migrations: [{ name: "agent", retired: true }] }),
  ).rejects.toMatchObject({ code: "ERR_HOLDFAST_MIGRATION_PENDING" });
  await replace("first", "second", "second", "first", "first", "second", "second");
  await tickets.dropIndex("assignee");
  await desks[0]?.call("work", 6);
  await end().then(end);

  const stored = (await all(tickets.scan())).map(({ value }) => value);
  expect(stored.filter(({ agent, truth }) => agent !== truth)).toEqual([]);
  expect(stored.reduce((sum, { edits }) => sum + edits, 0)).toBe(editsCount);
  expect(await tickets.check()).toMatchObject({ problemsCount: 0 });
});

async function programOf(release: Release): Promise<string> {
  const guide = await readFile(new URL("../../../../docs/guide/collections.md", import.meta.url), "utf8");
  const row = new RegExp(`^\\| ${release} \\| \`(.*?)\` \\| \`(.*?)\` \\|`, "m").exec(guide);
  const [, entry, read] = release === "predecessor" ? ["", "", "({ assignee }) => assignee"] : (row ?? []);
  const own = `migrations: [${entry}], read: ${read}, fields: ${JSON.stringify(FIELDS[release])}`;
  return `(${deskOf.toString()})(holdfast, { z: (await import(${JSON.stringify(ZOD)})).default, die, ${own} })`;
}

/** Processes get this function as text, so it uses no outer name. */
function deskOf({ open }: Subject, { z, die, migrations, read, fields }: Program) {
  let db: Database;
  let tickets: Collection<Ticket>;
  let [state, editsCount, isEnding] = [1, 0, false];
  let load: Promise<void>;
  let onRound = (): void => {};
  const below = (count: number): number => (state = (state * 48_271) % 2_147_483_647) % count;
  const judged = (ticket: Ticket | undefined): Ticket => {
    if (ticket === undefined || read(ticket) !== ticket.truth)
      throw new Error(`misread ${JSON.stringify(ticket)}`);
    return ticket;
  };
  const assigned = ({ assignee: _old, ...ticket }: Ticket, name: Name): Ticket => ({
    ...ticket,
    ...Object.fromEntries(fields.map((field) => [field, name])),
    truth: name,
  });
  const keysOf = async (name: string): Promise<Set<string>> => {
    const keys = new Set<string>();
    for (const field of fields) {
      const { items } = await (tickets.by(field) as CollectionIndex<Ticket>).page({
        prefix: [name],
        limit: 1000,
      });
      for (const { key, value } of items) if (read(judged(value)) === name) keys.add(key);
    }
    return keys;
  };
  const edit = async (key: string, change: (ticket: Ticket) => Ticket): Promise<void> => {
    await tickets.update(key, (ticket) => ({ ...change(judged(ticket)), edits: ticket.edits + 1 }));
    editsCount += 1;
  };
  // A few tickets get most assignments, so that each release meets what the others have written.
  const anyKey = (): string => String(below(2) === 0 ? below(400) : 50 * below(8) + 1);
  const round = async (): Promise<void> => {
    const name = ["ada", "bob", null][below(3)] ?? null;
    await edit(anyKey(), (ticket) => assigned(ticket, ticket.truth === "pinned" ? "pinned" : name));
    await edit(anyKey(), (ticket) => ticket);
    await tickets.add(assigned({ truth: null, edits: 0 }, name));
    judged(await tickets.get(anyKey()));
    const { size } = await keysOf("pinned");
    if (size !== 20) throw new Error(`the indexes have ${size} of the 20 pinned tickets`);
  };
  const work = async (): Promise<void> => {
    for (;;) {
      await round();
      onRound();
      if (isEnding) return;
      await new Promise((resolve) => void setTimeout(resolve, 100));
    }
  };
  return {
    async open(
      folder: string,
      {
        volume,
        seed,
        diesAt = Infinity,
      }: { volume: object | undefined; seed: number; diesAt: number | undefined },
    ) {
      state = seed;
      db = await open(folder, { volume });
      const name = fields.length === 1 ? z.string().nullable() : z.string().nullable().optional();
      const shape = {
        ...Object.fromEntries(fields.map((field) => [field, name])),
        truth: name,
        edits: z.number(),
      };
      const options = {
        migrations,
        validator: z.object(shape),
        indexes: Object.fromEntries(fields.map((field) => [field, { fields: [field] }])),
        onProgress: ({ task, doneCount }: CollectionProgress) =>
          task === "migration" && doneCount >= diesAt && die(),
      };
      tickets = await db.collection<Ticket>("tickets", options as object);
      load = work();
      // `work` and `close` report its failure.
      void Promise.allSettled([load]);
    },
    /** Resolves after so many further rounds. */
    work(count: number) {
      let left = count;
      return Promise.race([
        load,
        new Promise<void>((resolve) => (onRound = () => void ((left -= 1) === 0 && resolve()))),
      ]);
    },
    /** Resolves with the number of its confirmed edits. */
    async close() {
      isEnding = true;
      await load;
      await db.close();
      return editsCount;
    },
  };
}
