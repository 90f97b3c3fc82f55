/*
 * One run: start a site, work on all hosts under rounds of faults, then judge the notes and check the volume. After each round all hosts
 * must be at work again, without help other than the fleet's.
 */
import { deepStrictEqual } from "node:assert";
import { copyFile, mkdtemp, readdir, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { COMMAND } from "@holdfast/demo/member-process";
import { Judge, readNotes, type Verdict, writeNote } from "@holdfast/real-faults";
import { Books } from "@holdfast/real-faults/workload";
import { openVolume, type Volume } from "holdfast";
import { Fleet } from "./fleet.ts";
import { hostFaults } from "./host-faults.ts";
import { Hub } from "./hub.ts";
import { Lab } from "./lab.ts";
import { type Report, sumOf } from "./report.ts";
import { Schedule } from "./schedule.ts";
import type { Site, SitePlan } from "./site.ts";

/** Before the site's factor: the shortest fault, the longest one of a short run, and the work between two rounds. */
const TIMES = { shortestMs: 300, longestMs: 3000, calmMs: 1000 } as const;

/** A longer run has longer faults: a fifteenth of its time, up to this. That outlasts Ceph's 20 s and the 30 s of an NBD request. */
const LONGEST_FAULT_MS = 40_000;
const RUN_PER_FAULT = 15;

/** A run with fewer answered calls of any kind, for each round, shows nothing. */
const CALLS_PER_ROUND_MIN = 2;

/** How a run goes. */
export interface RunOptions {
  /** No round begins after this time. */
  readonly durationMs: number;
  readonly seed: number;
  /** Each round begins with a fault whose kind contains this text. */
  readonly only: string;
  /** At the end, the storage loses acknowledged writes. The run must then have violations. */
  readonly isPlanted: boolean;
  readonly signal: AbortSignal;
  readonly onProgress: (text: string) => void;
}

/** Makes a run, and removes all that it started. @throws Error if the site does not start, or the run is interrupted. */
export function runCluster(plan: SitePlan, options: RunOptions): Promise<Report> {
  return Lab.with(options.signal, async (lab) => {
    const hub = await Hub.make(lab);
    options.onProgress("starting the storage");
    const report = await new Run({ lab, hub, site: await plan.start(lab, hub) }, options).make();
    if (report.violations.length === 0 || options.isPlanted) return report;
    return { ...report, keptIn: await keepLogs(lab) };
  });
}

class Run {
  readonly #lab: Lab;
  readonly #site: Site;
  readonly #options: RunOptions;
  readonly #notesPath: string;
  readonly #fleet: Fleet;
  readonly #schedule: Schedule;
  readonly #faults: Record<string, number> = {};
  readonly #violations: string[] = [];
  readonly #figures = { rounds: 0, seconds: 0, longestRecoveryMs: 0 };
  #quarantinedBytes: number | undefined;

  constructor({ lab, hub, site }: { lab: Lab; hub: Hub; site: Site }, options: RunOptions) {
    this.#lab = lab;
    this.#site = site;
    this.#options = options;
    this.#notesPath = join(lab.directory, "notes.log");
    this.#fleet = new Fleet(lab, site, this.#notesPath);
    const longestMs = Math.min(LONGEST_FAULT_MS, options.durationMs / RUN_PER_FAULT);
    this.#schedule = new Schedule({
      seed: options.seed,
      ofHosts: hostFaults(site, this.#fleet, hub),
      ofStorage: site.faults,
      only: options.only,
      shortestMs: site.timingFactor * TIMES.shortestMs,
      longestMs: Math.max(site.timingFactor * TIMES.longestMs, longestMs),
    });
  }

  async make(): Promise<Report> {
    await writeFile(this.#notesPath, "");
    await this.#holdfast("mkfs");
    await this.#withVolume((volume) => Books.create(volume));
    await this.#work()
      .catch((error: unknown) => this.#failed("the run stopped", error))
      .finally(() => this.#fleet.loseAllPower());
    this.#say("judging");
    const verdict = await this.#judge().catch((error: unknown) =>
      this.#failed("the books are unreadable", error),
    );
    const check = await this.#check();
    const backup = await this.#compareBackup();
    const activities = verdict?.activities ?? {};
    return {
      seed: this.#options.seed,
      hostCount: this.#site.hosts.length,
      fence: this.#site.fence,
      seconds: this.#figures.seconds,
      operations: sumOf(Object.values(activities).map(({ calls }) => calls)),
      activities,
      faults: this.#faults,
      longestPauseMs: verdict?.longestPauseMs ?? 0,
      longestRecoveryMs: this.#figures.longestRecoveryMs,
      longestHangMs: this.#fleet.longestHangMs,
      errors: this.#fleet.errors,
      restarts: this.#fleet.restartCount,
      quarantinedBytes: this.#quarantinedBytes,
      violations: [...(verdict?.faults ?? []), ...this.#violations],
      check,
      backup,
    };
  }

  async #work(): Promise<void> {
    this.#say("booting the hosts");
    await this.#fleet.recover();
    const beganMs = performance.now();
    do {
      await this.#round();
      this.#figures.seconds = Math.round((performance.now() - beganMs) / 1000);
    } while (performance.now() - beganMs < this.#options.durationMs);
    this.#quarantinedBytes = await this.#fleet.settleQuarantine();
    if (this.#options.isPlanted) await this.#plant();
    await this.#fleet.close();
  }

  async #round(): Promise<void> {
    await this.#lab.sleep(this.#site.timingFactor * TIMES.calmMs);
    const { faults, lengthMs } = this.#schedule.next();
    this.#say(
      `${this.#figures.seconds} s: ${faults.map(({ kind }) => kind).join(" and ")}, for ${lengthMs} ms`,
    );
    const ends: (() => Promise<void>)[] = [];
    for (const fault of faults) {
      ends.push(await fault.begin((count) => this.#schedule.pick(count)));
      this.#faults[fault.kind] = (this.#faults[fault.kind] ?? 0) + 1;
    }
    await this.#lab.sleep(lengthMs);
    for (const end of ends) await end();
    writeNote(this.#notesPath, "run", { type: "logged", text: "the faults have ended" });
    const endedMs = performance.now();
    await this.#fleet.recover();
    const recoveryMs = Math.round(performance.now() - endedMs);
    this.#figures.longestRecoveryMs = Math.max(this.#figures.longestRecoveryMs, recoveryMs);
    this.#figures.rounds += 1;
    this.#fleet.confirmDeaths();
  }

  /** As when a disk's cache, or a replica that lags, takes acknowledged writes with it in a loss of power. */
  async #plant(): Promise<void> {
    this.#say("planting a fault: the storage loses acknowledged writes");
    const thaws = this.#site.hosts.map((host) => this.#fleet.freeze(host));
    // Writes that are on their way must land before the copy.
    await this.#lab.sleep(TIMES.calmMs);
    const restore = await this.#site.remember();
    for (const thaw of thaws) thaw();
    // The first answers may be for writes that the copy has.
    for (let count = 0; count < 2; count += 1) await this.#fleet.recover();
    await this.#fleet.loseAllPower();
    await restore();
    await this.#fleet.recover();
  }

  async #judge(): Promise<Verdict> {
    const judge = new Judge();
    for await (const note of readNotes(this.#notesPath)) judge.take(note);
    const totals = await this.#withVolume(totalsOf);
    // A call may wait as long as a fault lasts. The fleet has seen each host at work after each.
    const verdict = judge.verdict(totals, Infinity);
    for (const activity of ["count", "transfer", "audit", "read", "lock", "watch"] as const) {
      const calls = verdict.activities[activity]?.calls ?? 0;
      if (calls < CALLS_PER_ROUND_MIN * (this.#figures.rounds + 1))
        this.#violations.push(`only ${calls} calls of "${activity}" were answered`);
    }
    if (this.#figures.rounds === 0) this.#violations.push("no fault was survived");
    return verdict;
  }

  async #check(): Promise<Report["check"]> {
    try {
      await this.#holdfast("check");
      return "sound";
    } catch (error) {
      this.#failed("holdfast check", error);
      return "failed";
    }
  }

  /** All hosts have closed in order, so the backup must have every write. */
  async #compareBackup(): Promise<Report["backup"]> {
    const { backup } = this.#fleet;
    if (backup === undefined) return "none";
    const copy = join(this.#lab.directory, "restored.hf");
    try {
      await this.#lab.run([process.execPath, COMMAND, "restore", backup, copy]);
      deepStrictEqual(await this.#withVolume(totalsOf, copy), await this.#withVolume(totalsOf));
      return "equal";
    } catch (error) {
      this.#failed("the restored backup", error);
      return "failed";
    }
  }

  #holdfast(command: string): Promise<string> {
    return this.#lab.run([process.execPath, COMMAND, command, this.#site.url]);
  }

  async #withVolume<T>(use: (volume: Volume) => Promise<T>, url: string = this.#site.url): Promise<T> {
    const volume = await openVolume(url, { signal: this.#lab.signal });
    try {
      return await use(volume);
    } finally {
      await volume.close();
    }
  }

  #failed(what: string, error: unknown): undefined {
    this.#lab.signal.throwIfAborted();
    const output = error instanceof Error && "stdout" in error ? String(error.stdout) : "";
    this.#violations.push(`${what}: ${String(error)}${output}`);
  }

  #say(text: string): void {
    writeNote(this.#notesPath, "run", { type: "logged", text });
    this.#options.onProgress(text);
  }
}

async function totalsOf(volume: Volume): ReturnType<Books["totals"]> {
  return await (await Books.open(volume)).totals();
}

/** Copies the logs of a lab to a new folder, and returns its path. */
export async function keepLogs({ directory }: Lab): Promise<string> {
  const kept = await mkdtemp(join(tmpdir(), "holdfast-cluster-logs-"));
  for (const name of await readdir(directory))
    if (name.endsWith(".log")) await copyFile(join(directory, name), join(kept, name));
  return kept;
}
