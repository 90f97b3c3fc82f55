import { PATIENCE_MS, until } from "../../until.ts";

/** The findings of a run. Each is reported at once, and one fails the run. */
export class Verdict {
  hasFailed = false;
  readonly #report: (finding: string) => void;

  constructor(report: (finding: string) => void) {
    this.#report = report;
  }

  add(findings: readonly string[]): void {
    for (const finding of findings) this.#report(finding);
    this.hasFailed ||= findings.length > 0;
  }

  /** The free blocks may have shrunk by the slack, and no more. */
  expectLevelSpace(before: number, after: number, slackBlocks: number): void {
    if (before - after > slackBlocks) this.add([`${before - after} blocks fewer are free than at first`]);
  }

  expectSpaceToAddUp(parts: readonly number[], totalBlocks: number): void {
    const sum = parts.reduce((total, part) => total + part);
    if (sum !== totalBlocks)
      this.add([`the parts of the status are ${sum} blocks, and the volume has ${totalBlocks}`]);
  }

  /** An opening may only be refused for the blocks of a process that stands still. Any other error is a finding. */
  excusesOpening(error: string, stoppedCount: number): boolean {
    const isExcused = stoppedCount > 0 && error.includes("dead members may still write");
    if (!isExcused) this.add([error]);
    return isExcused;
  }
}

interface Status {
  readonly freeBlocks: bigint;
  readonly quarantinedBlocks: bigint;
  readonly members: readonly unknown[];
}

/** The free blocks, once the quarantine is empty and the dead members are gone. @throws Error if that does not happen. */
export function settledFreeBlocks(
  volume: { status(): Promise<Status> },
  membersMax: number = Infinity,
  patienceMs: number = PATIENCE_MS,
): Promise<number> {
  const look = async (): Promise<number | false> => {
    const { freeBlocks, quarantinedBlocks, members } = await volume.status();
    return quarantinedBlocks === 0n && members.length <= membersMax && Number(freeBlocks);
  };
  return until("an empty quarantine, and no dead member", look, patienceMs);
}
