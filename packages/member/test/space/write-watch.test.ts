import { MemoryDevice } from "@holdfast/memory-ports";
import { expect, test } from "vitest";
import { WriteWatch } from "../../src/space/write-watch.ts";

const BLOCK = new Uint8Array(4096);

function watched(): { readonly device: MemoryDevice; readonly watch: WriteWatch } {
  const device = new MemoryDevice(16 * 4096);
  return { device, watch: new WriteWatch(device, { startBytes: 4096n, endBytes: 8192n }) };
}

test("a write is under way until it ends", async () => {
  const { watch } = watched();

  const write = watch.device.write(4096n, BLOCK, { isDurable: true });
  const during = watch.isWriting;
  await write;

  expect([during, watch.isWriting, watch.hasFailed]).toEqual([true, false, false]);
});

test("a write that failed is remembered for ever, and told to its caller (B3)", async () => {
  const { device, watch } = watched();
  device.onWrite = () => {
    throw new Error("timed out");
  };
  await expect(watch.device.write(4096n, BLOCK, { isDurable: true })).rejects.toMatchObject({
    code: "ERR_HOLDFAST_DEVICE_WRITE",
  });
  device.onWrite = () => {};

  await watch.device.write(4096n, BLOCK, { isDurable: true });

  expect([watch.hasFailed, watch.isWriting]).toEqual([true, false]);
});

test("a write that was refused for want of space will not land; any other that failed may", async () => {
  const { device, watch } = watched();
  const attempt = async (code: string): Promise<boolean> => {
    device.onWrite = () => {
      throw Object.assign(new Error("refused"), { code });
    };
    await expect(watch.device.write(4096n, BLOCK, { isDurable: true })).rejects.toThrow();
    return watch.mayStillLand;
  };

  expect([await attempt("ENOSPC"), await attempt("EIO"), await attempt("ENOSPC")]).toEqual([
    false,
    true,
    true,
  ]);
});

test("a write that was sent again may land twice: it succeeds, and its blocks are in doubt (B3)", async () => {
  const { device, watch } = watched();
  device.onWrite = () => "part";
  let count = 0;
  const repeated = (): void => void (count += 1);

  await watch.device.write(4096n, BLOCK, { isDurable: true, repeated });

  expect([count, watch.hasFailed]).toEqual([1, true]);
  expect(watch.doubtful.split({ start: 0n, lengthBlocks: 3 }).doubtful).toEqual([
    { start: 1n, lengthBlocks: 1 },
  ]);
});

test("a write that failed where no blocks are granted taints none", async () => {
  const { device, watch } = watched();
  device.onWrite = () => {
    throw new Error("refused");
  };

  for (const offset of [0n, 8192n])
    await expect(watch.device.write(offset, BLOCK, { isDurable: true })).rejects.toThrow();

  expect(watch.hasFailed).toBe(false);
});

test("a flush that failed leaves open what became of the writes before it (B3)", async () => {
  const { device, watch } = watched();
  device.flush = () => Promise.reject(new Error("refused"));
  await watch.device.write(4096n, BLOCK, { isDurable: false });

  await expect(watch.device.flush()).rejects.toThrow("refused");
  expect(watch.doubtful.split({ start: 0n, lengthBlocks: 3 }).doubtful).toEqual([
    { start: 1n, lengthBlocks: 1 },
  ]);

  expect([watch.hasFailed, watch.isWriting]).toEqual([true, false]);
});
