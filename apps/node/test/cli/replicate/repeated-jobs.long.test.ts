import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ManualClock } from "@holdfast/memory-ports";
import { ReplicationJobStates } from "@holdfast/replication-jobs";
import { jobOf, MemoryWorld } from "@holdfast/replication-jobs/test/memory-world";
import { expect, test, vi } from "vitest";
import { runJobs } from "../../../src/cli/replicate/replicate.ts";

test.each(["receive", "open"])(
  "a target that fails to %s is tried again with the snapshots that were made for it, until it works",
  async (failing) => {
    const folder = await mkdtemp(join(tmpdir(), "hf-repeated-"));
    const [world, clock] = [new MemoryWorld(), new ManualClock()];
    world.backup.remove("");
    world.tank.write("", "text");
    let tries = 0;
    const before = (call: string): void => {
      if (call !== failing) return;
      tries += 1;
      if (tries < 4) throw new Error("the pool is full");
    };
    world.backup.before = before;
    const open: typeof world.open = async (address) => {
      const side = await world.open(address);
      if (side === world.backup) before("open");
      return side;
    };
    const snapshotsCount = async (pool: typeof world.tank): Promise<number> =>
      (await pool.dataset(""))?.versions.filter(({ kind }) => kind === "snapshot").length ?? 0;

    const running = runJobs(
      [jobOf({ every: "1h", snapshot: true, attempts: 1 }, "a")],
      { isDryRun: false, isJson: false, isQuiet: true },
      { open, clock, states: new ReplicationJobStates(folder) },
    );
    await vi.waitFor(async () => {
      await clock.advance(1000);
      expect(await snapshotsCount(world.backup)).toBe(1);
    });
    process.emit("SIGTERM", "SIGTERM");

    expect(await running).toBe(0);
    expect({ tries, made: await snapshotsCount(world.tank) }).toEqual({ tries: 4, made: 1 });
    await rm(folder, { recursive: true });
  },
);
