/* Yarn's Plug'n'Play gives programs file handles that cannot flush. `npm run soak -- managers` tries Yarn itself. */
import { newFolder, Program } from "@holdfast/workplace";
import { expect, test } from "vitest";

test("a database is created and backed up where FileHandle.sync is not implemented", async () => {
  const before = `
    const probe = await process.getBuiltinModule("node:fs").promises.open(process.execPath);
    for (const name of ["sync", "datasync"])
      Object.getPrototypeOf(probe)[name] = () => { throw new Error("Method not implemented."); };
    await probe.close();`;
  const text = `
    const db = await open(folder);
    await db.put("ada", 1815);
    await db.backup(folder + ".backup");
    console.log(await db.get("ada"));`;

  const program = new Program(await newFolder(), text, { before });

  expect(await program.line()).toBe("1815");
  expect(await program.exit()).toBe(0);
});
