import { expect, test } from "vitest";
import { ReplicationJobTargets } from "../src/jobs/job-targets.ts";
import { jobOf, MemoryWorld } from "./memory-world.ts";
import { type Adapt, contentOf, volumePair } from "./volume-pair.ts";

const AWAY = new Error("the host is away");

function worldWithoutTarget(): MemoryWorld {
  const world = new MemoryWorld();
  const { open } = world;
  world.open = async (side) => ((await open(side)) === world.tank ? world.tank : Promise.reject(AWAY));
  return world;
}

async function snapshotted({ tank }: MemoryWorld): Promise<readonly string[]> {
  const paths: string[] = [];
  for await (const { path, versions } of tank.datasets())
    if (versions.length > 0) paths.push(tank.nameOf(path));
  return paths;
}

const withoutTargetVolume: Adapt = (endpoint) =>
  endpoint.nameOf("").startsWith("b.hf") ? Promise.reject(AWAY) : endpoint;

test("a job takes the snapshots of its datasets while the target's host is away", async () => {
  const world = worldWithoutTarget();
  for (const path of ["home", "home/tmp", "var"]) world.tank.create(path);
  const rules = { filter: { "<": true, "tank/home/tmp": false }, mapping: { "tank/home<": "backup/people" } };

  await expect(world.run({ snapshot: true, ...rules })).rejects.toBe(AWAY);

  expect(await snapshotted(world)).toEqual(["tank/home"]);
});

test("a job takes its snapshots while the target's disk is not mounted", async () => {
  const world = Object.assign(new MemoryWorld(), {
    mountOf: async () => ({ path: "/mnt/usb/backup", point: "/" }),
  });
  const targets = new ReplicationJobTargets(jobOf({}), [
    {
      id: "usb",
      cursor: "usb",
      place: "zfs:backup",
      mountPoint: "/mnt/usb",
      bases: {},
      standing: "accepted",
    },
  ]);

  await expect(world.run({ snapshot: true }, { targets })).rejects.toThrow("nothing is mounted");

  expect(await snapshotted(world)).toEqual(["tank"]);
});

test("a dry run, a mistake and a failed hook take no snapshot without the target", async () => {
  const world = worldWithoutTarget();
  const warnings: string[] = [];

  await expect(world.run({ snapshot: true }, { isDryRun: true })).rejects.toBe(AWAY);
  await expect(world.run({ snapshot: true, target: "zfs:typo" })).rejects.toThrow("there is no typo");
  await expect(
    world.run({ snapshot: true, "before-snapshot": "exit 1" }, { warn: (text) => warnings.push(text) }),
  ).rejects.toBe(AWAY);

  expect(await snapshotted(world)).toEqual([]);
  expect(warnings).toEqual([expect.stringContaining("before-snapshot")]);
});

test(
  "the snapshots for an absent target do not fill a volume, and arrive when it is back",
  { tags: "long" },
  async () => {
    const { source, target, run } = await volumePair();
    const main = await source.dataset();
    const job = { "keep-source": "last:1" };
    await run(job);

    for (let count = 1; count <= 22; count += 1) {
      await main.put("count", String(count));
      await expect(run(job, withoutTargetVolume)).rejects.toBe(AWAY);
    }

    expect(await main.snapshots()).toHaveLength(18);
    expect(await run(job, undefined, { makesSnapshots: false })).toMatchObject({ isGood: true });
    expect(await contentOf(await target.dataset())).toEqual({ count: "22" });
  },
);
