import { expect, test } from "vitest";
import type { Dataset } from "../../src/index.ts";
import type { TestMember } from "../world/member-world.ts";
import { changesOf, contentOf, items, pause, play } from "./receive-rig.ts";

const OLD = items(8, "old");
const NEW = { ...items(10, "new"), k100: "old", k101: undefined };

/** A dataset that had OLD in the snapshot "monday", and has NEW. */
async function changed({ member }: TestMember): Promise<Dataset> {
  const dataset = await member.createDataset("d");
  await dataset.batch(changesOf(OLD));
  await dataset.snapshot("monday");
  await dataset.batch(changesOf(NEW));
  return dataset;
}

test("a rollback writes what differs, also of another member's journal, and can be undone (X10)", () =>
  play(async ({ server, user }) => {
    const written = await changed(server);
    await written.snapshot("tuesday");
    await written.at("tuesday").get("k");
    await written.put("kz", "late");
    const dataset = await user.member.dataset("d");
    const counts: number[] = [];

    await dataset.rollback("monday", { onProgress: ({ itemCount }) => counts.push(itemCount) });

    expect(await contentOf(written)).toEqual(OLD);
    expect(counts.at(-1)).toBe(10);
    await dataset.rollback("tuesday");
    await written.put("k105", "after");
    expect(await contentOf(dataset)).toEqual({ ...NEW, k105: "after" });
  }));

test("a clone is whole without its origin, and takes writes (X11)", () =>
  play(async ({ server, user }) => {
    const origin = await changed(user);
    const id = await origin.allocateIds(5);

    const clone = await origin.clone("monday", "twin");

    await server.member.destroyDataset("d", { recursive: true });
    await clone.put("k100", "own");
    expect(await contentOf(await server.member.dataset("twin"))).toEqual({ ...OLD, k100: "own" });
    expect(await clone.allocateIds(1)).toBeGreaterThanOrEqual(id + 5n);
  }));

test("a clone keeps the encoding of its values, and no property of the program", () =>
  play(async ({ user }) => {
    const origin = await changed(user);
    await origin.setProperties({ user: { "holdfast:values": "text", owner: "ada" } });

    const clone = await origin.clone("monday", "twin");

    expect((await clone.info()).user).toEqual({ "holdfast:values": "text" });
  }));

test("wrong names are refused before anything is written", () =>
  play(async ({ user }) => {
    const dataset = await changed(user);
    const options = { onProgress: () => expect.unreachable() };

    await expect(dataset.rollback("sunday", options)).rejects.toMatchObject({
      code: "ERR_HOLDFAST_SNAPSHOT_UNKNOWN",
    });
    await expect(dataset.rollback("#monday", options)).rejects.toThrow("keeps no values");
    await expect(dataset.clone("monday", "main", options)).rejects.toMatchObject({
      code: "ERR_HOLDFAST_DATASET_EXISTS",
    });
    await expect(dataset.clone("monday", "x/y", options)).rejects.toThrow('there is no dataset "x"');
  }));

test.each([
  ["rollback", "cancelled"],
  ["rollback", "killed"],
  ["clone", "cancelled"],
  ["clone", "killed"],
])("a %s that is %s leaves no trace (I8)", (what, how) =>
  play(async ({ world, server, user }) => {
    const dataset = await changed(user);
    await user.member.store.flush();
    const { itemBlocks } = await server.member.status();
    const aborter = new AbortController();
    const options = {
      signal: aborter.signal,
      onProgress: () => (how === "killed" ? user.host.kill() : aborter.abort()),
    };

    const call =
      what === "clone" ? dataset.clone("monday", "twin", options) : dataset.rollback("monday", options);
    const outcome = await Promise.race([call.catch((error: Error) => error.name), pause(world, 8000)]);

    expect(outcome).toBe(how === "killed" ? undefined : "CancelledError");
    expect(await server.member.status()).toMatchObject({ itemBlocks });
    expect(await server.member.datasets()).not.toContain("twin");
    const other = await server.member.dataset("d");
    await other.put("kz", "writable");
    expect(await contentOf(other)).toEqual({ ...NEW, kz: "writable" });
  }),
);

test("the first write after the death of a server in its own rollback succeeds", () =>
  play(async ({ world, server, user }) => {
    const dataset = await changed(server);
    await user.member.close();
    await new Promise<void>((resolve) => {
      void dataset.rollback("monday", { onProgress: () => resolve(server.host.kill()) });
    });

    const next = await (await world.begin().opening).dataset("d");
    await next.put("kz", "writable");

    expect(await contentOf(next)).toEqual({ ...NEW, kz: "writable" });
  }));

test.each([1, 9, 17, 25])("a rollback goes on when its server dies at write %i (X10)", (count) =>
  play(async ({ server, user }) => {
    const dataset = await changed(user);
    await dataset.at("monday").get("k");
    let left = count;
    server.hooks.onWrite = () => {
      left -= 1;
      if (left === 0) server.host.kill();
    };

    await dataset.rollback("monday");

    expect(server.host.isDead).toBe(true);
    expect(await contentOf(dataset)).toEqual(OLD);
  }),
);

test("the ids that were given after a snapshot do not come again after a rollback to it (X8)", () =>
  play(async ({ user }) => {
    const dataset = await changed(user);
    const first = await dataset.allocateIds(5);

    await dataset.rollback("monday");

    expect(await dataset.allocateIds(1)).toBe(first + 5n);
  }));

test("a dataset that is made read-only during a rollback does not change afterwards (X7)", () =>
  play(async ({ server, user }) => {
    const dataset = await changed(user);
    const other = await server.member.dataset("d");
    let closing: Promise<void> | undefined;

    const call = dataset.rollback("monday", {
      onProgress: () => void (closing ??= other.setProperties({ readOnly: true })),
    });

    await expect(call).rejects.toMatchObject({ facts: { reason: "read-only" } });
    await closing;
    expect(await contentOf(other)).toEqual(NEW);
    expect(await other.info()).toMatchObject({ isReadOnly: true, isRestoring: false });
  }));

test("a clone whose parent moves too deep meanwhile gets no name that cannot be opened", () =>
  play(async ({ server, user }) => {
    const dataset = await changed(user);
    await server.member.createDataset("p");
    const deep = `${"a/".repeat(31)}p`;
    let moving: Promise<void> | undefined;

    const call = dataset.clone("monday", "p/twin", {
      onProgress: () => void (moving ??= server.member.renameDataset("p", deep, { parents: true })),
    });

    await expect(call).rejects.toThrow('there is no dataset "p"');
    await moving;
    expect(await server.member.datasetInfos({ under: deep })).toHaveLength(1);
  }));
