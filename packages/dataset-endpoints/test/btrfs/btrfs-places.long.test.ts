import { spawn } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";

import { btrfsEndpoint } from "@holdfast/dataset-endpoints";
import type { DatasetReceiver, DatasetSender, DatasetVersion } from "@holdfast/environment";
import { type BtrfsWorld, obstacleToBtrfs, startBtrfsWorld } from "@holdfast/file-systems";
import { afterAll, beforeAll, describe, expect, test } from "vitest";

type Endpoint = DatasetReceiver & DatasetSender;

const obstacle = obstacleToBtrfs();
const TIME_MS = 60_000;

describe.skipIf(obstacle !== undefined)(`places on btrfs${obstacle ? ` (skipped: ${obstacle})` : ""}`, () => {
  let world: BtrfsWorld;
  let home: string;
  let backup: string;

  beforeAll(async () => {
    world = await startBtrfsWorld();
    home = await world.mount("home");
    backup = await world.mount("backup");
  }, TIME_MS);
  afterAll(() => world.close());

  const btrfs = (...words: readonly string[]): Promise<string> =>
    world.command("btrfs", "subvolume", ...words);

  /** A new folder at each side, and its endpoint. */
  async function sides(
    name: string,
  ): Promise<{ root: string; source: Endpoint; store: string; target: Endpoint }> {
    const root = join(home, name);
    const store = join(backup, name);
    await world.command("mkdir", root, store);
    return {
      root,
      source: btrfsEndpoint({ root, run: world.run }),
      store,
      target: btrfsEndpoint({ root: store, run: world.run }),
    };
  }

  async function snapshot(source: Endpoint, path: string, name: string): Promise<DatasetVersion> {
    await source.createSnapshots([path], name);
    const found = (await source.dataset(path))?.versions.find((version) => version.name === name);
    if (found === undefined) throw new Error(`no snapshot ${name}`);
    return found;
  }

  test("a mount point is not advised to be moved", async () => {
    expect(await btrfsEndpoint({ root: backup, run: world.run }).traits()).toMatchObject({
      isRootFixed: true,
    });
    expect(await (await sides("movable")).target.traits()).not.toHaveProperty("isRootFixed");
  });

  test(
    "each host sees the bases of all jobs, until they move or are forgotten",
    async () => {
      const { root, source } = await sides("bases");
      await btrfs("create", join(root, "ada"));
      const [one, two] = [await snapshot(source, "ada", "one"), await snapshot(source, "ada", "two")];
      const other = btrfsEndpoint({ root: join(root, "ada"), run: world.run });
      for (const job of ["red", "a/b:c"]) await source.settle("ada", one, job);
      await source.settle("ada", two, "red");
      await source.settle("ada", undefined, "red");
      expect((await other.bases?.(""))?.toSorted()).toEqual([one.guid, two.guid].toSorted());

      await source.forget?.("ada", "a/b:c");

      expect(await other.bases?.("")).toEqual([two.guid]);
    },
    TIME_MS,
  );

  test(
    "snapshots of btrbk and snapper are versions of their subvolume, also after it was renamed",
    async () => {
      const { root, source } = await sides("others");
      await btrfs("create", join(root, "ada"));
      await btrfs("create", join(root, "ada/.snapshots"));
      await world.command("mkdir", "-p", join(root, "btrbk_snapshots"), join(root, "ada/.snapshots/42"));
      await btrfs("snapshot", "-r", join(root, "ada"), join(root, "btrbk_snapshots/ada.20261221T1100"));
      await btrfs("snapshot", "-r", join(root, "ada"), join(root, "ada/.snapshots/42/snapshot"));

      await world.command("mv", join(root, "ada"), join(root, "lovelace"));

      expect((await source.dataset("lovelace"))?.versions.map(({ name }) => name)).toEqual([
        "ada.20261221T1100",
        "42",
      ]);
      expect(await source.dataset("lovelace/.snapshots")).toBeUndefined();
      expect(await source.dataset("ada")).toBeUndefined();
    },
    TIME_MS,
  );

  test(
    "names may have line breaks, quotes and dashes in front",
    async () => {
      const { root, source, target } = await sides("-names");
      const path = "-a 'b' \"c\"\n$(d)\\";
      await btrfs("create", join(root, path));
      const to = await snapshot(source, path, "--help;\n'x'");

      await target.receive(path, { to, through: [] }, source.send(path, { to, through: [] }));

      expect((await target.dataset(path))?.versions).toMatchObject([{ name: "--help;\n'x'", guid: to.guid }]);
    },
    TIME_MS,
  );

  test(
    "a subvolume that was made from a snapshot of another one does not destroy it",
    async () => {
      const { root, source } = await sides("shared");
      await btrfs("create", join(root, "a"));
      const one = await snapshot(source, "a", "one");
      await btrfs("snapshot", join(root, ".holdfast/a/one"), join(root, "b"));

      const versions = (await source.dataset("b"))?.versions ?? [];
      await expect(source.destroySnapshots("b", versions)).rejects.toThrow(
        "belongs to a subvolume other than",
      );

      expect(versions).toMatchObject([{ guid: one.guid, isHeld: true }]);
      expect((await source.dataset("a"))?.versions).toEqual([one]);
    },
    TIME_MS,
  );

  test(
    "a link below the root does not lead a dataset out of it",
    async () => {
      const { store, target } = await sides("linked");
      const other = await sides("elsewhere");
      await world.command("ln", "-s", other.store, join(store, "link"));
      await target.dataset("");

      await expect(target.createPlaceholder("link/new")).rejects.toThrow("out of");

      expect(await world.command("ls", "-A", other.store)).toBe("");
    },
    TIME_MS,
  );

  test(
    "a received snapshot keeps the time when it was made",
    async () => {
      const { root, source, target } = await sides("times");
      await btrfs("create", join(root, "a"));
      const to = { ...(await snapshot(source, "a", "one")), createdMs: Date.UTC(2020, 1, 2, 3, 4, 5) };

      await target.receive("a", { to, through: [] }, source.send("a", { to, through: [] }));

      expect((await target.dataset("a"))?.versions[0]?.createdMs).toBe(to.createdMs);
    },
    TIME_MS,
  );

  test(
    "what a killed process left is destroyed before the next stream",
    async () => {
      const { root, source, store, target } = await sides("killed");
      await btrfs("create", join(root, "a"));
      const to = await snapshot(source, "a", "one");
      await target.createPlaceholder("a");
      await btrfs("create", join(store, "a/.received/.receiving-1"));

      const next = btrfsEndpoint({ root: store, run: world.run });

      await next.receive("a", { to, through: [] }, source.send("a", { to, through: [] }));

      expect(await world.command("ls", "-A", join(store, "a/.received"))).toMatch(/^one@[^\n]*\n$/);
    },
    TIME_MS,
  );

  test(
    "of two streams into one dataset one arrives, and the other is told to wait",
    async () => {
      const { root, source, target } = await sides("two");
      await btrfs("create", join(root, "a"));
      const to = await snapshot(source, "a", "one");
      await target.createPlaceholder("a");
      const step = { to, through: [] };

      const outcomes = await Promise.allSettled([
        target.receive("a", step, source.send("a", step)),
        target.receive("a", step, source.send("a", step)),
      ]);

      expect(outcomes.map(({ status }) => status).toSorted()).toEqual(["fulfilled", "rejected"]);
      expect(outcomes.find(({ status }) => status === "rejected")).toMatchObject({
        reason: { code: "ERR_HOLDFAST_ENDPOINT_BUSY" },
      });
      expect((await target.dataset("a"))?.versions).toHaveLength(1);
    },
    TIME_MS,
  );

  test(
    "a received snapshot that was made writable is no version any more",
    async () => {
      const { root, source, store, target } = await sides("writable");
      await btrfs("create", join(root, "a"));
      const one = await snapshot(source, "a", "one");
      const two = await snapshot(source, "a", "two");
      await target.receive("a", { to: one, through: [] }, source.send("a", { to: one, through: [] }));
      const [name = ""] = (await world.command("ls", join(store, "a/.received"))).split("\n");
      await world.command("btrfs", "property", "set", "-f", join(store, "a/.received", name), "ro", "false");

      expect((await target.dataset("a"))?.versions).toEqual([]);
      const step = { from: one, to: two, through: [] };
      await expect(target.receive("a", step, source.send("a", step))).rejects.toMatchObject({
        code: "ERR_HOLDFAST_ENDPOINT_MISSING",
      });
    },
    TIME_MS,
  );

  test(
    "after a restore the next transfer is built on what both sides have",
    async () => {
      const { root, source, target } = await sides("restored");
      await btrfs("create", join(root, "a"));
      await writeFile(world.outside(join(root, "a/file")), "kept");
      const one = await snapshot(source, "a", "one");
      await target.receive("a", { to: one, through: [] }, source.send("a", { to: one, through: [] }));
      await btrfs("delete", join(root, "a"), join(root, ".holdfast/a/one"));
      const restored = btrfsEndpoint({ root: join(root, ".holdfast/restored"), run: world.run });
      const [copy] = (await target.dataset("a"))?.versions ?? [];
      if (copy === undefined) throw new Error("nothing was received");
      await restored.receive("a", { to: copy, through: [] }, target.send("a", { to: copy, through: [] }));
      const [name = ""] = (await world.command("ls", join(root, ".holdfast/restored/a/.received"))).split(
        "\n",
      );

      await btrfs("snapshot", join(root, ".holdfast/restored/a/.received", name), join(root, "a"));

      const two = await snapshot(source, "a", "two");
      const from = (await source.dataset("a"))?.versions.find(({ guid }) => guid === one.guid);
      const step = { ...(from && { from }), to: two, through: [] };
      await target.receive("a", step, source.send("a", step));
      expect((await target.dataset("a"))?.versions.map(({ guid }) => guid)).toEqual([one.guid, two.guid]);
    },
    TIME_MS,
  );

  test(
    "a stream from a stranger that btrfs can't keep in its folder is refused, and taken from the owner",
    async () => {
      const { root, source, store, target } = await sides("stranger");
      await btrfs("create", join(root, "a"));
      const one = await snapshot(source, "a", "one");
      await target.receive("a", { to: one, through: [] }, source.send("a", { to: one, through: [] }));
      // The base stands apart from where the next snapshot goes.
      await btrfs("snapshot", join(root, ".holdfast/a/one"), join(root, "b"));
      const [name = ""] = (await world.command("ls", join(store, "a/.received"))).split("\n");
      await btrfs("snapshot", join(store, "a/.received", name), join(store, "b"));
      const step = { from: one, to: await snapshot(target, "b", "two"), through: [] };
      const strict = btrfsEndpoint({ root, run: world.run, mustConfine: true });

      await expect(strict.receive("b", step, target.send("b", step))).rejects.toMatchObject({
        code: "ERR_HOLDFAST_ENDPOINT_CONFLICT",
        message: expect.stringContaining("could then write elsewhere") as string,
      });

      await expect(source.receive("b", step, target.send("b", step))).resolves.toBeUndefined();
    },
    TIME_MS,
  );

  test(
    "a subvolume that took the place of the one it was snapshotted with is given snapshots of its own",
    async () => {
      const { root } = await sides("replaced");
      await btrfs("create", join(root, "a"));
      const source = btrfsEndpoint({ root: join(root, "a"), run: world.run });
      await snapshot(source, "", "one");
      await world.command("mv", join(root, "a"), join(root, "old"));

      await btrfs("snapshot", join(root, "old/.holdfast/a/one"), join(root, "a"));

      const replaced = btrfsEndpoint({ root: join(root, "a"), run: world.run });
      await snapshot(replaced, "", "two");
      expect((await replaced.dataset(""))?.versions.map(({ name }) => name).toSorted()).toEqual([
        "one",
        "two",
      ]);
    },
    TIME_MS,
  );

  test(
    "a subvolume that was made from a received snapshot has its past",
    async () => {
      const { root, source, store, target } = await sides("serving");
      await btrfs("create", join(root, "a"));
      const step = { to: await snapshot(source, "a", "one"), through: [] };
      await target.receive("a", step, source.send("a", step));
      const [name = ""] = (await world.command("ls", join(store, "a/.received"))).split("\n");

      await btrfs("snapshot", join(store, "a/.received", name), join(store, "live"));

      expect((await target.dataset("live"))?.versions.map(({ guid }) => guid)).toEqual([step.to.guid]);
    },
    TIME_MS,
  );

  test(
    "a snapshot that arrives while another dataset is looked for is the base of the next one",
    async () => {
      const { root, source, target } = await sides("beside");
      await btrfs("create", join(root, "a"));
      const one = await snapshot(source, "a", "one");
      const two = await snapshot(source, "a", "two");
      await target.createPlaceholder("a");
      async function* lookFirst(): AsyncGenerator<Uint8Array> {
        await target.dataset("b");
        yield* source.send("a", { to: one, through: [] });
      }
      await target.receive("a", { to: one, through: [] }, lookFirst());

      const step = { from: one, to: two, through: [] };
      await target.receive("a", step, source.send("a", step));

      expect((await target.dataset("a"))?.versions.map(({ guid }) => guid)).toEqual([one.guid, two.guid]);
    },
    TIME_MS,
  );

  test(
    "a stream that is not needed is left, so that its sender can end",
    async () => {
      const { root, source, target } = await sides("repeated");
      await btrfs("create", join(root, "a"));
      const step = { to: await snapshot(source, "a", "one"), through: [] };
      await target.receive("a", step, source.send("a", step));
      let isLeft = false;
      const next = (): Promise<IteratorResult<Uint8Array>> => Promise.reject(new Error("it was read"));
      const leave = async (): Promise<IteratorResult<Uint8Array>> => {
        isLeft = true;
        return { done: true, value: undefined };
      };

      await target.receive("a", step, { [Symbol.asyncIterator]: () => ({ next, return: leave }) });

      expect(isLeft).toBe(true);
    },
    TIME_MS,
  );

  test(
    "a first stream does not go where people have data",
    async () => {
      const { root, source, store, target } = await sides("occupied");
      await btrfs("create", join(root, "a"));
      await btrfs("create", join(store, "a"));
      const step = { to: await snapshot(source, "a", "one"), through: [] };

      await expect(target.receive("a", step, source.send("a", step))).rejects.toMatchObject({
        code: "ERR_HOLDFAST_ENDPOINT_CONFLICT",
      });
    },
    TIME_MS,
  );

  test(
    "a full disk, one that is read-only, and missing rights are told by what to do about them",
    async () => {
      const { root, source } = await sides("troubles");
      await btrfs("create", join(root, "a"));
      await world.command(
        "dd",
        "if=/dev/urandom",
        `of=${join(root, "a/file")}`,
        "bs=1M",
        "count=24",
        "status=none",
      );
      const step = { to: await snapshot(source, "a", "one"), through: [] };
      const small = await world.mount("small");
      await world.command(
        "sh",
        "-c",
        `dd if=/dev/zero of='${small}/fill' bs=1M status=none 2>/dev/null || :`,
      );
      const target = btrfsEndpoint({ root: join(small, "below"), run: world.run });

      await expect(target.receive("a", step, source.send("a", step))).rejects.toMatchObject({
        code: "ERR_HOLDFAST_ENDPOINT_FULL",
      });
      expect((await target.dataset("a"))?.versions).toEqual([]);
      await world.command("mount", "-o", "remount,ro", small);
      await expect(target.receive("a", step, source.send("a", step))).rejects.toThrow(/mounted read-only/);
      const nobody = btrfsEndpoint({
        root,
        run: (name, args) =>
          world.run("setpriv", ["--reuid", "65534", "--clear-groups", "--", name, ...args]),
      });
      await expect(nobody.createSnapshots(["a"], "two")).rejects.toThrow(/root's rights/);
    },
    TIME_MS,
  );

  test(
    "a root on another file system, and a missing command, are named",
    async () => {
      const elsewhere = btrfsEndpoint({ root: "/proc", run: world.run });
      const bare = btrfsEndpoint({
        root: home,
        run: (name, args) => (name === "btrfs" ? spawn("/nowhere/btrfs", args) : world.run(name, args)),
      });

      await expect(elsewhere.dataset("")).rejects.toThrow("/proc is on proc, not on btrfs");
      await expect(bare.dataset("")).rejects.toMatchObject({ code: "ERR_HOLDFAST_ENDPOINT_COMMAND" });
      expect(() => btrfsEndpoint({ root: "relative" })).toThrow(RangeError);
    },
    TIME_MS,
  );
});
