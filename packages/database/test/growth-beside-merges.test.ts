/* The figures are in MiB, as a folder of 1 GiB reports them while a million jobs are added. */
import { setTimeout as sleep } from "node:timers/promises";
import type { VolumePort } from "@holdfast/volume-node";
import { expect, test, vi } from "vitest";
import { Growth } from "../src/growth/growth.ts";

const MIB = 1024 * 1024;

function blocksIn(mib: number): bigint {
  return BigInt(256 * mib);
}

test.each([
  ["does not grow for the space that merges hold", { free: 229, granted: 156, available: 161 }, []],
  ["grows when its items leave less than a quarter", { free: 229, granted: 16, available: 161 }, [1536]],
  ["grows when merges leave too little for writers", { free: 51, granted: 316, available: 0 }, [1536]],
])("a large folder %s", async (_, { free, granted, available }, expected) => {
  const sizes: number[] = [];
  const space = { totalBlocks: blocksIn(1022), freeBlocks: blocksIn(free) };
  const volume = {
    sizeBytes: 1024 * MIB,
    member: {
      statfs: async () => ({ ...space, availableBlocks: blocksIn(available) }),
      status: async () => ({ ...space, grantedBlocks: blocksIn(granted) }),
    },
    grow: async ({ sizeBytes }: { sizeBytes: number }) => sizes.push(sizeBytes / MIB),
  };
  const growth = new Growth(expect.unreachable);

  growth.wrote(volume as unknown as VolumePort, MIB);
  await growth.settled();

  expect(sizes).toEqual(expected);
});

test("a slow writer does not leave a folder nearly full until it has written a megabyte", async () => {
  let freeMib = 500;
  const grow = vi.fn<() => Promise<void>>(async () => {});
  const statfs = async (): Promise<object> => ({
    totalBlocks: blocksIn(1022),
    freeBlocks: blocksIn(freeMib),
    availableBlocks: blocksIn(freeMib - 60),
  });
  const volume = { sizeBytes: 1024 * MIB, member: { statfs }, grow } as unknown as VolumePort;
  const growth = new Growth(expect.unreachable);
  growth.wrote(volume, 1);
  await growth.settled();
  freeMib = 60;
  await sleep(1100);

  growth.wrote(volume, 100_000);
  await growth.settled();

  expect(grow).toHaveBeenCalledOnce();
});
