import { expect, test } from "vitest";
import { MemberWorld } from "../world/member-world.ts";

test.each([
  ["storeLimits", "memtableByteMax", "memtableBytesMax"],
  ["objectLimits", "extentByteMax", "extentBytesMax"],
  ["receiveLimits", "segmentBlock", "segmentBlocks"],
  ["fillLimits", "stallMS", "stallMs"],
  ["compactorLimits", "levelZeroMx", "levelZeroMax"],
])("a misspelt field of %s is refused, and not ignored", async (option, field, meant) => {
  const world = await MemberWorld.format();

  await expect(world.open({ [option]: { [field]: 4 } })).rejects.toThrow(
    new TypeError(`${option} has no "${field}": did you mean "${meant}"?`),
  );
});

test("a limit of another option is refused, and not ignored", async () => {
  const world = await MemberWorld.format();
  const limits = { memtableBytesMax: 64 * 1024, segmentBlocks: 3 };

  await expect(world.open({ storeLimits: limits })).rejects.toThrow('storeLimits has no "segmentBlocks"');
});
