/*
 * The durations of slow test files, so that they can start first, and so that the shares of `.ci/run` take the same time. `slow-files.json`
 * is committed, because Vitest's own cache is empty in a fresh clone and does not tell a file's short tests from its long ones.
 */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { basename, relative, sep } from "node:path";
import { fileURLToPath } from "node:url";
import type { Reporter, TestModule, TestSpecification, Vitest } from "vitest/node";

type Kind = "short" | "long" | "faults";

interface Duration {
  readonly path: string;
  readonly seconds: number;
}

const ROOT = new URL("../../", import.meta.url);
const TABLE = new URL("slow-files.json", import.meta.url);
const RECORDED: Record<Kind, Record<string, number>> = JSON.parse(readFileSync(TABLE, "utf8"));

/** A quicker file delays the end of a run little, wherever it starts. */
const SLOW_SECONDS = 10;
const PRINTED_COUNT = 10;

/** The recorded duration of the file's tests in this run, or 0 for a file that is not recorded as slow. */
export function recordedSeconds({ moduleId, project }: TestSpecification | TestModule): number {
  return kindsOf(project.vitest).reduce((sum, kind) => sum + (RECORDED[kind][pathOf(moduleId)] ?? 0), 0);
}

/** Prints the slowest files of a run. With `RECORD_SLOW_FILES=1` it also updates the table. */
export class SlowestFiles implements Reporter {
  #kindToRecord: Kind | undefined;

  onInit(vitest: Vitest): void {
    if (process.env["RECORD_SLOW_FILES"] !== "1") return;
    const kinds = kindsOf(vitest);
    if (kinds.length > 1)
      throw new Error("RECORD_SLOW_FILES needs `npm test`, `npm run test:long` or `npm run faults`");
    [this.#kindToRecord] = kinds;
  }

  onTestRunEnd(modules: readonly TestModule[]): void {
    const durations = modules
      .map((module) => {
        const { collectDuration, duration } = module.diagnostic();
        return { module, path: pathOf(module.moduleId), seconds: (collectDuration + duration) / 1000 };
      })
      .toSorted((a, b) => b.seconds - a.seconds);
    if (this.#kindToRecord !== undefined) record(this.#kindToRecord, durations);
    if (durations.length < 2) return;
    const lines = durations.slice(0, PRINTED_COUNT).map(({ module, path, seconds }) => {
      const isMissing = seconds >= SLOW_SECONDS && recordedSeconds(module) === 0;
      return `${seconds.toFixed(1).padStart(7)} s  ${path}${isMissing ? "  (not in slow-files.json)" : ""}\n`;
    });
    process.stdout.write(`The slowest files:\n${lines.join("")}\n`);
  }
}

/** Files that did not run keep their entries, unless they are gone. */
function record(kind: Kind, durations: readonly Duration[]): void {
  const table = new Map(Object.entries(RECORDED[kind]));
  for (const { path, seconds } of durations) table.set(path, Math.round(seconds));
  RECORDED[kind] = Object.fromEntries(
    [...table]
      .filter(([path, seconds]) => seconds >= SLOW_SECONDS && existsSync(new URL(path, ROOT)))
      .toSorted(([a], [b]) => (a < b ? -1 : 1)),
  );
  writeFileSync(TABLE, `${JSON.stringify(RECORDED, undefined, 2)}\n`);
}

function kindsOf({ config }: Vitest): readonly Kind[] {
  if (basename(config.root) === "real-faults") return ["faults"];
  const [filter] = config.tagsFilter ?? [];
  if (filter === "long") return ["long"];
  return filter === "!long" ? ["short"] : ["short", "long"];
}

function pathOf(moduleId: string): string {
  return relative(fileURLToPath(ROOT), moduleId).replaceAll(sep, "/");
}
