/*
 * One seed: a service works, its operator saves it every few nights, and twice the machine is lost.
 *
 * A run that is not killed must succeed. A restore must give one moment of the model, no older than the last whole run. It may fail instead,
 * but then the commands in its error must lead to such a moment. The service and its backups go on from the restored database.
 */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Dice } from "./dice.ts";
import { type Bounds, History, type State } from "./history.ts";
import { moveTo, today } from "./moved-clock.ts";
import { anyRecipe, type Recipe } from "./recipes.ts";
import type { Shell } from "./shell.ts";
import { MISSING, openShop, Shop, stateOf } from "./shop.ts";

export interface DrillOptions {
  readonly seed: number;
  readonly shell: Shell;
  readonly tally: { restores: number; advised: number };
  /** True if the service destroys no dataset. */
  readonly keepsDatasets: boolean;
}

/** An operator gives up after so many errors in a row. */
const ADVICE_DEPTH_MAX = 3;

const ADVISED_COMMAND = /holdfast (?:replicate|promote|restore|grow)(?: [\w./#@:'^$-]+)+/g;

export class Drill {
  readonly #options: DrillOptions;
  readonly #shell: Shell;
  readonly #dice: Dice;
  readonly #recipe: Recipe;
  readonly #history: History = new History();
  /** The moments during the last whole run. */
  #saved: Bounds = { first: 0 };
  /** True if the operator has followed the advice to restore without some objects. */
  #acceptsLoss = false;

  constructor(options: DrillOptions) {
    this.#options = options;
    this.#shell = options.shell;
    this.#dice = new Dice(options.seed);
    this.#recipe = anyRecipe(this.#dice);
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
          await this.#save(shop, night > 1 && this.#dice.oneIn(night === nightsCount ? 2 : 5));
        }
        await shop.db.close();
        await this.#loseAndRestore();
        shop = await this.#open();
        await this.#judge(shop);
      }
      await shop.order();
    } finally {
      await shop.db.close();
    }
  }

  async #open(): Promise<Shop> {
    return new Shop(await openShop(join(this.#shell.folder, "data")), this.#history, this.#dice);
  }

  async #work(shop: Shop): Promise<void> {
    if (this.#dice.oneIn(3) && !this.#options.keepsDatasets)
      this.#shell.note(`destroyed ${await shop.destroy()}`);
    for (let count = 1 + this.#dice.below(2); count > 0; count -= 1) await shop.order();
    if (this.#dice.oneIn(2)) await shop.upload();
  }

  /** The service takes an order meanwhile. */
  async #save(shop: Shop, isKilled: boolean): Promise<void> {
    const [shell, { save, verify }, first] = [this.#shell, this.#recipe, this.#history.moment];
    const [share, pauseMs] = [this.#anyShare(), this.#dice.below(150)];
    const run = async (): Promise<boolean> => {
      if (typeof save !== "string") await save(shop.db, shell.folder);
      // The shell truncates the last file before a pipeline starts.
      else if (isKilled && !save.includes(" | ")) return (await shell.interrupt(save, share)).code === 0;
      else await shell.succeed(save);
      return true;
    };
    const both = [run(), sleep(pauseMs).then(() => shop.order())] as const;
    await Promise.allSettled(both);
    const [isWhole] = await Promise.all(both);
    shell.note(`that was during the moments ${first} to ${this.#history.moment}`);
    if (!isWhole) return;
    this.#saved = { first, last: this.#history.moment };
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
      if (isKilled && isOverlooked && last !== line && (await shell.run(last)).code === 0) return;
      await this.#follow(line, 0);
    }
  }

  /** Runs a command. If that fails, it runs the commands that the error names. */
  async #follow(line: string, depth: number): Promise<void> {
    const { code, text } = await this.#shell.run(line);
    if (code === 0) return;
    const advice = text.match(ADVISED_COMMAND);
    if (advice === null || depth === ADVICE_DEPTH_MAX)
      throw new Error(`"${line}" has failed without advice that works: ${text}`);
    this.#options.tally.advised += 1;
    this.#acceptsLoss ||= text.includes("object");
    for (const advised of advice) await this.#follow(advised, depth + 1);
  }

  async #judge(shop: Shop): Promise<void> {
    const found: State = await stateOf(shop.db);
    const counts = (name: string): boolean => !(this.#acceptsLoss && found.get(name)?.value === MISSING);
    this.#history.returnTo(this.#history.momentOf(found, { first: this.#saved.first, counts }));
    this.#options.tally.restores += 1;
  }

  #anyShare(): number {
    return this.#dice.below(1000) / 1000;
  }
}
