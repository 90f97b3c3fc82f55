/* The driver of the long runs on one volume. It owns the volume, the processes and the exit code. A run brings its load and its faults. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { type MemberProcess, startMember } from "@holdfast/demo/member-process";
import { type Child, startModule } from "@holdfast/processes";
import { makeVolume, openVolume, type Volume } from "holdfast";
import { FaultyDisk } from "../../nbdkit.ts";
import { PATIENCE_MS } from "../../until.ts";
import { Verdict } from "./verdict.ts";

/** The volume of a run. */
export interface SoakPlan {
  readonly label: string;
  readonly sizeMib: number;
  /** True if nbdkit serves it. */
  readonly isNbd?: boolean;
}

/** Plays a run, removes all that it has started, and returns its exit code. */
export async function runSoak(
  { label, sizeMib, isNbd }: SoakPlan,
  play: (soak: Soak) => Promise<void>,
): Promise<number> {
  const folder = await mkdtemp(join(tmpdir(), "holdfast-soak-"));
  const path = join(folder, "volume.hf");
  let disk: FaultyDisk | undefined;
  try {
    await makeVolume(path, { sizeBytes: BigInt(sizeMib) << 20n, label });
    if (isNbd === true) disk = await FaultyDisk.start(path);
    await using soak = new Soak(disk?.url ?? path);
    await play(soak);
    return soak.verdict.hasFailed ? 1 : 0;
  } finally {
    await disk?.stop();
    await rm(folder, { recursive: true, force: true });
  }
}

/** A run that is under way. */
export class Soak {
  readonly url: string;
  readonly verdict: Verdict = new Verdict((finding) => console.error(`wrong: ${finding}`));
  readonly #children: Pick<Child, "stop">[] = [];

  constructor(url: string) {
    this.url = url;
  }

  open(): Promise<Volume> {
    return openVolume(this.url, { openTimeoutMs: PATIENCE_MS });
  }

  /** Starts a module with the volume as its argument. */
  start<Order extends object | string, Answer>(program: URL): Child<Order, Answer> {
    const child: Child<Order, Answer> = startModule(fileURLToPath(program), [this.url], {
      stdio: ["ignore", "ignore", "inherit", "ipc"],
    });
    this.#children.push(child);
    return child;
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
