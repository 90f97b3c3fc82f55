/*
 * Lists and reports: six pages of an invoicing app, with a plain index and with one that covers them, beside SQLite with both.
 *
 * Each round starts a young process for each side. A figure counts only if all sides have given the same results.
 */
import { mkdtemp } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { installPackage, moduleBeside } from "@holdfast/real-faults";
import { type Row, rowOf } from "../contest.ts";
import { startProgram } from "../programs.ts";
import { withDirectory } from "../scratch.ts";
import type { Ledger } from "./invoices.ts";
import type { Reading } from "./store-process.ts";
import type { PageName, Side } from "./stores.ts";

/** Work of the suite. */
export interface ReportsSizes extends Ledger {
  readonly rounds: number;
  /** The calls of each page in one round. */
  readonly callsCount: number;
  /** The command as it is installed, beside the module; by default both are bundled first. */
  readonly command?: string | undefined;
}

interface Page {
  readonly name: PageName;
  readonly title: string;
  /** The most times SQLite's cost with the plain index that is aimed at. */
  readonly costMax: { readonly covering: number; readonly plain?: number };
}

const [PLAIN_PEER, COVERING_PEER] = ["SQLite", "SQLite, covering"];

const PAGES: readonly Page[] = [
  { name: "months", title: "sums by month", costMax: { covering: 0.3, plain: 3 } },
  { name: "debts", title: "debts by customer", costMax: { covering: 0.3, plain: 3 } },
  { name: "large", title: "count of a year above an amount", costMax: { covering: 0.5, plain: 3 } },
  { name: "smallest", title: "the 20 smallest of a year", costMax: { covering: 0.5, plain: 3 } },
  { name: "late", title: "the first 20 late ones", costMax: { covering: 2 } },
  { name: "hundredth", title: "page 100", costMax: { covering: 2 } },
];

/** Measures the rows. @throws Error if two sides differ in a result. */
export function measureReports(sizes: ReportsSizes): Promise<readonly Row[]> {
  return withDirectory(async (directory) => {
    const { count, tenantsCount } = sizes;
    const module = moduleBeside(sizes.command ?? (await installPackage(directory)));
    const filled = async (kind: Pick<Side, "module" | "isCovering">): Promise<Side> => {
      const side = { ...kind, count, tenantsCount, folder: await mkdtemp(join(directory, "invoices-")) };
      await answersOf(side, ["fill"], sizes);
      return side;
    };
    const sides = {
      covering: await filled({ module, isCovering: true }),
      plain: await filled({ module, isCovering: false }),
      plainPeer: await filled({ isCovering: false }),
      coveringPeer: await filled({ isCovering: true }),
    };
    const samples = await samplesOf(sides, sizes);
    return (["covering", "plain"] as const).flatMap((kind) =>
      PAGES.map((page) => {
        const figuresOf = (side: Side): number[] =>
          samples.filter((one) => one.side === side && one.page === page).map(({ ms }) => ms);
        const row = `${page.title}, ${kind === "covering" ? "with include" : "plain index"}`;
        const costMax = page.costMax[kind];
        const goals = costMax === undefined ? {} : { [PLAIN_PEER]: 1 / costMax };
        return rowOf({ row, unit: "ms", isLowerBetter: true, goals }, figuresOf(sides[kind]), {
          [PLAIN_PEER]: figuresOf(sides.plainPeer),
          [COVERING_PEER]: figuresOf(sides.coveringPeer),
        });
      }),
    );
  });
}

interface Sample {
  readonly side: Side;
  readonly page: Page;
  readonly ms: number;
}

async function samplesOf(sides: Readonly<Record<string, Side>>, sizes: ReportsSizes): Promise<Sample[]> {
  const [samples, names] = [[] as Sample[], PAGES.map(({ name }) => name)];
  const expected = new Map<Page, unknown>();
  for (let round = 0; round < sizes.rounds; round += 1)
    for (const [name, side] of Object.entries(sides)) {
      const answers = await answersOf(side, names, sizes);
      for (const [at, page] of PAGES.entries()) {
        const { ms, results }: Reading = JSON.parse(answers[at] ?? "");
        if (!isDeepStrictEqual(results, expected.getOrInsert(page, results)))
          throw new Error(`the side "${name}" has another result for "${page.title}" than the first side`);
        samples.push({ side, page, ms });
      }
    }
  return samples;
}

/** Lets a new process do some tasks. */
async function answersOf(
  side: Side,
  tasks: readonly (PageName | "fill")[],
  { callsCount }: ReportsSizes,
): Promise<string[]> {
  const { child } = await startProgram("reports/store-process.js", [
    JSON.stringify(side),
    String(callsCount),
  ]);
  try {
    return await Array.fromAsync(tasks, (task) => child.ask(task));
  } finally {
    await child.stop("disconnect");
  }
}
