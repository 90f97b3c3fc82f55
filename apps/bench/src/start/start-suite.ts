/*
 * Start: whole commands through a running member, beside a Node.js that does nothing.
 */
import { execFileSync } from "node:child_process";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { start, Transcript } from "@holdfast/processes";
import { installPackage } from "@holdfast/real-faults";
import { makeVolume } from "holdfast";
import { measuredEnvironment } from "../programs.ts";
import { type Measure, measureRow, type Row } from "../contest.ts";
import { withDirectory } from "../scratch.ts";

/** Work of the start suite. */
export interface StartSizes {
  readonly rounds: number;
  /** The command as it is installed; by default it is bundled first. */
  readonly command?: string | undefined;
}

const BARE = "node -e 0";

/** Measures the start rows. */
export function measureStart({ rounds, command }: StartSizes): Promise<readonly Row[]> {
  return withDirectory(async (directory) => {
    const installed = command ?? (await installPackage(directory));
    const modules = join(dirname(createRequire(import.meta.url).resolve("holdfast")), "main.js");
    const url = join(directory, "volume");
    await makeVolume(url, { sizeBytes: 16n << 20n });
    const member = start([process.execPath, installed, "run", url, "--log-level", "error"], {
      stdio: ["ignore", "pipe", "inherit"],
    });
    try {
      await new Transcript(member.process.stdout).firstLine();
      const shared = { unit: "ms", isLowerBetter: true, runs: rounds, peers: { [BARE]: timeOf("-e", "0") } };
      const goals = { [BARE]: 0.5 };
      return [
        await measureRow({
          ...shared,
          row: "holdfast put, installed",
          ours: timeOf(installed, "put", url, "ada", "1815"),
        }),
        await measureRow({
          ...shared,
          goals,
          row: "holdfast get, installed",
          ours: timeOf(installed, "get", url, "ada"),
        }),
        await measureRow({
          ...shared,
          goals,
          row: "holdfast get, in the repository",
          ours: timeOf(modules, "get", url, "ada"),
        }),
      ];
    } finally {
      await member.stop("SIGTERM");
    }
  });
}

function timeOf(...args: readonly string[]): Measure {
  const env = measuredEnvironment();
  return () => {
    const startMs = performance.now();
    execFileSync(process.execPath, args, { env });
    return Promise.resolve(performance.now() - startMs);
  };
}
