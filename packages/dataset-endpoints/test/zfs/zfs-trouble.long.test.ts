import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";

import { zfsEndpoint } from "@holdfast/dataset-endpoints";
import type { DatasetReceiver, DatasetSender, DatasetVersion, TransferStep } from "@holdfast/environment";
import { obstacleToZfs, startZfsWorld, type ZfsWorld } from "@holdfast/file-systems";
import { afterAll, beforeAll, describe, expect, test } from "vitest";

const obstacle = obstacleToZfs();
const MEBIBYTE = 1024 * 1024;

describe.skipIf(obstacle !== undefined)(
  obstacle === undefined ? "with a real ZFS" : `skipped: ${obstacle}`,
  () => {
    let world: ZfsWorld;
    let source: DatasetSender & DatasetReceiver;
    let target: DatasetSender & DatasetReceiver;

    beforeAll(async () => {
      world = await startZfsWorld();
      await Promise.all([world.createPool("near"), world.createPool("far")]);
      source = zfsEndpoint({ root: "near", run: world.run });
      target = zfsEndpoint({ root: "far", run: world.run });
    });

    afterAll(() => world.close());

    async function snapshotsOf(path: string): Promise<[DatasetVersion, DatasetVersion]> {
      const state = await source.dataset(path);
      return [...(state?.versions ?? [])] as [DatasetVersion, DatasetVersion];
    }

    /** A dataset with snapshots "one" and "two"; the target has the first one. */
    async function prepare(
      path: string,
    ): Promise<{ readonly first: TransferStep; readonly next: TransferStep }> {
      await world.zfs("create", `near/${path}`);
      for (const name of ["one", "two"]) {
        await world.writeFile(`near/${path}`, "file", name);
        await source.createSnapshots([path], name);
      }
      const [one, two] = await snapshotsOf(path);
      const first = { through: [], to: one };
      await target.receive(path, first, source.send(path, first));
      return { first, next: { from: one, through: [], to: two } };
    }

    test.each([
      { top: "above", root: "far/above/a/b", path: "" },
      { top: "served", root: "far/served", path: "a/b" },
    ])("missing parents of $root and its path $path get placeholders", async ({ top, root, path }) => {
      await world.zfs("create", `near/${top}`);
      await source.createSnapshots([top], "one");
      const step = { through: [], to: (await snapshotsOf(top))[0] };

      await zfsEndpoint({ root, run: world.run }).receive(path, step, source.send(top, step));

      const states = await Promise.all(["", "/a", "/a/b"].map((below) => target.dataset(top + below)));
      expect(states.map((state) => state?.isPlaceholder)).toEqual([true, true, false]);
    });

    test("a placeholder gets its missing parents, but no pool", async () => {
      await zfsEndpoint({ root: "far/deep/a/b", run: world.run }).createPlaceholder("");

      expect(await target.dataset("deep")).toMatchObject({ isPlaceholder: true });
      await expect(zfsEndpoint({ root: "away/a/b", run: world.run }).createPlaceholder("")).rejects.toThrow(
        "import or create the pool away",
      );
    });

    test("the root of a pool is not advised to be renamed", async () => {
      const { first } = await prepare("rooted");

      await expect(target.receive("", first, source.send("rooted", first))).rejects.toThrow(
        "replicate to far/NEW-NAME",
      );
      expect(await target.traits()).toMatchObject({ isRootFixed: true });
      expect(await zfsEndpoint({ root: "far/rooted", run: world.run }).traits()).not.toHaveProperty(
        "isRootFixed",
      );
    });

    test("what was received is read-only, and is not mounted by itself", async () => {
      await prepare("quiet");

      const said = await world.zfs("get", "-H", "-o", "value", "readonly,canmount,mounted", "far/quiet");

      expect(said).toBe("on\nnoauto\nno\n");
    });

    test("a receiver that was written to is not rolled back; the error says how to", async () => {
      const { next } = await prepare("written");
      await world.zfs("set", "readonly=off", "far/written");
      await world.zfs("mount", "far/written");
      await world.writeFile("far/written", "mine", "precious");
      await world.zfs("unmount", "far/written");

      const receiving = target.receive("written", next, source.send("written", next));

      await expect(receiving).rejects.toMatchObject({
        code: "ERR_HOLDFAST_ENDPOINT_CONFLICT",
        message: expect.stringContaining(`\`zfs rollback far/written@${next.from?.name ?? ""}\``),
      });
      await world.zfs("snapshot", "far/written@now");
      expect(String(await world.readFile("far/written@now", "mine"))).toBe("precious");
    });

    test("a dataset that exists is not overwritten by a first transfer", async () => {
      const { first } = await prepare("taken");
      await world.zfs("destroy", "-r", "far/taken");
      await world.zfs("create", "far/taken");

      const receiving = target.receive("taken", first, source.send("taken", first));

      await expect(receiving).rejects.toMatchObject({ code: "ERR_HOLDFAST_ENDPOINT_CONFLICT" });
    });

    test("an incremental stream does not land in another dataset when its own is gone", async () => {
      const { first, next } = await prepare("gone");
      const twin = zfsEndpoint({ root: "far/twin", run: world.run });
      await twin.receive("", first, source.send("gone", first));
      await world.zfs("destroy", "-r", "far/gone");

      const receiving = target.receive("gone", next, source.send("gone", next));

      await expect(receiving).rejects.toMatchObject({ code: "ERR_HOLDFAST_ENDPOINT_MISSING" });
      expect((await twin.dataset(""))?.versions).toHaveLength(1);
    });

    test("a snapshot that was made anew under its old name is not sent in its place", async () => {
      const { next } = await prepare("renewed");
      await world.zfs("destroy", "near/renewed@two");
      await world.zfs("snapshot", "near/renewed@two");

      const receiving = target.receive("renewed", next, source.send("renewed", next));

      await expect(receiving).rejects.toMatchObject({ code: "ERR_HOLDFAST_ENDPOINT_MISSING" });
      expect((await target.dataset("renewed"))?.versions).toHaveLength(1);
    });

    test("a dataset that goes on is found while another one arrives for the first time", async () => {
      const { next } = await prepare("old");
      await world.zfs("create", "near/new");
      await source.createSnapshots(["new"], "one");
      const [one] = await snapshotsOf("new");
      const first = { through: [], to: one };

      await Promise.all([
        target.receive("new", first, source.send("new", first)),
        target.receive("old", next, source.send("old", next)),
      ]);

      expect((await target.dataset("old"))?.versions.map(({ name }) => name)).toEqual(["one", "two"]);
    });

    test("a receiver without room is named, while the source would go on", async () => {
      await world.zfs("create", "-o", "quota=1M", "far/small");
      await world.zfs("create", "near/large");
      await world.writeFile("near/large", "file", randomBytes(8 * MEBIBYTE));
      await source.createSnapshots(["large"], "one");
      const [one] = await snapshotsOf("large");
      const step = { through: [], to: one };

      const receiving = target.receive("small/large", step, source.send("large", step));

      await expect(receiving).rejects.toMatchObject({ code: "ERR_HOLDFAST_ENDPOINT_FULL" });
    });

    test("a held snapshot stays, the others go, and the error says so", async () => {
      await prepare("held");
      const versions = await snapshotsOf("held");
      await world.zfs("hold", "mine", "near/held@one");

      await expect(source.destroySnapshots("held", versions)).rejects.toThrow("zfs holds near/held@one");

      expect((await source.dataset("held"))?.versions.map(({ name }) => name)).toEqual(["one"]);
    });

    test("a receive that somebody kills fails, and the next try works", async () => {
      const { next } = await prepare("killed");
      const killer = zfsEndpoint({
        root: "far",
        run: (name, args) => {
          const child = world.run(name, args);
          if (args[0] === "receive") child.kill("SIGKILL");
          return child;
        },
      });

      await expect(killer.receive("killed", next, source.send("killed", next))).rejects.toThrow("SIGKILL");

      await target.receive("killed", next, source.send("killed", next));
    });
  },
);

test("20,000 snapshots are listed at once", async () => {
  // Lines as `zfs get` prints them.
  const program = `BEGIN {
    print "tank\\tguid\\t1";
    for (i = 1; i <= 20000; i++)
      printf "tank@s%d\\tguid\\t%d\\ntank@s%d\\tcreatetxg\\t%d\\ntank@s%d\\tcreation\\t1700000000\\ntank@s%d\\tuserrefs\\t0\\n", i, i, i, i, i, i
  }`;
  const endpoint = zfsEndpoint({ root: "tank", run: () => spawn("awk", [program]) });

  const state = await endpoint.dataset("");

  expect(state?.versions).toHaveLength(20_000);
  expect(state?.versions.at(-1)).toEqual({
    kind: "snapshot",
    guid: "20000",
    order: 20_000n,
    name: "s20000",
    createdMs: 1_700_000_000_000,
  });
});

/** An endpoint whose `zfs` has no features, and does what the script says for all other commands. */
function scripted(script: string): DatasetSender & DatasetReceiver {
  return zfsEndpoint({
    root: "pool/alpha/home",
    run: (_, args) => spawn("sh", ["-c", args[0] === "-?" ? "echo usage >&2" : script]),
  });
}

test("what a command says although it succeeds is told once", async () => {
  const endpoint = scripted("echo 'Warning: the pool is degraded' >&2");

  await endpoint.createSnapshots(["", "a"], "one");

  expect(await endpoint.takeWarnings?.()).toEqual(["zfs: Warning: the pool is degraded"]);
  expect(await endpoint.takeWarnings?.()).toEqual([]);
});

test("of warnings without end, the first hundred are told and the others counted", async () => {
  const endpoint = scripted("seq 150 >&2");

  await endpoint.createSnapshots([""], "one");

  expect((await endpoint.takeWarnings?.())?.slice(99)).toEqual([
    "zfs: 100",
    "commands gave 50 more warnings",
  ]);
});

test("the advised rights have the properties of a copy, and are for a dataset that exists", async () => {
  const endpoint = scripted(`echo "cannot create 'pool/alpha/home': permission denied" >&2; exit 1`);

  await expect(endpoint.createPlaceholder("")).rejects.toThrow(
    /zfs allow USER \S+,readonly,canmount,mountpoint pool\/alpha\)/,
  );
});

test("a version that is listed apart from its dataset is not dropped in silence", async () => {
  const endpoint = scripted(String.raw`printf '%s\tguid\t1\n' pool/alpha pool/beta 'pool/alpha#b'`);

  await expect(endpoint.dataset("")).rejects.toThrow("lists pool/alpha#b apart from its dataset");
});
