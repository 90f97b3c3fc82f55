/*
 * Random programs on a folder that changes under them. They mix handles that read and write in all encodings, while another process, the
 * command and an operator use the folder too. Each call has one right result.
 */
import { cp, rm } from "node:fs/promises";
import { join } from "node:path";
import * as fc from "fast-check";
import type { Workplace } from "@holdfast/workplace";
import type { Trial } from "../model.ts";
import { openPlayers, type Subject } from "../world.ts";
import { anyCall, expectAll, finishScan, type Step } from "./calls.ts";
import { BALLAST } from "./content.ts";
import { anyEvent, endVisit, handleOptions, opening } from "./events.ts";
import { OtherProcess } from "./other-process.ts";
import { type Surroundings, World } from "./world.ts";

const program = fc
  .tuple(
    handleOptions,
    fc.array(fc.oneof({ weight: 5, arbitrary: anyCall }, anyEvent), { maxLength: 50, size: "max" }),
  )
  .map(([first, steps]) => [opening(0, first), ...steps]);

/** Rejects with the shortest program that it has found to fail. */
export async function tryChangingFolders(
  holdfast: Subject,
  workplace: Workplace,
  { seed, firstProgram = 0, programsCount, shrinks = true }: Omit<Trial, "weights">,
): Promise<void> {
  const template = workplace.path(`template-${firstProgram}`);
  await makeTemplate(holdfast, template);
  // Handles write "texts" in two encodings.
  await workplace.succeed(["dataset", "set", template, "texts", "--property", "holdfast:values=any"]);
  const surroundings = { holdfast, workplace, other: new OtherProcess(), template };
  const settings = {
    seed,
    numRuns: programsCount,
    endOnFailure: !shrinks,
    noDefaultPlugins: true,
    plugins: [fc.defaultReporter({ includeErrorInReport: true })],
  };
  const property = fc.property(program, (steps) => play(surroundings, steps));
  await fc
    .assert(property, { ...settings, path: String(firstProgram) })
    .finally(() => surroundings.other.kill());
}

async function makeTemplate(holdfast: Subject, folder: string): Promise<void> {
  await using db = await holdfast.open(folder);
  await db.dataset("texts");
  await openPlayers(db);
  await (await db.dataset("values")).batch(BALLAST.map((key) => ({ key, value: 0 })));
  // The folder grows, so that `shrink` has something to return.
  await db.put("large", "x".repeat(3_000_000));
  await db.delete("large");
}

let playedCount = 0;

async function play(surroundings: Surroundings, steps: readonly Step[]): Promise<void> {
  const parent = surroundings.workplace.path(String((playedCount += 1)));
  const world = new World(surroundings, join(parent, "data"));
  await cp(surroundings.template, world.folder, { recursive: true });
  try {
    for (const step of steps) await step.run(world);
    while (world.scans.length > 0) await finishScan(world);
    await world.settle();
    for (const handle of world.handles) if (handle !== undefined) expectAll(world, handle);
    await endVisit(world, "closes");
    for (const slot of world.handles.keys()) await world.close(slot);
    expectAll(world, await world.open(0, { readOnly: true, values: "structured", texts: "text" }));
    await world.close(0);
  } catch (error) {
    await Promise.allSettled([world.outside, surroundings.other.kill()]);
    await Promise.allSettled(
      world.handles.map(async (handle) => await handle?.db.close({ signal: AbortSignal.abort() })),
    );
    // On a busy machine this process may be evicted, and no content can then be expected.
    fc.pre(!(world.hasEphemeral && world.wasEvicted));
    throw error;
  } finally {
    await rm(parent, { recursive: true, force: true });
  }
}
