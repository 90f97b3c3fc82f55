/* The driver of the long runs on one volume. It owns the volume, the processes and the exit code. A run brings its load and its faults. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type MemberProcess, startMember } from "@holdfast/demo/member-process";
import type { Child } from "@holdfast/processes";
import { makeVolume } from "holdfast";

/** The volume of a run. */
export interface SoakPlan {
  readonly label: string;
  readonly sizeMib: number;
}

/** Plays a run, removes all that it has started, and returns its exit code. */
export async function runSoak(
  { label, sizeMib }: SoakPlan,
  play: (soak: Soak) => Promise<void>,
): Promise<number> {
  const folder = await mkdtemp(join(tmpdir(), "holdfast-soak-"));
  const path = join(folder, "volume.hf");
  try {
    await makeVolume(path, { sizeBytes: BigInt(sizeMib) << 20n, label });
    await using soak = new Soak(path);
    await play(soak);
    return soak.hasFailed ? 1 : 0;
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** A run that is under way. */
export class Soak {
  readonly url: string;
  hasFailed = false;
  readonly #children: Pick<Child, "stop">[] = [];

  constructor(url: string) {
    this.url = url;
  }

  /** Reports each finding at once. One fails the run. */
  report(findings: readonly string[]): void {
    for (const finding of findings) console.error(`wrong: ${finding}`);
    this.hasFailed ||= findings.length > 0;
  }

  async startMember(name: string): Promise<MemberProcess> {
    const member = await startMember(this.url, name);
    this.#children.push(member.child);
    return member;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#children.map((child) => child.stop("SIGKILL")));
  }
}
