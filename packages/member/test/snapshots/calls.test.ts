import { expect, test } from "vitest";
import { listed, withPast } from "./past-rig.ts";

test("snapshots are listed oldest first, and a bookmark has the identity of its snapshot", () =>
  withPast(async ({ here, there }) => {
    const taken = [await here.snapshot("z"), await there.snapshot("before 10:30 - v1.0_b")] as const;
    const marks = [await here.bookmark("z", "one"), await here.bookmark("#one", "#two")];

    expect(await there.snapshots()).toEqual(taken);
    expect(await there.at("z").info()).toEqual(taken[0]);
    expect(taken[0].guid).toMatch(/^[0-9a-f]{32}$/);
    expect(marks).toEqual(["one", "two"].map((name) => ({ ...taken[0], name, holds: undefined })));
    await there.destroyBookmark("one");
    expect(await here.bookmarks()).toEqual(marks.slice(1));
  }));

test("several datasets get their snapshots together or not at all", () =>
  withPast(async ({ server: { member }, here }) => {
    const orders = await member.createDataset("orders");
    await orders.snapshot("taken");

    await expect(member.snapshot(["main", "orders"], "taken")).rejects.toThrow(
      'the snapshot "orders@taken" already exists',
    );
    await expect(member.snapshot(["main", "absent"], "both")).rejects.toThrow('there is no dataset "absent"');
    expect(await here.snapshots()).toEqual([]);
    expect(await member.snapshot(["orders", "main", "orders"], "both")).toEqual([
      await orders.at("both").info(),
      await here.at("both").info(),
    ]);
  }));

test("a snapshot stays until each of its holds is released (V13)", () =>
  withPast(async ({ here, there }) => {
    await here.snapshot("monday");
    for (const tag of ["backup", "audit", "audit"]) await here.hold("monday", tag);
    await there.release("monday", "audit");
    await there.release("monday", "audit");

    await expect(there.destroySnapshot("monday")).rejects.toMatchObject({
      code: "ERR_HOLDFAST_SNAPSHOT_HELD",
      message: expect.stringContaining("backup"),
    });
    await there.release("monday", "backup");
    await there.destroySnapshot("monday");
    expect(await here.snapshots()).toEqual([]);
  }));

test("a mistaken call says what is wrong, and changes nothing", () =>
  withPast(async ({ server: { member }, here }) => {
    const monday = await here.snapshot("monday");
    await here.bookmark("monday", "sent");
    const tuesday = await here.snapshot("tuesday");
    const [guid, signal] = ["0".repeat(32), AbortSignal.abort()];
    const mistakes: readonly (readonly [() => Promise<unknown>, string])[] = [
      [() => here.snapshot("main@x"), "name must be 1 to 160 letters"],
      [() => here.snapshot("x".repeat(161)), "name must be 1 to 160 letters"],
      [() => here.snapshot("x", { signal }), "was cancelled"],
      [() => here.snapshot("x", { signal }), "was cancelled"],
      [() => member.snapshot([], "x"), "at least one dataset"],
      [() => here.hold("monday", ""), "tag must be"],
      [() => here.hold("sunday", "x"), 'there is no snapshot "main@sunday"'],
      [() => here.destroySnapshot("monday", { guid }), `has the GUID ${guid}`],
      [() => here.destroySnapshot("#sent"), "is a bookmark"],
      [() => here.destroyBookmark("monday"), 'there is no bookmark "main#monday"'],
      [() => here.bookmark("tuesday", "sent"), 'the bookmark "main#sent" already exists'],
      [() => here.at("sunday").get("k"), 'there is no snapshot "main@sunday"'],
      [() => here.at("monday").get("k", { signal }), "was cancelled"],
      [
        () => listed(here.changes({ from: "#lost", to: "monday", limit: 0 })),
        'there is no bookmark "main#lost"',
      ],
      [() => listed(here.changes({ from: "monday", fromGuid: guid, to: "tuesday" })), "has the GUID"],
      [() => listed(here.changes({ from: "monday" } as never)), "to must be a string"],
    ];

    for (const [call, complaint] of mistakes) await expect(call()).rejects.toThrow(complaint);

    expect(await here.snapshots()).toEqual([monday, tuesday]);
  }));
