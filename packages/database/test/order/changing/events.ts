/* What happens to the handles and to the folder, between the calls of a program and during them. */
import { cp, rename, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { SILENT_LOGGER } from "@holdfast/environment";
import * as fc from "fast-check";
import { digestOf, unpackFixture } from "@holdfast/workplace";
import { expect } from "vitest";
import { expectAll, finishScan, key, plainValue, slot, type Step } from "./calls.ts";
import { type Content, copyOf, emptyContent, endOwner } from "./content.ts";
import type { HandleOptions, World } from "./world.ts";

const EARLIER_FORMAT = new URL(
  "../../../../../apps/node/test/fixtures/0.3.0-dev/replica.hf.br",
  import.meta.url,
);

/** Several leases, also on a busy machine. */
const NOTICE_MS = 30_000;

export const handleOptions: fc.Arbitrary<HandleOptions> = fc.record({
  readOnly: fc.boolean(),
  values: fc.constantFrom("json", "structured"),
  texts: fc.constantFrom("text", "bytes"),
});

function step(text: string, run: (world: World) => unknown): Step {
  return { run, toString: () => text };
}

export function opening(at: number, options: HandleOptions): Step {
  return step(`open ${at} ${JSON.stringify(options)}`, (world) => world.open(at, options));
}

/** It follows the other outside events. The calls of the program go on meanwhile if it is `during` them. */
function outside(text: string, when: "between" | "during", happen: (world: World) => Promise<unknown>): Step {
  return step(`${text} (${when})`, async (world) => {
    if (when === "between") await world.settle();
    world.outside = world.outside.then(() => happen(world));
    // The next `settle` reports a failure.
    void Promise.allSettled([world.outside]);
    if (when === "between") await world.outside;
  });
}

async function visit(world: World): Promise<void> {
  if (world.visit !== undefined) return;
  await world.surroundings.other.call("open", world.folder);
  world.visit = {};
}

export async function endVisit(world: World, how: "closes" | "is killed"): Promise<void> {
  const { other } = world.surroundings;
  if (world.visit === undefined) return;
  world.visit = undefined;
  await (how === "closes" ? other.call("close") : other.kill());
}

const when = fc.constantFrom("between" as const, "during" as const);

const comes = when.map((time) => outside("another process opens", time, visit));

const leaves = fc
  .tuple(when, fc.constantFrom("closes" as const, "closes" as const, "is killed" as const))
  .map(([time, how]) => outside(`the other process ${how}`, time, (world) => endVisit(world, how)));

/** A write during the calls has a key that they do not read. */
const writes = fc
  .tuple(when, key, plainValue, fc.constantFrom("process", "command"))
  .map(([time, name, value, by]) =>
    outside(`the ${by} writes ${name} ${JSON.stringify(value)}`, time, async (world) => {
      const { other, workplace } = world.surroundings;
      const written = time === "during" ? "other" : name;
      if (by === "command")
        await workplace.succeed([
          "put",
          world.folder,
          "--dataset",
          "values",
          written,
          JSON.stringify(value, undefined, 1),
        ]);
      else await visit(world).then(() => other.call("put", written, value));
      if (time === "between") world.content.values.set(name, { value });
    }),
  );

const owns = key.map((name) =>
  outside(`the other process writes ${name} as ephemeral, and closes`, "between", async (world) => {
    await visit(world);
    const owner = {};
    await world.surroundings.other.call("put", name, 1, { ephemeral: true });
    world.content.values.set(name, { value: 1, owner });
    for (const handle of world.handles) if (handle !== undefined) expectAll(world, handle);
    await world.settleCalls();
    await endVisit(world, "closes");
    endOwner(world.content, owner);
  }),
);

/** The old handles must come to fail. They are opened again. */
async function afterReplacement(world: World, content: Content): Promise<void> {
  for (const handle of world.handles) {
    const read = (): unknown => handle?.items.values.has("ka").catch((error) => error.code);
    const message = "wrong result: a handle serves a replaced folder";
    if (handle !== undefined)
      await expect.poll(read, { timeout: NOTICE_MS, message }).toBe("ERR_HOLDFAST_LOCATION");
  }
  for (const [at, scan] of world.scans.entries())
    world.scans[at] = { ...scan, excuses: [...scan.excuses, "ERR_HOLDFAST_LOCATION"] };
  while (world.scans.length > 0) await finishScan(world);
  await world.settleCalls();
  const options = world.handles.map((handle) => handle?.options);
  for (const at of options.keys()) await world.close(at);
  world.wasEvicted = false;
  world.content = content;
  for (const [at, own] of options.entries()) if (own !== undefined) await world.open(at, own);
}

/** It may replace the file only under readers. */
const shrink = fc.constantFrom("runs", "is stopped").map((state) =>
  outside(`shrink while the other process ${state}`, "between", async (world) => {
    const { other, workplace } = world.surroundings;
    const inode = async (): Promise<number> => (await stat(join(world.folder, "volume.hf"))).ino;
    const before = await inode();
    const run = (): ReturnType<typeof workplace.run> => workplace.run(["shrink", world.folder, "--json"]);
    const isUsed =
      world.visit !== undefined || world.handles.some((handle) => handle?.options.readOnly === false);
    const { code, stdout, stderr } = await (state === "runs" ? run() : other.stopped(run));
    if (code !== 0) expect(stdout + stderr).toContain("ERR_HOLDFAST_IN_USE");
    if ((await inode()) === before) return;
    if (isUsed) throw new Error("wrong result: shrink has replaced the file of a writer");
    await afterReplacement(world, world.content);
  }),
);

const backUp = slot.map((at) =>
  step(`back up through ${at}`, async (world) => {
    const db = world.handles[at]?.db;
    if (db === undefined) return;
    world.backup = copyOf(world.content);
    await db.backup(`${world.folder}.backup`, { force: true });
  }),
);

/** The folder is deleted or moved away, and the backup or the template takes its place. */
const replace = fc.constantFrom("deleted", "moved").map((how) =>
  outside(`the folder is ${how} and restored`, "between", async (world) => {
    const { folder, backup, surroundings } = world;
    await endVisit(world, "closes");
    await rm(`${folder}.old`, { recursive: true, force: true });
    await (how === "deleted" ? rm(folder, { recursive: true }) : rename(folder, `${folder}.old`));
    if (backup === undefined) await cp(surroundings.template, folder, { recursive: true });
    else
      expect(await surroundings.workplace.run(["restore", `${folder}.backup`, `${folder}/`])).toMatchObject({
        code: 0,
      });
    await afterReplacement(world, backup === undefined ? emptyContent() : copyOf(backup));
  }),
);

/** It may overwrite the file only under readers. */
const overwrite = fc.constant(
  outside("the backup is restored over the folder", "between", async (world) => {
    const { folder, backup, surroundings } = world;
    if (backup === undefined) return;
    await endVisit(world, "closes");
    for (const [at, handle] of world.handles.entries())
      if (handle?.options.readOnly === false) await world.close(at);
    const { code, stderr } = await surroundings.workplace.run([
      "restore",
      `${folder}.backup`,
      `${folder}/`,
      "--force",
    ]);
    if (code === 0) await afterReplacement(world, copyOf(backup));
    else expect(stderr).toContain("is open");
  }),
);

/** A second folder, which the release before has written. Whatever a reader tries there, that release must find it unchanged. */
const readsEarlier = fc.constantFrom("watch", "backup", "status").map((verb) =>
  step(`a reader of an earlier format calls ${verb}`, async ({ folder, surroundings }) => {
    const path = `${folder}.earlier`;
    await unpackFixture(EARLIER_FORMAT, path);
    const before = await digestOf(path);
    await using db = await surroundings.holdfast.open(path, {
      readOnly: true,
      volume: { log: SILENT_LOGGER },
    });
    if (verb === "watch") await Promise.allSettled([db.watch().ready]);
    else await (verb === "status" ? db.status() : db.backup(`${path}.backup`, { force: true }));
    expect(await digestOf(path), "wrong result: a reader has changed an earlier format").toBe(before);
  }),
);

export const anyEvent: fc.Arbitrary<Step> = fc.oneof(
  { weight: 8, arbitrary: fc.tuple(slot, handleOptions).map(([at, options]) => opening(at, options)) },
  { weight: 4, arbitrary: slot.map((at) => step(`close ${at}`, (world) => world.close(at))) },
  { weight: 3, arbitrary: comes },
  { weight: 6, arbitrary: leaves },
  { weight: 10, arbitrary: writes },
  { weight: 2, arbitrary: shrink },
  { weight: 4, arbitrary: backUp },
  { weight: 2, arbitrary: replace },
  { weight: 3, arbitrary: overwrite },
  owns,
  readsEarlier,
);
