/* The rules of following (docs/internals/protocols/served-ranges.md), between two stores without members. */
import { describe, expect, test } from "vitest";
import { FEED_BYTES, FollowingRig } from "./following-rig.ts";
import { openMember } from "./world.ts";

describe.each(["file", "request"] as const)("a follower that reads the feed by %s", (route) => {
  test("sees no write before its check has passed (D31)", async () => {
    const rig = await FollowingRig.start(route);
    const [reached, passed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    rig.host.checkCommitted = () => {
      reached.resolve();
      return passed.promise;
    };

    const put = rig.put("new");
    await reached.promise;

    expect(await rig.read()).toEqual({ value: "old", route });
    passed.resolve();
    await put;
  });

  test.each(["new", undefined])("sees a write as soon as it is answered: %s (D32, D33)", async (value) => {
    const rig = await FollowingRig.start(route);

    await rig.put(value);

    expect(await rig.read()).toEqual({ value, route });
  });

  test("ships its reads while its lease is over (D34)", async () => {
    const rig = await FollowingRig.start(route);

    rig.guest.isLeaseValid = false;

    expect(await rig.read()).toEqual({ value: "old", route: "shipped" });
  });

  test("sees the write of a member that has taken the server's lock (D35)", async () => {
    const rig = await FollowingRig.start(route);

    await rig.put("elsewhere", openMember(rig.server, 3n));

    expect(await rig.read()).toEqual({ value: "elsewhere", route: "shipped" });
  });

  test("stops following when it leaves its server (D36)", async () => {
    const rig = await FollowingRig.start(route);

    rig.guest.store.leaveServer();

    expect(await rig.read()).toEqual({ value: "old", route: "shipped" });
  });

  test("sees the writes from before its start (D38)", async () => {
    const rig = await FollowingRig.start(route);

    expect(await rig.read()).toEqual({ value: "old", route });
  });

  test("keeps up through laps of the ring, flushes and merges", async () => {
    const rig = await FollowingRig.start(route);

    for (const letter of "abcdefghij") {
      const value = letter.repeat(FEED_BYTES / 4);
      await rig.put(value);
      await rig.host.store.flush();
      await rig.server.compact();
      expect(await rig.read()).toEqual({ value, route });
    }
  });

  test("asks the server when the ring has lapped it (D40)", async () => {
    const rig = await FollowingRig.start(route);

    for (const letter of "abcde") await rig.put(letter.repeat(FEED_BYTES / 4));
    await rig.put("new");

    expect(await rig.read()).toEqual({ value: "new", route: "shipped" });
  });

  test("sees a write that is too long for the ring", async () => {
    const rig = await FollowingRig.start(route);
    const value = "x".repeat(FEED_BYTES);

    await rig.put(value);

    expect(await rig.read()).toEqual({ value, route: "shipped" });
  });
});

test("a follower turns to requests when the server cannot write the file (D37)", async () => {
  const rig = await FollowingRig.start("file");
  rig.files.isFull = true;

  await rig.put("new");

  expect(await rig.read()).toEqual({ value: "new", route: "request" });
});
