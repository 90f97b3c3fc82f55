import { BLOCK_BYTES, type BlockDevice } from "@holdfast/environment";
import { expect, test } from "vitest";
import { formatPlan, MemberCluster, parsePlan, planRun, runPlan } from "../src/index.ts";
import { type Simulated, simulate } from "./simulated.ts";

function cached(seed: bigint = 1n): Simulated {
  return simulate(seed, undefined, { isCached: true });
}

function fill(device: BlockDevice, block: number, isDurable: boolean): Promise<void> {
  return device.write(BigInt(block * BLOCK_BYTES), new Uint8Array(BLOCK_BYTES).fill(1), { isDurable });
}

function isFilled({ disk }: Simulated, block: number): boolean {
  const bytes = new Uint8Array(BLOCK_BYTES);
  disk.medium.read(block * BLOCK_BYTES, bytes);
  return bytes.every((byte) => byte === 1);
}

test("a loss of power keeps any subset of the dirty pages", async () => {
  const outcomes = new Set<string>();
  for (let seed = 1n; seed <= 40n; seed++) {
    const host = cached(seed);
    const { device } = host.start("a").ports;
    for (const block of [0, 1]) await host.settle(fill(device, block, false));
    host.disk.losePower();
    outcomes.add(`${isFilled(host, 0)} ${isFilled(host, 1)}`);
  }

  expect(outcomes.size).toBe(4);
});

test("a kill between a write and its sync leaves a dirty page, which another process syncs", async () => {
  const host = cached();
  const { process, ports } = host.start("a");
  const spring = (): { type: "unharmed" } => {
    process.kill();
    return { type: "unharmed" };
  };
  host.disk.setTrap({ moment: "landing", spring });

  void fill(ports.device, 0, true);
  await host.advance(20);
  expect([isFilled(host, 0), host.disk.medium.isDurable(0)]).toEqual([true, false]);

  await host.settle(fill(host.start("b").ports.device, 1, true));
  expect(host.disk.medium.isDurable(0)).toBe(true);
});

test("the kernel writes dirty pages back by itself", async () => {
  const host = cached();
  await host.settle(fill(host.start("a").ports.device, 0, false));

  await host.advance(60_000);

  expect(host.disk.medium.isDurable(0)).toBe(true);
});

test("a failed flush leaves its page readable until it is evicted, and fails the devices that were open", async () => {
  const host = cached();
  const [own, other] = [host.start("a").ports.device, host.start("b").ports.device];
  host.disk.cache?.spoil(0, 1);
  await host.settle(fill(own, 0, false));

  for (const device of [own, other, own])
    await expect(host.settle(device.flush())).rejects.toMatchObject({ code: "ERR_HOLDFAST_DEVICE_FLUSH" });
  await host.settle(host.start("c").ports.device.flush());
  expect(isFilled(host, 0)).toBe(true);

  await host.advance(5000);
  expect(isFilled(host, 0)).toBe(false);
});

test.each([
  [1, "fulfilled", true],
  [2, "rejected", false],
])("a durable write whose write-back fails %i times is %s", async (count, status, isKept) => {
  const host = cached();
  host.disk.cache?.spoil(0, count);

  const [outcome] = await host.settle(Promise.allSettled([fill(host.start("a").ports.device, 0, true)]));
  host.disk.losePower();

  expect([outcome.status, isFilled(host, 0)]).toEqual([status, isKept]);
});

test("the text of a plan keeps its cache, and an unknown mode is refused", () => {
  const plan = planRun(1n, { membersMin: 2, membersMax: 2, cache: "relaxed" });

  expect(parsePlan(formatPlan(plan))).toEqual(plan);
  expect(() => parsePlan(formatPlan(plan).replace('"relaxed"', '"lax"'))).toThrow("config.cache must be");
});

test(
  "losses of power take relaxed writes, but no more than the promise allows",
  { tags: "long" },
  async () => {
    let lostCount = 0;
    for (let seed = 1n; seed <= 20n && lostCount === 0; seed++) {
      const plan = planRun(seed, { membersMin: 2, membersMax: 2, cache: "relaxed", faults: ["power-loss"] });
      const { violations, counters } = await runPlan(plan, { cluster: new MemberCluster() });
      expect(violations, `seed ${seed}`).toEqual([]);
      lostCount = new Map(counters).get("relaxed write lost") ?? 0;
    }

    expect(lostCount).toBeGreaterThan(0);
  },
);
