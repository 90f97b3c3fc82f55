/* The recipes of docs/guide/backup.md and docs/copies/replication.md, for a database in the folder `data`. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import type { Database } from "holdfast";
import type { Dice } from "./dice.ts";

export interface Recipe {
  /** A command, or a call of the service. */
  readonly save: string | ((db: Database, folder: string) => Promise<unknown>);
  /** Must succeed after a whole run of `save`. */
  readonly verify: string;
  readonly restore: readonly string[];
  /** True if the copy is a second volume, with a snapshot of each run so far. */
  readonly keepsAll: boolean;
  /** What the service does when `save` starts. By default it is about to write. */
  readonly service?: "closed" | "writing";
  /** Runs after each `save`, also after a killed one. */
  readonly rotate?: string;
  /** True if the copy has only the items of `main`. */
  readonly hasOnlyMain?: boolean;
}

const COPY = "cp data/volume.hf last.hf";
const OF_COPY = {
  verify: "holdfast check last.hf",
  restore: ["mkdir data && cp last.hf data/volume.hf"],
  keepsAll: false,
};

/** These have few ways to fail, so each gets one of twenty seeds. */
const SIMPLE_RECIPES: Readonly<Record<number, Recipe>> = {
  6: { ...OF_COPY, save: COPY, service: "closed" },
  7: { ...OF_COPY, save: snapshotDisk, service: "writing" },
  8: {
    save: "holdfast export data next.jsonl",
    rotate: "[ ! -e next.jsonl ] || mv next.jsonl last.jsonl",
    verify: "holdfast import data last.jsonl --dry-run",
    restore: ["mkdir data && holdfast mkfs data/volume.hf --size 64M", "holdfast import data last.jsonl"],
    keepsAll: false,
    hasOnlyMain: true,
  },
};

export function recipeOf(seed: number, dice: Dice): Recipe {
  const simple = SIMPLE_RECIPES[seed % 20];
  if (simple !== undefined) return simple;
  if (dice.oneIn(3)) {
    return dice.pick([
      fileRecipe("holdfast backup data last.backup --force"),
      fileRecipe("holdfast backup data - | gzip > last.backup"),
      fileRecipe((db, folder) => db.backup(join(folder, "last.backup"), { force: true })),
    ]);
  }
  const keptCount = dice.pick([30, 2, 1]);
  return {
    save: `holdfast replicate data backup.hf --snapshot --keep-source last:1 --keep-target last:${keptCount} --job nightly`,
    verify: "holdfast replicate status nightly --max-age 25h",
    restore: [
      `holdfast replicate backup.hf data${dice.pick([" --initial all", ""])}`,
      "holdfast promote data",
    ],
    keepsAll: keptCount === 30,
  };
}

/** Blocks the service's thread. Its other threads may finish their writes, so the copy counts only if the file still equals it. */
async function snapshotDisk(_: Database, folder: string): Promise<void> {
  execFileSync("sh", ["-ec", `${COPY}; until cmp -s data/volume.hf last.hf; do ${COPY}; done`], {
    cwd: folder,
  });
}

function fileRecipe(save: Recipe["save"]): Recipe {
  const restore = "holdfast restore last.backup";
  return { save, verify: `${restore} --dry-run`, restore: [`${restore} data/`], keepsAll: false };
}
