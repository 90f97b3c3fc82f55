/* The tables of the pages, in Markdown. */
import type { Row } from "../contest.ts";
import { figureOf, HEADLINE_ROUNDS_MIN, headlineOf, productOf, resultOf, RUNS } from "./results.ts";

/** The rows of the README: those by which a newcomer chooses a store. */
const HEADLINES: readonly (readonly [title: string, run: string, row: string])[] = [
  ["durable puts of four processes, 8 at a time each", "usual", "rate, young: only puts"],
  ["the same, warm", "usual", "rate, warm: only puts"],
  ["transactions of four warm processes", "usual", "rate, warm: transactions over two keys"],
  ["the slowest of these transactions", "usual", "worst call, warm: transactions over two keys"],
  ["sums by month over 10,000 invoices", "reports", "sums by month, with include"],
  ["shop: the median request", "shop", "median wait of a request"],
  ["shop: the 90th percentile", "shop", "90th percentile"],
  ["shop: processor time of a request", "shop", "processor time of a request"],
  ["shop: memory of all processes", "shop", "memory of all processes"],
  ["one worker, one job at a time", "queue", "300 waiting, 1 × concurrency 1"],
  ["four workers, 16 jobs each", "queue", "300 waiting, 4 × concurrency 16"],
  ["from the start of Node.js to the first write", "open", "existing folder: start to first put"],
];

/** The table of the README, above its command and its machines. */
export function headlines(): string {
  const lines = HEADLINES.map(([title, run, name]) => cellsOf(title, headlineOf(run, name)));
  const runs = [...new Set(HEADLINES.map(([, run]) => run))];
  const machines = new Set(
    runs.map((run) => resultOf(run)).map(({ cpu, node }) => `${cpu}, Node.js ${node}`),
  );
  const origin = `\`npm run figures -- ${runs.join(" ")}\` on ${[...machines].join(" and ")}`;
  const table = markdownOf(["", "Holdfast", "beside"], lines);
  return `${table}\n\nEach figure here and in the chart is the median of at least ${HEADLINE_ROUNDS_MIN} rounds of ${origin}.`;
}

/** The rows of a run whose names match, below its command and its machine. */
export function tableOfRun(run: string, names?: RegExp): string {
  const { cpu, node, rows } = resultOf(run, names);
  const lines = rows.map((row) => [
    ...cellsOf(row.row, row),
    // JSON has null for a ratio to zero.
    typeof row.ratio === "number" ? `${figureOf(row.ratio)}×` : "",
    String(row.runs),
  ]);
  const table = markdownOf(["", "Holdfast", "beside", "ratio", "rounds"], lines);
  return `\`npm run bench -- ${RUNS.get(run)}\` on ${cpu}, Node.js ${node}:\n\n${table}`;
}

function cellsOf(title: string, { ours, unit, peers }: Row): readonly string[] {
  const theirs = Object.entries(peers).map(([peer, value]) => `${productOf(peer)} ${figureOf(value)}`);
  return [title, `${figureOf(ours)} ${unit}`, theirs.join("; ")];
}

function markdownOf(heads: readonly string[], lines: readonly (readonly string[])[]): string {
  return [heads, heads.map(() => "---"), ...lines].map((cells) => `| ${cells.join(" | ")} |`).join("\n");
}
