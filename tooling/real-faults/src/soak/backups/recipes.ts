/* The recipes of docs/copies/backup.md, for a database in the folder `data`. */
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
}

export function anyRecipe(dice: Dice): Recipe {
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

function fileRecipe(save: Recipe["save"]): Recipe {
  const restore = "holdfast restore last.backup";
  return { save, verify: `${restore} --dry-run`, restore: [`${restore} data/`], keepsAll: false };
}
