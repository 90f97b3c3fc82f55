/*
 * `bench SUITE [--json FILE] [--quick] [--count ITEMS] [--shuffled]`, and the options of the suites `mixes` and `shop`.
 */
import { writeFile } from "node:fs/promises";
import { parseArgs } from "node:util";
import { mixesChoicesOf } from "./mixes/choices.ts";
import type { MixesSizes } from "./mixes/mixes-suite.ts";
import { type Machine, reportOf, type SuiteReport, tableOf } from "./report.ts";
import { shopChoicesOf } from "./shop/choices.ts";
import type { ShopSizes } from "./shop/shop-suite.ts";
import { FULL_SIZES, QUICK_SIZES, type Sizes } from "./sizes.ts";
import { SUITE_NAMES, SUITES, type SuiteName } from "./suites.ts";

/** What was asked for. */
export interface BenchRequest {
  readonly suites: readonly SuiteName[];
  readonly isQuick: boolean;
  /** Where the rows go as JSON, if anywhere. */
  readonly jsonFile: string | undefined;
  /** Items of the suite `large`, and their order. */
  readonly count?: number | undefined;
  readonly isShuffled?: boolean | undefined;
  /** What differs from the usual sizes of the suite `mixes`. */
  readonly mixes?: Partial<MixesSizes> | undefined;
  /** Likewise of the suite `shop`. */
  readonly shop?: Partial<ShopSizes> | undefined;
}

/** Where the command says things. */
export interface Outputs {
  readonly say: (text: string) => void;
  readonly complain: (text: string) => void;
}

/** What to type; shown when something else was. */
export const USAGE: string = `usage: npm run bench -- SUITE [--json FILE] [--quick]\n       npm run bench -- large [--count ITEMS] [--shuffled]\n       npm run bench -- mixes [--mix NAME]… [--age young|warm] [--store NAME]… [--seconds N] [--warm-up N] [--rounds N] [--processes N] [--profile FOLDER]\n       npm run bench -- shop [--datasets N] [--checkout FOLDER]\nsuites: ${SUITE_NAMES.join(", ")}, all\n`;

/** Reads the arguments; a string is what is wrong with them. */
export function parseRequest(words: readonly string[]): BenchRequest | string {
  try {
    const { values, positionals } = parseArgs({
      args: [...words],
      allowPositionals: true,
      options: {
        json: { type: "string" },
        quick: { type: "boolean", default: false },
        count: { type: "string" },
        shuffled: { type: "boolean" },
        mix: { type: "string", multiple: true },
        age: { type: "string" },
        store: { type: "string", multiple: true },
        seconds: { type: "string" },
        "warm-up": { type: "string" },
        rounds: { type: "string" },
        processes: { type: "string" },
        profile: { type: "string" },
        datasets: { type: "string" },
        checkout: { type: "string" },
      },
    });
    const [name, ...others] = positionals;
    if (name === undefined) return "no suite is named";
    if (others.length > 0) return "one suite at a time, or all";
    const suites = name === "all" ? SUITE_NAMES : SUITE_NAMES.filter((known) => known === name);
    if (suites.length === 0) return `there is no suite "${name}"`;
    if ((values.count ?? values.shuffled) !== undefined && !suites.includes("large"))
      return "--count and --shuffled belong to the suite large";
    const count = values.count === undefined ? undefined : Number(values.count);
    if (count !== undefined && !(Number.isInteger(count) && count >= 10 && count <= 2e9))
      return "--count takes a number of items from 10 to 2e9";
    const choices = mixesChoicesOf(values);
    if (typeof choices === "string") return choices;
    const mixes = Object.keys(choices).length > 0 ? choices : undefined;
    if (mixes !== undefined && !suites.includes("mixes"))
      return "--mix, --age, --store, --seconds, --warm-up, --rounds, --processes and --profile belong to the suite mixes";
    const shop = (values.datasets ?? values.checkout) === undefined ? undefined : shopChoicesOf(values);
    if (typeof shop === "string") return shop;
    if (shop !== undefined && !suites.includes("shop"))
      return "--datasets and --checkout belong to the suite shop";
    return {
      suites,
      isQuick: values.quick,
      jsonFile: values.json,
      count,
      isShuffled: values.shuffled,
      mixes,
      shop,
    };
  } catch (error) {
    if (error instanceof TypeError) return error.message;
    throw error;
  }
}

/** Runs the command; resolves with its exit code: 0, or 2 when the arguments make no sense. */
export async function runCommandLine(
  words: readonly string[],
  machine: Machine,
  { say, complain }: Outputs,
): Promise<number> {
  const request = parseRequest(words);
  if (typeof request === "string") {
    complain(`${request}\n${USAGE}`);
    return 2;
  }
  const usual = request.isQuick ? QUICK_SIZES : FULL_SIZES;
  const { count = usual.large.count, isShuffled = false } = request;
  const sizes: Sizes = {
    ...usual,
    large: { ...usual.large, count, isShuffled },
    mixes: { ...usual.mixes, ...request.mixes },
    shop: { ...usual.shop, ...request.shop },
  };
  const reports: SuiteReport[] = [];
  for (const suite of request.suites) {
    const rows = await SUITES[suite](sizes);
    reports.push({ suite, rows });
    say(`${suite}\n${tableOf(rows)}\n`);
  }
  if (request.jsonFile !== undefined)
    await writeFile(request.jsonFile, `${reportOf(reports, machine, request.isQuick)}\n`);
  return 0;
}
