import { utf8 } from "@holdfast/environment";
import { expect, test } from "vitest";
import { textOf } from "../world/member-world.ts";
import { begin, changesOf, complete, contentOf, guidOf, items, pause, play } from "./receive-rig.ts";

const DIVERGED = { code: "ERR_HOLDFAST_RECEIVE_DIVERGED" };
const READ_ONLY = { code: "ERR_HOLDFAST_DATASET_READ_ONLY" };

test("a reader with cached locks sees nothing of a stream before its acceptance, and all of it after (I6)", () =>
  play(async ({ server, user }) => {
    await complete(begin(user, 1), items(9, "old"));
    const copies = [await server.member.dataset("copy"), await user.member.dataset("copy")];
    const next = { ...items(12, "new"), k103: undefined };
    const receiver = await begin(user, 2);
    await receiver.write(changesOf(next));
    for (const copy of copies) expect(await contentOf(copy)).toEqual(items(9, "old"));

    await receiver.accept({ nextId: 77n });

    for (const copy of copies) {
      expect(await contentOf(copy)).toEqual(next);
      expect(await contentOf(copy.at("s1"))).toEqual(items(9, "old"));
      expect(await copy.snapshots()).toMatchObject([
        { name: "s1" },
        { name: "s2", guid: guidOf(2), createdMs: 2 },
      ]);
      expect(await copy.info()).toMatchObject({ nextId: 77n, isPlaceholder: false });
    }
  }));

test("staged segments outlive their writer and its server, also with the longest keys (I1)", () =>
  play(async ({ server, user }) => {
    const content = Object.fromEntries(
      Object.keys(items(12, "")).map((key) => [key.padStart(1024, "k"), key]),
    );
    await (await begin(server, 1)).write(changesOf(content));
    server.host.kill();

    const resumed = await begin(user, 1);

    expect(Number(textOf(resumed.after)?.slice(-3))).toBeGreaterThan(105);
    expect(await user.member.receiving.partials()).toMatchObject([
      { toGuid: guidOf(1), after: resumed.after },
    ]);
    await complete(Promise.resolve(resumed), content);
    expect(await contentOf(await user.member.dataset("copy"))).toEqual(content);
  }));

test("the newest session wins, and the older one returns its blocks (I2)", () =>
  play(async ({ server, user }) => {
    const { grantedBlocks } = await server.member.status();
    const older = await begin(user, 1);
    const newer = await begin(server, 1);

    await expect(older.write(changesOf(items(12, "older")))).rejects.toMatchObject({
      code: "ERR_HOLDFAST_RECEIVE_SUPERSEDED",
    });

    await older.suspend();
    await complete(Promise.resolve(newer), items(1, "newer"));
    expect(await contentOf(await user.member.dataset("copy"))).toEqual(items(1, "newer"));
    expect(await server.member.status()).toMatchObject({ grantedBlocks });
  }));

test("frequent streams do not fill level 0, and each snapshot keeps its content (I4)", () =>
  play(async ({ server, user }) => {
    for (let number = 1; number <= 12; number += 1) {
      await complete(begin(user, number), items(4, `v${number}`));
      expect((await server.member.status()).levels[0]).toBeLessThanOrEqual(12);
    }

    const copy = await server.member.dataset("copy");
    for (const number of [1, 7, 12])
      expect(await contentOf(copy.at(`s${number}`))).toEqual(items(4, `v${number}`));
  }));

test("received items are changes since the snapshot before, whatever was cut meanwhile (I5)", () =>
  play(async ({ server, user }) => {
    await complete(begin(user, 1), items(3, "old"));
    const receiver = await begin(user, 2);
    await receiver.write(changesOf({ k100: undefined, k102: "new" }));
    await (await server.member.dataset()).snapshot("meanwhile");
    await receiver.accept();
    await complete(begin(user, 3), {});

    const changes = [];
    for await (const change of (await server.member.dataset("copy")).changes({ from: "s1", to: "s3" }))
      changes.push(change);

    expect(changes).toEqual(changesOf({ k100: undefined, k102: "new" }));
  }));

test("a receiving dataset takes no writes, a promoted one no streams, and a demoted one streams again (I7)", () =>
  play(async ({ server, user }) => {
    await complete(begin(user, 1), items(2, "old"));
    const copy = await server.member.dataset("copy");
    await expect(copy.put("k100", "own")).rejects.toMatchObject(READ_ONLY);
    await expect(copy.rollback("s1")).rejects.toMatchObject(READ_ONLY);
    const late = await begin(user, 2);

    await copy.promote();
    await copy.put("k100", "own");

    await expect(late.accept()).rejects.toMatchObject({ name: "ReceiveError" });
    await expect(begin(user, 2)).rejects.toMatchObject(DIVERGED);
    await copy.rollback("s1", { demote: true });
    await complete(begin(user, 2), { k101: "new" });
    expect(await contentOf(copy)).toEqual({ k100: "old", k101: "new" });
  }));

test("destroying the newest snapshot does not make the one before a base (I7)", () =>
  play(async ({ user }) => {
    await complete(begin(user, 1), items(1, "old"));
    await complete(begin(user, 2), items(2, "new"));

    await (await user.member.dataset("copy")).destroySnapshot("s2");

    await expect(begin(user, 2)).rejects.toMatchObject(DIVERGED);
  }));

test("a first stream fills a placeholder or an empty main, and nothing that is in use", () =>
  play(async ({ server, user }) => {
    const main = await server.member.dataset();
    await server.member.createDataset("a", { properties: { placeholder: true } });
    await server.member.createDataset("a/b");
    await main.put("k", "only in a journal");

    for (const name of ["main", "a/b"]) await expect(begin(user, 1, name)).rejects.toMatchObject(DIVERGED);
    await expect(begin(user, 1, "x/y")).rejects.toThrow('there is no dataset "x"');
    await main.delete("k");
    await begin(user, 1, "main");
    await user.member.receiving.discard("main");
    await main.delete("k");
    for (const name of ["main", "a"]) await complete(begin(user, 1, name), items(1, name));

    expect(await contentOf(main)).toEqual(items(1, "main"));
    expect((await user.member.datasets()).toSorted()).toEqual(["a", "a/b", "main"]);
  }));

test.each(["promoted", "destroyed", "sent something else"])(
  "an unfinished stream's space returns when its dataset is %s (I8)",
  (how) =>
    play(async ({ world, user }) => {
      const { member } = user;
      const receiver = await begin(user, 1);
      await receiver.write(changesOf(items(5, "v")));
      await receiver.suspend();
      expect(await member.receiving.partials()).toMatchObject([
        { after: utf8.encode("k104"), sizeBytes: 15 * 4096 },
      ]);

      if (how === "promoted") await (await member.dataset("copy")).promote();
      else if (how === "destroyed") await member.destroyDataset("copy");
      else await member.receiving.begin("copy", { to: { name: "other", guid: guidOf(9), createdMs: 0 } });

      await pause(world, 500);
      expect(await member.status()).toMatchObject({ itemBlocks: 0n });
    }),
);

test("a stream that fills the volume fails, keeps its beginning, and can be discarded", () =>
  play(async ({ user }) => {
    const { member } = user;
    const value = new Uint8Array(60_000);
    const receiver = await begin(user, 1);

    const writing = receiver.write(changesOf(items(600, "")).map(({ key }) => ({ key, value })));

    await expect(writing).rejects.toMatchObject({ code: "ERR_HOLDFAST_NO_SPACE" });
    await receiver.suspend();
    expect((await member.receiving.partials())[0]?.sizeBytes).toBeGreaterThan(8_000_000);
    await member.receiving.discard("copy");
    expect(await member.status()).toMatchObject({ itemBlocks: 0n });
    await (await member.dataset()).put("k", value);
  }, {}));

test("a segment that cannot be written leaves no gap in the run", () =>
  play(async ({ server, user }) => {
    let writeCount = 0;
    user.hooks.onWrite = () => {
      writeCount += 1;
      if (writeCount === 7) throw new Error("a bad sector");
    };
    const receiver = await begin(user, 1);
    await expect(receiver.write(changesOf(items(16, "v")))).rejects.toThrow("a bad sector");
    await receiver.suspend();

    await complete(begin(server, 1), items(16, "v"));

    expect(await contentOf(await server.member.dataset("copy"))).toEqual(items(16, "v"));
  }));

test("a stream with falling keys or too long a value is never accepted", () =>
  play(async ({ user }) => {
    const falling = await begin(user, 1);
    await expect(falling.write(changesOf({ b: "", a: "" }))).rejects.toThrow("must rise");
    await expect(falling.accept()).rejects.toThrow("must rise");

    const long = (await begin(user, 1)).write([{ key: utf8.encode("k"), value: new Uint8Array(500_000) }]);
    await expect(long).rejects.toMatchObject({ code: "ERR_HOLDFAST_VALUE_TOO_LONG" });
  }));

test("a receiver does not write to blocks that its member's farewell has freed", () =>
  play(async ({ user }) => {
    const receiver = await begin(user, 1);
    await receiver.write(changesOf(items(1, "v")));
    await user.member.close();
    user.hooks.onWrite = () => expect.unreachable();

    await expect(receiver.accept()).rejects.toMatchObject({ code: "ERR_HOLDFAST_CLOSED" });
  }));

test("a suspension that fails does not hide why the stream broke, and the stream resumes", () =>
  play(async ({ server, user }) => {
    const receiver = await begin(user, 1);
    await receiver.write(changesOf(items(1, "v")));
    user.hooks.onWrite = () => {
      throw new Error("a bad sector");
    };

    const broken = Promise.reject(new Error("a damaged frame")).finally(() => receiver.suspend());

    await expect(broken).rejects.toThrow("a damaged frame");
    expect(user.host.events).toContain("receive.untidy");
    user.hooks.onWrite = () => {};
    await complete(begin(server, 1), items(2, "v"));
    expect(await contentOf(await server.member.dataset("copy"))).toEqual(items(2, "v"));
  }));

test("a replica gives no ids, and after its promotion none that its source can have given (X8)", () =>
  play(async ({ user }) => {
    await (await begin(user, 1)).accept({ nextId: 77n });
    const copy = await user.member.dataset("copy");
    await expect(copy.allocateIds(1)).rejects.toMatchObject(READ_ONLY);

    await copy.promote();
    const { nextId } = await copy.info();
    await copy.promote();

    expect(nextId).toBeGreaterThanOrEqual(77n + 2n ** 35n);
    expect(await copy.allocateIds(1)).toBe(nextId);
    await copy.rollback("s1", { demote: true });
    await (await begin(user, 2)).accept({ nextId: 99n });
    await copy.promote();
    expect(await copy.allocateIds(1)).toBeGreaterThan(nextId + 2n ** 35n);
  }));
