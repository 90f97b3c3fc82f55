import { readFile } from "node:fs/promises";

import type { DatasetVersion, TransferStep } from "@holdfast/environment";
import { afterAll, beforeEach, expect, test } from "vitest";

import { type StartCommand, zfsEndpoint } from "@holdfast/dataset-endpoints";

import { ENCRYPTED, KEY_PROPERTIES, type NewerMachine, NewerMachines } from "./newer-machine.ts";

const machines = new NewerMachines();
let machine: NewerMachine;
let calls: string[];

beforeEach(async () => {
  machine = await machines.next();
  calls = [];
});

afterAll(() => machines.close());

const run: StartCommand = (name, args) => {
  calls.push(args.join(" "));
  return machine.run(name, args);
};

/** All commands of endpoints since the last call. */
const takeCalls = (): readonly string[] => calls.splice(0);

/** Those that do more than read. */
const takeChanges = (): readonly string[] => takeCalls().filter((call) => !/^(get|-\?)/.test(call));

const sourceOf = (options: { readonly encrypted?: "raw" | "decrypt" } = {}) =>
  zfsEndpoint({ root: "near/a", run, ...options });
const targetOf = (root = "far/a") => zfsEndpoint({ root, run });

/** A dataset with some data for each snapshot; gives the snapshots. */
const prepare = (...names: readonly string[]) => prepareWith([], names);
const prepareEncrypted = (...names: readonly string[]) => prepareWith(ENCRYPTED, names);

async function prepareWith(
  properties: readonly string[],
  names: readonly string[],
): Promise<readonly DatasetVersion[]> {
  await machine.zfs("create", "-o", "recordsize=4K", ...properties, "near/a");
  for (const name of names) {
    await machine.write("near/a", `${name} `.repeat(20_000));
    await machine.zfs("snapshot", `near/a@${name}`);
  }
  const versions = (await sourceOf().dataset(""))?.versions ?? [];
  takeCalls();
  return versions;
}

async function* cutAfter(stream: AsyncIterable<Uint8Array>, bytesMax: number): AsyncGenerator<Uint8Array> {
  let left = bytesMax;
  for await (const piece of stream) {
    yield piece.subarray(0, left);
    left -= piece.length;
    if (left <= 0) throw new Error("the line is dead");
  }
}

async function readFirst(stream: AsyncIterable<Uint8Array>): Promise<void> {
  for await (const piece of stream) if (piece.length > 0) return;
}

test("a job that is forgotten leaves no hold and no cursor, and other jobs keep theirs", async () => {
  const [one, two] = (await prepare("one", "two")) as [DatasetVersion, DatasetVersion];
  await sourceOf().settle("", one, "nightly");
  await sourceOf().settle("", one, "nightly.to-1");
  await sourceOf().protect("", { from: one, through: [], to: two }, "nightly");

  await sourceOf().forget?.("", "nightly");

  const versions = (await sourceOf().dataset(""))?.versions ?? [];
  const marks = versions.filter(({ kind, isHeld }) => kind === "bookmark" || isHeld === true);
  expect(marks.map(({ name }) => name)).toEqual([`holdfast:nightly.to-1:${one.guid}`]);
});

test("a pool is identified before the root exists, and a missing one is not", async () => {
  const roots = ["near/a", "near/b", "far/a", "unplugged/a"];

  const [a, b, far, missing] = await Promise.all(
    roots.map(async (root) => await zfsEndpoint({ root, run }).storageId?.()),
  );

  expect({ b, far, missing }).toEqual({ b: a, far: expect.stringMatching(/^\d+$/), missing: undefined });
  expect(far).not.toBe(a);
});

test.each([
  { root: "unplugged/a", advice: "import or create the pool unplugged" },
  { root: "unplugged/missing/a", advice: "import or create the pool unplugged" },
])("a first stream to $root says what is missing above it", async ({ root, advice }) => {
  const [one] = (await prepare("one")) as [DatasetVersion];
  const step: TransferStep = { through: [], to: one };

  await expect(targetOf(root).receive("", step, sourceOf().send("", step))).rejects.toMatchObject({
    code: "ERR_HOLDFAST_ENDPOINT_MISSING",
    message: expect.stringContaining(advice),
  });
});

test("the new cursor is made before the old one goes, and other jobs keep theirs", async () => {
  const [one, two] = (await prepare("one", "two")) as [DatasetVersion, DatasetVersion];
  const source = sourceOf();
  await source.settle("", one, "nightly");
  await source.settle("", one, "other job!");
  takeCalls();

  await source.protect("", { from: one, through: [], to: two }, "nightly");
  await source.settle("", two, "nightly");

  expect(takeChanges()).toEqual([
    "hold holdfast:nightly:transfer near/a@one near/a@two",
    `bookmark near/a@two near/a#holdfast:nightly:${two.guid}`,
    `destroy near/a#holdfast:nightly:${one.guid}`,
    "release holdfast:nightly:transfer near/a@one near/a@two",
  ]);
  const bookmarks = (await source.dataset(""))?.versions.filter(({ kind }) => kind === "bookmark");
  expect(bookmarks?.map(({ guid }) => guid)).toEqual([one.guid, two.guid]);
});

test("settling what is settled takes no command", async () => {
  const [one] = (await prepare("one")) as [DatasetVersion];
  await sourceOf().settle("", one, "nightly");
  const source = sourceOf();
  for await (const state of source.datasets()) expect(state.versions).toHaveLength(2);
  takeCalls();

  await source.settle("", one, "nightly");

  expect(takeCalls()).toEqual([]);
});

test("a transfer goes on from a bookmark when the snapshot is gone", async () => {
  const [one, two] = (await prepare("one", "two")) as [DatasetVersion, DatasetVersion];
  const [source, target] = [sourceOf(), targetOf()];
  await target.receive("", { through: [], to: one }, source.send("", { through: [], to: one }));
  await source.settle("", one, "nightly");
  await source.destroySnapshots("", [one]);
  const bookmark = (await source.dataset(""))?.versions.find(({ kind }) => kind === "bookmark");
  const step = { from: bookmark as DatasetVersion, through: [], to: two };

  await target.receive("", step, source.send("", step));

  expect((await target.dataset(""))?.versions.map(({ guid }) => guid)).toEqual([one.guid, two.guid]);
});

test("a cut stream goes on where it ended", async () => {
  const [one] = (await prepare("one")) as [DatasetVersion];
  const [source, target] = [sourceOf(), targetOf()];
  const step: TransferStep = { through: [], to: one };
  await expect(target.receive("", step, cutAfter(source.send("", step), 40_000))).rejects.toThrow(
    "the line is dead",
  );
  const partial = (await target.dataset(""))?.partial;
  expect(partial).toMatchObject({ toGuid: one.guid });
  expect(partial).not.toHaveProperty("fromGuid");
  const rest = { ...step, ...(partial && { partial }) };

  expect(await source.estimateBytes("", rest)).toBeLessThan((await source.estimateBytes("", step)) ?? 0);
  await target.receive("", rest, source.send("", rest));

  expect((await target.dataset(""))?.partial).toBeUndefined();
  expect(await machine.read("far/a@one")).toBe("one ".repeat(20_000));
});

test("a token that is outdated is no reason to upgrade: the next try goes on from the new one", async () => {
  const [one] = (await prepare("one")) as [DatasetVersion];
  const [source, target] = [sourceOf(), targetOf()];
  const step: TransferStep = { through: [], to: one };
  const restNow = async (): Promise<TransferStep> => {
    const partial = (await target.dataset(""))?.partial;
    expect(partial).toBeDefined();
    return { ...step, ...(partial && { partial }) };
  };
  await expect(target.receive("", step, cutAfter(source.send("", step), 30_000))).rejects.toThrow();
  const outdated = await restNow();
  await expect(target.receive("", outdated, cutAfter(source.send("", outdated), 30_000))).rejects.toThrow();

  await expect(target.receive("", outdated, source.send("", outdated))).rejects.toMatchObject({
    code: "ERR_HOLDFAST_ENDPOINT_CUT",
    message: expect.stringContaining("does not fit the beginning"),
  });

  const rest = await restNow();
  await target.receive("", rest, source.send("", rest));
  expect(await machine.read("far/a@one")).toBe("one ".repeat(20_000));
});

test("a beginning that refuses the rest for its present token is discarded, and the next try starts anew", async () => {
  const [one] = (await prepare("one")) as [DatasetVersion];
  const [source, target] = [sourceOf(), targetOf()];
  const step: TransferStep = { through: [], to: one };
  const cut = async (next: TransferStep): Promise<TransferStep> => {
    await expect(target.receive("", next, cutAfter(source.send("", next), 30_000))).rejects.toThrow();
    const partial = (await target.dataset(""))?.partial;
    return { ...step, ...(partial && { partial }) };
  };
  const earlier = await cut(step);
  const present = await cut(earlier);

  await expect(target.receive("", present, source.send("", earlier))).rejects.toThrow("does not fit");

  expect(await target.dataset("")).toBeUndefined();
  await target.receive("", step, source.send("", step));
});

test("a placeholder is none any more after a stream that was cut on its way there", async () => {
  const [one] = (await prepare("one")) as [DatasetVersion];
  const [source, target] = [sourceOf(), targetOf()];
  const step: TransferStep = { through: [], to: one };
  await target.createPlaceholder("");
  await target.createPlaceholder("below");
  await expect(target.receive("", step, cutAfter(source.send("", step), 40_000))).rejects.toThrow();
  const partial = (await target.dataset(""))?.partial;

  const rest = { ...step, ...(partial && { partial }) };
  await target.receive("", rest, source.send("", rest));

  expect(await target.dataset("")).toMatchObject({ isPlaceholder: false, versions: [{ guid: one.guid }] });
  expect(await target.dataset("below")).toMatchObject({ isPlaceholder: true });
});

test("a placeholder that somebody writes to by now is not replaced", async () => {
  const [one] = (await prepare("one")) as [DatasetVersion];
  const target = targetOf();
  await target.createPlaceholder("");
  await machine.zfs("set", "canmount=on", "far/a");
  await machine.zfs("set", "readonly=off", "far/a");
  await machine.zfs("mount", "far/a");
  await machine.write("far/a", "precious");

  const receiving = target.receive(
    "",
    { through: [], to: one },
    sourceOf().send("", { through: [], to: one }),
  );

  await expect(receiving).rejects.toThrow("it may have data");
  await machine.zfs("snapshot", "far/a@now");
  expect(await machine.read("far/a@now")).toBe("precious");
});

test("a dataset whose process was killed before it took the mark of a placeholder away is none", async () => {
  const [one] = (await prepare("one")) as [DatasetVersion];
  const step: TransferStep = { through: [], to: one };
  await targetOf().receive("", step, sourceOf().send("", step));

  await machine.zfs("set", "holdfast:placeholder=on", "far/a");

  expect(await targetOf().dataset("")).toMatchObject({
    isPlaceholder: false,
    versions: [{ guid: one.guid }],
  });
});

test("the beginning of a stream can be thrown away, also twice", async () => {
  const [one] = (await prepare("one")) as [DatasetVersion];
  const [source, target] = [sourceOf(), targetOf()];
  const step: TransferStep = { through: [], to: one };
  await expect(target.receive("", step, cutAfter(source.send("", step), 40_000))).rejects.toThrow();

  await target.discardPartial("");
  await target.discardPartial("");

  expect(await target.dataset("")).toBeUndefined();
});

test("a receiver can't have another dataset sent by a token", async () => {
  const [one] = (await prepare("one")) as [DatasetVersion];
  const step: TransferStep = { through: [], to: one };
  await expect(targetOf().receive("", step, cutAfter(sourceOf().send("", step), 40_000))).rejects.toThrow();
  const partial = (await targetOf().dataset(""))?.partial;
  await machine.zfs("create", "near/b");
  const other = zfsEndpoint({ root: "near/b", run });
  takeCalls();

  const sending = readFirst(other.send("", { ...step, ...(partial && { partial }) }));

  await expect(sending).rejects.toMatchObject({ code: "ERR_HOLDFAST_ENDPOINT_CONFLICT" });
  expect(takeChanges()).toEqual([]);
});

test("an encrypted dataset arrives encrypted, unless told otherwise", async () => {
  const [one] = (await prepareEncrypted("one")) as [DatasetVersion];
  const step: TransferStep = { through: [], to: one };
  const encryption = async (name: string) =>
    (await machine.zfs("get", "-Hp", "encryption", name)).split("\t")[2];

  await targetOf().receive("", step, sourceOf().send("", step));
  const open = zfsEndpoint({ root: "far/open", run });
  await open.receive("", step, sourceOf({ encrypted: "decrypt" }).send("", step));

  expect(await encryption("far/a")).toBe("aes-256-gcm");
  expect(await encryption("far/open")).toBe("off");
  expect(takeChanges().filter((call) => call.startsWith("send"))).toEqual([
    "send -Lcw near/a@one",
    "send -Lc near/a@one",
  ]);
});

test("a decrypted stream of an encrypted dataset is not gone on with by accident", async () => {
  const [one] = (await prepareEncrypted("one")) as [DatasetVersion];
  const step: TransferStep = { through: [], to: one };
  const open = sourceOf({ encrypted: "decrypt" }).send("", step);
  await expect(targetOf().receive("", step, cutAfter(open, 40_000))).rejects.toThrow();
  const partial = (await targetOf().dataset(""))?.partial;

  const sending = readFirst(sourceOf().send("", { ...step, ...(partial && { partial }) }));

  await expect(sending).rejects.toThrow("would send an encrypted dataset decrypted");
});

test("what arrives is read-only and never mounted by itself, from the first moment on", async () => {
  const [one] = (await prepare("one")) as [DatasetVersion];
  const step: TransferStep = { through: [], to: one };
  const target = zfsEndpoint({ root: "far/a", run, properties: { compression: "zstd" } });

  await target.receive("", step, sourceOf().send("", step));

  expect(takeChanges().at(-1)).toBe(
    "receive -u -s -x mountpoint -o readonly=on -o canmount=noauto -o compression=zstd far/a",
  );
});

test("holds of many datasets at the same time take one command", async () => {
  await prepare("one");
  const paths = ["b", "c", "d", "e"];
  for (const path of paths) await machine.zfs("create", `near/a/${path}`);
  const source = sourceOf();
  await source.createSnapshots(paths, "now");
  const states = new Map<string, DatasetVersion>();
  for await (const { path, versions } of source.datasets()) states.set(path, versions[0] as DatasetVersion);
  takeCalls();

  await Promise.all(
    paths.map((path) =>
      source.protect(path, { through: [], to: states.get(path) as DatasetVersion }, "nightly"),
    ),
  );

  expect(takeCalls()).toEqual([
    `hold holdfast:nightly:transfer ${paths.map((path) => `near/a/${path}@now`).join(" ")}`,
  ]);
});

const valueOf = async (property: string, name: string): Promise<string | undefined> =>
  (await machine.zfs("get", "-Hp", property, name)).trimEnd().split("\t")[2];

/** A placeholder with another one below it, and the beginning of its first stream. Gives the step for the rest. */
async function cutIntoPlaceholder(): Promise<TransferStep> {
  const [one] = (await prepare("one")) as [DatasetVersion];
  const step: TransferStep = { through: [], to: one };
  await targetOf().createPlaceholder("");
  await targetOf().createPlaceholder("below");
  await expect(targetOf().receive("", step, cutAfter(sourceOf().send("", step), 40_000))).rejects.toThrow();
  const partial = (await targetOf().dataset(""))?.partial;
  return { ...step, ...(partial && { partial }) };
}

test.each([
  { change: ["snapshot", "far/a@mine"], said: "now has snapshots" },
  { change: ["set", "canmount=on", "far/a"], said: "it may have data" },
])("the rest of a stream does not replace a placeholder after zfs $change", async ({ change, said }) => {
  const rest = await cutIntoPlaceholder();
  await machine.zfs(...change);
  takeCalls();

  await expect(targetOf().receive("", rest, sourceOf().send("", rest))).rejects.toThrow(said);

  expect(takeChanges().filter((call) => call.startsWith("receive"))).toEqual([]);
});

test("a dataset without encryption goes into an encrypted pool, and goes on there", async () => {
  // A block that is compressed to a few bytes is embedded in its pointer.
  const [one] = (await prepareWith(["-o", "compression=lz4"], ["one"])) as [DatasetVersion];
  await machine.write("near/a", "two ".repeat(200));
  await machine.zfs("snapshot", "near/a@two");
  const two = (await sourceOf().dataset(""))?.versions[1] as DatasetVersion;
  await machine.zfs("create", ...ENCRYPTED, "far/safe");
  const target = targetOf("far/safe/a");

  for (const step of [
    { through: [], to: one },
    { from: one, through: [], to: two },
  ])
    await target.receive("", step, sourceOf().send("", step));

  expect((await target.dataset(""))?.versions).toHaveLength(2);
  expect(await valueOf("encryption", "far/safe/a")).toBe("aes-256-gcm");
  expect(await machine.read("far/safe/a@two")).toBe("two ".repeat(200));
});

test("a dataset that is encrypted since it was listed is not sent in clear", async () => {
  await prepare();
  const source = sourceOf();
  await source.dataset("");
  await machine.zfs("destroy", "near/a");
  const [one] = (await prepareEncrypted("one")) as [DatasetVersion];
  const step: TransferStep = { through: [], to: one };

  await targetOf().receive("", step, source.send("", step));

  expect(await valueOf("encryption", "far/a")).toBe("aes-256-gcm");
});

test.each(["plain", "encrypted"])(
  "a copy in a pool that is %s, begun without -w, goes on with the option that the error names",
  async (pool) => {
    const [one, two] = (await prepareEncrypted("one", "two")) as [DatasetVersion, DatasetVersion];
    await machine.zfs("create", ...(pool === "plain" ? [] : ENCRYPTED), "far/pool");
    const target = targetOf("far/pool/a");
    const [first, next] = [
      { through: [], to: one },
      { from: one, through: [], to: two },
    ];
    const open = sourceOf({ encrypted: "decrypt" });
    await target.receive("", first, open.send("", first));

    await expect(target.receive("", next, sourceOf().send("", next))).rejects.toThrow("--encrypted decrypt");
    await target.receive("", next, open.send("", next));

    expect((await target.dataset(""))?.versions).toHaveLength(2);
  },
);

test("a cut stream into a copy with a key of its own goes on, and the copy knows where its key is", async () => {
  const [one] = (await prepare("one")) as [DatasetVersion];
  const step: TransferStep = { through: [], to: one };
  const target = zfsEndpoint({ root: "far/a", run, properties: KEY_PROPERTIES });
  await expect(target.receive("", step, cutAfter(sourceOf().send("", step), 40_000))).rejects.toThrow();
  const partial = (await target.dataset(""))?.partial;

  const rest = { ...step, ...(partial && { partial }) };
  await target.receive("", rest, sourceOf().send("", rest));

  expect(await valueOf("keylocation", "far/a")).toBe(KEY_PROPERTIES.keylocation);
});

/** Prepares a source with one snapshot, and gives the name of a place for its copy. One of them is encrypted. */
async function prepareOneEncrypted(side: string): Promise<readonly [TransferStep, string]> {
  const [one] = (await prepareWith(side === "source" ? ENCRYPTED : [], ["one"])) as [DatasetVersion];
  await machine.zfs("create", ...(side === "target" ? ENCRYPTED : []), "far/pool");
  return [{ through: [], to: one }, "far/pool/a"];
}

test.each(["source", "target"])("a cut stream goes on if its %s is encrypted", async (side) => {
  const [step, root] = await prepareOneEncrypted(side);
  const target = targetOf(root);
  await expect(target.receive("", step, cutAfter(sourceOf().send("", step), 40_000))).rejects.toThrow();
  const partial = (await target.dataset(""))?.partial;
  expect(partial).toBeDefined();

  const rest = { ...step, ...(partial && { partial }) };
  await target.receive("", rest, sourceOf().send("", rest));

  expect([await valueOf("encryption", root), await valueOf("readonly", root)]).toEqual(["aes-256-gcm", "on"]);
});

test.each(["source", "target"])(
  "a placeholder with a copy below it gives way by the steps that the error names, if the %s is encrypted",
  async (side) => {
    const [step, root] = await prepareOneEncrypted(side);
    const [source, target] = [sourceOf(), targetOf(root)];
    await machine.zfs("create", "near/a/b");
    await source.createSnapshots(["b"], "one");
    await source.createSnapshots(["b"], "two");
    const [one, two] = ((await source.dataset("b"))?.versions ?? []) as [DatasetVersion, DatasetVersion];
    const [first, next] = [
      { through: [], to: one },
      { from: one, through: [], to: two },
    ];
    await target.createPlaceholder("");
    await target.receive("b", first, source.send("b", first));

    await expect(target.receive("", step, source.send("", step))).rejects.toThrow(
      `1. \`zfs rename ${root} OLD\``,
    );
    await machine.zfs("rename", root, "far/pool/old");
    await target.receive("", step, source.send("", step));
    await machine.zfs("rename", "far/pool/old/b", `${root}/b`);
    await machine.zfs("destroy", "far/pool/old");
    await target.receive("b", next, source.send("b", next));

    expect((await target.dataset(""))?.versions).toMatchObject([{ guid: step.to.guid }]);
    expect((await target.dataset("b"))?.versions).toMatchObject([{ guid: one.guid }, { guid: two.guid }]);
  },
);

test("a copy that ZFS left writable is told, at each transfer until it is read-only", async () => {
  const [one, two, three] = (await prepare("one", "two", "three")) as [
    DatasetVersion,
    DatasetVersion,
    DatasetVersion,
  ];
  await machine.zfs("allow", "guest", "receive,create,mount,destroy,userprop,mountpoint", "far");
  const target = zfsEndpoint({ root: "far/a", run: machine.runAsUser });
  const warningsOf = async (step: TransferStep): Promise<unknown> => {
    await target.receive("", step, sourceOf().send("", step));
    return target.takeWarnings?.();
  };

  expect(await warningsOf({ through: [], to: one })).toEqual([
    "far/a has arrived, but ZFS did not set readonly, canmount (permission denied), so the copy is not read-only and is mounted at the next boot; " +
      "as root: zfs set readonly=on far/a; zfs set canmount=noauto far/a; zfs allow USER readonly,canmount far",
  ]);
  expect(await warningsOf({ from: one, through: [], to: two })).toEqual([
    expect.stringContaining("far/a is not read-only"),
  ]);
  await machine.zfs("set", "readonly=on", "far");
  expect(await warningsOf({ from: two, through: [], to: three })).toEqual([]);
});

test("a user with the rights that the manual names sends, receives, resumes and prunes, without a warning", async () => {
  const [one, two] = (await prepare("one", "two")) as [DatasetVersion, DatasetVersion];
  const page = await readFile(new URL("../../../../docs/copies/zfs-and-btrfs.md", import.meta.url), "utf8");
  const [sending = "", receiving = ""] = [...page.matchAll(/^zfs allow USER (\S+)/gm)].map(
    ([, rights]) => rights,
  );
  await machine.zfs("allow", "guest", sending, "near/a");
  await machine.zfs("allow", "guest", receiving, "far");
  const source = zfsEndpoint({ root: "near/a", run: machine.runAsUser });
  const target = zfsEndpoint({ root: "far/a", run: machine.runAsUser });
  const first: TransferStep = { through: [], to: one };
  await target.createPlaceholder("");
  await target.createPlaceholder("below");
  await expect(target.receive("", first, cutAfter(source.send("", first), 40_000))).rejects.toThrow(
    "the line is dead",
  );
  const partial = (await target.dataset(""))?.partial;

  for (const step of [
    { ...first, ...(partial && { partial }) },
    { from: one, through: [], to: two },
  ]) {
    await source.protect("", step, "nightly");
    await target.receive("", step, source.send("", step));
    await source.settle("", step.to, "nightly");
  }
  await source.createSnapshots([""], "three");
  for (const side of [source, target]) await side.destroySnapshots("", [one]);

  expect([await source.takeWarnings?.(), await target.takeWarnings?.()]).toEqual([[], []]);
  expect([await valueOf("readonly", "far/a"), await valueOf("canmount", "far/a")]).toEqual(["on", "noauto"]);
  expect((await target.dataset(""))?.versions.map(({ name }) => name)).toEqual(["two"]);
});

test("bookmarks are found beside datasets whose names go on with a blank", async () => {
  await prepare();
  const paths = ["p", "p 1", "p 1 b", "p 1/c", "p-2", "p/c"];
  for (const path of paths) {
    await machine.zfs("create", `near/a/${path}`);
    await machine.zfs("snapshot", `near/a/${path}@s`);
    await machine.zfs("bookmark", `near/a/${path}@s`, `near/a/${path}#b`);
  }

  const listed = [];
  for await (const { path, versions } of sourceOf().datasets())
    listed.push([path, versions.map(({ name }) => name)]);

  expect(listed).toEqual([["", []], ...paths.map((path) => [path, ["s", "b"]])]);
});
