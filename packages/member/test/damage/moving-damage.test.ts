import { expect, test } from "vitest";
import { DamagedVolume, numbersTo } from "./damaged-volume.ts";

test("a server does not give up other rows than the listed ones, even equally many", async () => {
  const volume = await DamagedVolume.format();
  await volume.write("only", numbersTo(200));
  const listed = volume.damage("only", 50, "unreadable");

  const problem = await volume.run(async (_, { member: { damage } }) => {
    const [segment = 0n] = await damage.segmentsAt(volume.dataBlocksWith("only", 50));
    const loss = await damage.examine(segment);
    expect(volume.damage("only", 120, "unreadable")).toHaveLength(listed.length);
    return loss && (await damage.repair(segment, loss));
  });

  expect(problem).toContain("its damage has changed");
});
