/*
 * One seed: a service works, its operator saves it every few nights, and twice the machine is lost.
 *
 * A run that is not killed must succeed. A restore must give one moment of the model, no older than the last whole run. It may fail instead,
 * but then a command in its error must lead to such a moment. The service and its backups go on from the restored database.
 */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Dice } from "./dice.ts";
import { type Bounds, History, type State } from "./history.ts";
import { moveTo, today } from "./moved-clock.ts";
import { type Recipe, recipeOf } from "./recipes.ts";
import type { Outcome, Shell } from "./shell.ts";
import { MISSING, openShop, Shop, stateOf } from "./shop.ts";

export interface DrillOptions {
  readonly seed: number;
  readonly shell: Shell;
  readonly tally: { restores: number; advised: number };
  /** True if the service destroys no dataset. */
  readonly keepsDatasets: boolean;
}

/** About the time that an order takes. */
const WORK_MS = 20;

/** An operator gives up after so many errors in a row. */
const ADVICE_DEPTH_MAX = 3;

/** An error names commands to choose from. The operator takes none that gives up the one moment. */
const ADVISED_COMMAND = /(?<=`)holdfast (?![^`]*--(?:force|mixed|except))[^`]+/g;

export class Drill {
  readonly #options: DrillOptions;
  readonly #shell: Shell;
  readonly #dice: Dice;
  readonly #recipe: Recipe;
  readonly #history: History = new History();
  /** The moments during each whole run, and the snapshot that it has sent. */
  readonly #saved: (Bounds & { readonly snapshot: string | undefined })[] = [];
  /** True if the operator has followed the advice to restore without some objects. */
  #acceptsLoss = false;

  constructor(options: DrillOptions) {
    this.#options = options;
    this.#shell = options.shell;
    this.#dice = new Dice(options.seed);
    this.#recipe = recipeOf(options.seed, this.#dice);
  }

  async run(): Promise<void> {
    const isLarge = this.#dice.oneIn(20);
    let shop = await this.#open();
    try {
      for (const nightsCount of [isLarge ? 8 : 4, 2]) {
        for (let night = 1; night <= nightsCount; night += 1) {
          moveTo(today() + 1 + this.#dice.below(7));
          if (isLarge) await shop.rewriteCatalog();
          await this.#work(shop);
          if (this.#recipe.service === "closed") await shop.db.close();
          await this.#save(shop, night > 1 && this.#dice.oneIn(night === nightsCount ? 2 : 5));
          if (this.#recipe.service === "closed") shop = await this.#open();
        }
        await shop.db.close();
        await this.#loseAndRestore();
        shop = await this.#open();
        await this.#resume(shop);
      }
      await shop.order();
      if (this.#recipe.keepsAll) await this.#lookBack();
    } finally {
      await shop.db.close();
    }
  }

  async #open(): Promise<Shop> {
    return new Shop(await openShop(join(this.#shell.folder, "data")), this.#history, this.#dice);
  }

  async #destroy(shop: Shop): Promise<void> {
    if (!this.#options.keepsDatasets) this.#shell.note(`destroyed ${await shop.destroy()}`);
  }

  async #work(shop: Shop): Promise<void> {
    if (this.#dice.oneIn(3)) await this.#destroy(shop);
    for (let count = 1 + this.#dice.below(2); count > 0; count -= 1) await shop.order();
    if (this.#dice.oneIn(2)) await shop.upload();
  }

  /** The service goes on meanwhile, unless it is closed. */
  async #save(shop: Shop, isKilled: boolean): Promise<void> {
    const [shell, { save, verify, service, rotate, keepsAll }, first] = [
      this.#shell,
      this.#recipe,
      this.#history.moment,
    ];
    const [share, pauseMs] = [this.#anyShare(), this.#dice.below(150)];
    const run = async (): Promise<Outcome> => {
      if (service === "writing") await sleep(pauseMs + share * WORK_MS);
      if (typeof save !== "string")
        return await save(shop.db, shell.folder).then(() => ({ code: 0, text: "" }));
      return await (isKilled ? shell.interrupt(save, share) : shell.run(save));
    };
    const work = (): Promise<void> => (this.#dice.oneIn(8) ? this.#destroy(shop) : shop.order());
    const both = [run(), service === "closed" ? Promise.resolve() : sleep(pauseMs).then(work)] as const;
    await Promise.allSettled(both);
    const [{ code, text }] = await Promise.all(both);
    shell.note(`that was during the moments ${first} to ${this.#history.moment}`);
    if (rotate !== undefined) await shell.succeed(rotate);
    if (code === "SIGKILL") return;
    if (code !== 0) throw new Error(`the backup has failed: ${text}`);
    const snapshot = keepsAll ? (await shop.db.snapshots()).at(-1)?.name : undefined;
    this.#saved.push({ first, last: this.#history.moment, snapshot });
    await shell.succeed(verify);
  }

  async #loseAndRestore(): Promise<void> {
    const shell = this.#shell;
    for (const name of ["data", "state"])
      await rm(join(shell.folder, name), { recursive: true, force: true });
    shell.note("the machine is lost");
    this.#acceptsLoss = false;
    const { restore } = this.#recipe;
    for (const line of restore) {
      const isKilled = this.#dice.oneIn(line === restore[0] ? 3 : 6);
      const [share, isOverlooked] = [this.#anyShare(), this.#dice.oneIn(2)];
      if (isKilled && (await shell.interrupt(line, share)).code === 0) continue;
      // An operator who overlooks the kill goes on with the last command, which must not succeed on half a restore.
      const last = restore.at(-1) ?? line;
      const hasty = isKilled && isOverlooked && last !== line ? await shell.run(last) : undefined;
      if (hasty?.code === 0) return;
      await this.#follow(this.#adviceIn(hasty?.text ?? "") ?? line, 0);
    }
  }

  /** Runs a command. If that fails, it runs a command that the error names. */
  async #follow(line: string, depth: number): Promise<void> {
    const { code, text } = await this.#shell.run(line);
    if (code === 0) return;
    // A restore that was killed after its last write has left a whole volume.
    const advised = text.includes("add --force to destroy it") ? `${line} --force` : this.#adviceIn(text);
    if (advised === undefined || depth === ADVICE_DEPTH_MAX)
      throw new Error(`"${line}" has failed without advice that works: ${text}`);
    this.#acceptsLoss ||= advised.includes("--skip-missing-objects");
    await this.#follow(advised, depth + 1);
  }

  #adviceIn(text: string): string | undefined {
    const [first, ...others] = text.match(ADVISED_COMMAND) ?? [];
    if (first === undefined) return undefined;
    this.#options.tally.advised += 1;
    return this.#dice.pick([first, ...others]);
  }

  /** The service goes on from the restored moment, and uploads the photos that it has lost. */
  async #resume(shop: Shop): Promise<void> {
    const found = await stateOf(shop.db);
    const part = this.#recipe.hasOnlyMain === true ? { counts: isOfMain } : {};
    this.#history.returnTo(this.#judge(found, { first: this.#saved.at(-1)?.first ?? 0, ...part }));
    for (const [name, { value }] of found) if (value === MISSING) await shop.upload(name.split(" ")[1]);
  }

  /** The further restores from a second volume: an earlier state, and one dataset beside the live one. */
  async #lookBack(): Promise<void> {
    const [earliest, newest] = [this.#saved[0], this.#saved.at(-1)];
    if (earliest === undefined || newest === undefined) throw new Error("no run has ended");
    this.#acceptsLoss = false;
    await this.#follow(`holdfast replicate backup.hf earlier/ --snapshots ${earliest.snapshot}`, 0);
    await this.#shell.succeed("holdfast promote earlier");
    await using db = await openShop(join(this.#shell.folder, "earlier"));
    this.#judge(await stateOf(db), earliest);
    await this.#shell.succeed("holdfast replicate backup.hf#main earlier#restored");
    const restored = [...(await stateOf(db))].filter(([name]) => name.startsWith("restored "));
    const asMain = new Map(restored.map(([name, fact]) => [name.replace("restored", "main"), fact]));
    this.#judge(asMain, { first: newest.first, counts: isOfMain });
  }

  #judge(found: State, bounds: Bounds): number {
    const counts = (name: string): boolean => !(this.#acceptsLoss && found.get(name)?.value === MISSING);
    this.#options.tally.restores += 1;
    return this.#history.momentOf(found, { counts, ...bounds });
  }

  #anyShare(): number {
    return this.#dice.below(1000) / 1000;
  }
}

function isOfMain(fact: string): boolean {
  return fact.startsWith("main ");
}
