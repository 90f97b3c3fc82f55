/* The tables of the pages, in Markdown. */
import type { Row } from "../contest.ts";
import { figureOf, productOf, resultOf, RUNS } from "./results.ts";

/** The rows of the README: the best and the worst, in a newcomer's words. */
const HEADLINES: readonly (readonly [title: string, run: string, row: RegExp])[] = [
  ["full load, warm: the slowest transaction", "mixes", /^worst call, warm: transactions over two keys$/],
  ["800 calls a second: the median get", "light", /median get$/],
  ["the median put", "light", /median put$/],
  ["the 99th percentile of a put", "light", /p99 of a put$/],
  ["processor time", "light", /^seconds.*processor time$/],
  ["memory of all processes", "light", /memory$/],
  ["20 calls a second: processor time", "light", /^20 calls.*processor time$/],
  ["how often a thread wakes", "light", /^20 calls.*wakes$/],
  ["one worker, one job at a time", "queue", /^300 waiting, 1 × concurrency 1$/],
  ["four workers, 16 jobs each", "queue", /^300 waiting, 4 × concurrency 16$/],
  ["from the start of Node.js to the first write", "open", /^existing folder/],
  ["200 keys on disk", "open", /^200 keys/],
];

/** The table of the README. */
export function headlines(): string {
  const lines = HEADLINES.flatMap(([title, run, names]) =>
    resultOf(run, names).rows.map((row) => cellsOf(title, row)),
  );
  return markdownOf(["", "Holdfast", "beside"], lines);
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
  return [heads, heads.map(() => "---"), ...lines]
    .map((cells) => `| ${cells.map((cell) => cell.replaceAll("|", String.raw`\|`)).join(" | ")} |`)
    .join("\n");
}
