import { expect, test } from "vitest";
import { type CrewMember, hasNbdkit, placeOnLoopback, until } from "../src/index.ts";
import { freshVolume, startCrew, startDisk, startOnDisks } from "./stage.ts";

// Skipped where nbdkit is not installed (Debian: nbdkit).
const testOnDisks = hasNbdkit() ? test : test.skip;

/** "made", or the code of the refusal. */
async function create(member: CrewMember): Promise<string> {
  try {
    await member.ask({ kind: "create-dataset", name: "late" });
    return "made";
  } catch (error) {
    return (error as Error).message;
  }
}

testOnDisks(
  "a server whose writes fail is replaced, acknowledges nothing more, and serves no more",
  async () => {
    const { crew, server, disk, others } = await startOnDisks();

    await disk.failWrites();
    const told = create(server);
    const next = await crew.server(others);
    await crew.goOn(others);

    // Its member repeats the request to the next server, unless a write of its own has failed by then.
    expect([await told, await create(next)].join(", ")).toMatch(
      /^(ERR_HOLDFAST\w+, made|made, ERR_HOLDFAST_DATASET_EXISTS)$/,
    );
    expect(server.isAlive).toBe(true);
    await disk.recover();
    await crew.goOn(others);
    expect(await crew.verdict(others[0])).toEqual([]);
  },
);

testOnDisks(
  "a change that a server cannot write is made by the next one, if its member is idle",
  async () => {
    const { crew, server, disk, others } = await startOnDisks({ isLoaded: false });

    await disk.failWrites();

    expect(await create(server)).toBe("made");
    expect(await create(await crew.server(others))).toBe("ERR_HOLDFAST_DATASET_EXISTS");
  },
);

testOnDisks("a server one of whose writes fails does not try it again", async () => {
  const { crew, server, disk, others } = await startOnDisks();

  await disk.failWrites();
  await until("it serves no more", async () => (await server.ask({ kind: "report" })).isServing === false);
  await disk.recover();

  await crew.server(others);
  await crew.goOn(others);
  expect(await crew.verdict(others[0])).toEqual([]);
});

testOnDisks(
  "a server whose flush fails once, and would succeed the next time, serves no more, and acknowledged nothing that is not there",
  async () => {
    const path = await freshVolume();
    const disk = await startDisk(path, { hasVolatileCache: true, hasFlushFaults: true });
    const crew = await startCrew([1, 2].map(() => placeOnLoopback(disk.url)));
    await crew.load();

    disk.failNextFlush();
    await until("a flush has failed", () => disk.failedFlushesCount > 0);
    await disk.losePower();
    await crew.end();

    await disk.restart();
    await crew.add(placeOnLoopback(disk.url)).joined();
    expect(await crew.verdict()).toEqual([]);
  },
);

testOnDisks("a server whose reads fail is replaced, and no other one is fooled", async () => {
  const { crew, server, disk, others } = await startOnDisks();

  await disk.failReads();
  await crew.server(others);
  await crew.goOn(others);
  await disk.recover();

  await crew.goOn(others);
  expect(server.isAlive).toBe(true);
  expect(await crew.verdict(others[0])).toEqual([]);
});
