/*
 * Guards what docs/reference/space.md promises of memory, by the peak of processes that load one folder under a limit. It needs root
 * and the memory controller of Linux, and fails if a process is killed. An argument names a built clone to measure.
 */
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { parseArgs } from "node:util";
import { start } from "@holdfast/processes";
import { GROUPS, installPackage, moduleBeside, ownGroupOfVersion1 } from "@holdfast/real-faults";
import { measuredEnvironment, programPath } from "../programs.ts";
import { withDirectory } from "../scratch.ts";
import { commandIn } from "../shop/choices.ts";
import type { Load } from "./load-process.ts";

const MIB = 2 ** 20;
const SAMPLE_MS = 20;

const { values: given, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    limit: { type: "string", default: "512" },
    megabytes: { type: "string", default: "200" },
    processes: { type: "string", default: "1,2,4" },
    values: { type: "string", default: "100,50000,4000000" },
    backup: { type: "boolean", default: false },
  },
});
const isVersion1 = existsSync(join(GROUPS, "memory/memory.limit_in_bytes"));

await withDirectory(async (directory) => {
  const [checkout] = positionals;
  const module = moduleBeside(checkout === undefined ? await installPackage(directory) : commandIn(checkout));
  for (const megabytes of numbersOf(given.megabytes))
    for (const count of numbersOf(given.processes))
      for (const valueBytes of numbersOf(given.values)) {
        const outcome = await peakOf(count, { module, valueBytes, totalBytes: (megabytes * 1e6) / count });
        process.stdout.write(
          `${megabytes} MB, processes: ${count}, values of ${valueBytes} bytes: ${outcome}\n`,
        );
      }
});

function numbersOf(list: string): number[] {
  return list.split(",").map(Number);
}

function peakOf(count: number, work: Omit<Load, "folder" | "backup">): Promise<string> {
  return withDirectory(async (directory) => {
    const group = join(isVersion1 ? ownGroupOfVersion1("memory") : GROUPS, basename(directory));
    const backup = given.backup ? join(directory, "backup/") : undefined;
    const load: Load = { ...work, folder: join(directory, "data"), backup };
    mkdirSync(group);
    try {
      writeFileSync(
        join(group, isVersion1 ? "memory.limit_in_bytes" : "memory.max"),
        String(Number(given.limit) * MIB),
      );
      return await runIn(group, count, load);
    } finally {
      rmdirSync(group);
    }
  });
}

async function runIn(group: string, count: number, load: Load): Promise<string> {
  // Node.js sizes its heap by the limit that it finds at its start.
  const joining = ["sh", "-c", 'echo $$ > "$0/cgroup.procs" && exec "$@"', group];
  const program = [process.execPath, programPath("memory/load-process.js"), JSON.stringify(load)];
  const children = Array.from({ length: count }, () =>
    start([...joining, ...program], { env: measuredEnvironment() }),
  );
  let peakBytes = 0;
  const sampling = setInterval(() => {
    const [, bytes] =
      /^(?:total_rss|anon) (\d+)/m.exec(readFileSync(join(group, "memory.stat"), "utf8")) ?? [];
    peakBytes = Math.max(peakBytes, Number(bytes));
  }, SAMPLE_MS);
  const endings = await Promise.all(children.map(({ ended }) => ended));
  clearInterval(sampling);
  const peak = `${Math.round(peakBytes / MIB)} MiB`;
  if (endings.every((ending) => ending === 0)) return peak;
  process.exitCode = 1;
  return `ended with ${endings.join(", ")} at ${peak}`;
}
