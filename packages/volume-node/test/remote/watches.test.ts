import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { WATCHES_MAX } from "@holdfast/remote";
import { expect, onTestFinished, test } from "vitest";
import { openPatientVolume } from "../patient-volume.ts";
import { writeUntilTrimmed } from "../trimmed-log.ts";
import { clientOf, codeOf, PATIENTLY, serve, volumeOfFile, wireTo } from "./stage.ts";

const { url, volume } = await volumeOfFile("remote-watches", "64M");

async function fresh() {
  return (await (await clientOf([await serve(volume)])).dataset()).as("text");
}

function times<T>(count: number, make: (index: number) => T): T[] {
  return Array.from({ length: count }, (_, index) => make(index));
}

test.each(["stops", "dies"])("the watch of a quiet prefix goes on when its member %s", async (fate) => {
  const items = await volume.createDataset(fate);
  const member = await openPatientVolume(url, { listen: false, pollMaxUs: 0 });
  onTestFinished(() => member.close());
  const first = await serve(member);
  const wire = await wireTo(first);
  const client = await clientOf([wire, await serve(volume)]);
  const watcher = (await client.dataset(fate)).as("text").watch({ prefix: "quiet/" });
  const start = await watcher.ready;
  const next = watcher.next();
  await writeUntilTrimmed(items, start);

  if (fate === "dies") wire.end();
  else await first.close();
  await member.close();
  await items.put("quiet/a", "1");

  expect((await next).value?.key).toBe("quiet/a");
});

test.each(["a client", "a member"])(
  "one change of another key moves the position of a watch in %s",
  async (place) => {
    const items = place === "a client" ? await fresh() : (await volume.dataset()).as("text");
    const [quiet, all] = [items.watch({ prefix: "quiet/" }), items.watch({ prefix: "other" })];
    await Promise.all([quiet.ready, all.ready]);
    const next = quiet.next();

    await items.put("other", "");

    await expect.poll(() => quiet.position, PATIENTLY).toBe((await all.next()).value?.position);
    quiet.close();
    expect((await next).done).toBe(true);
  },
);

test("one watch too many is refused, also while the others are between two changes", async () => {
  const items = await fresh();
  const watchers = times(WATCHES_MAX, () => items.watch({ prefix: "limit/" }));
  await Promise.all(watchers.map(({ ready }) => ready));
  await items.put("limit/a", "");
  await Promise.all(watchers.map((watcher) => watcher.next()));

  const newcomer = items.watch();
  const refusals = await Promise.all([newcomer.ready, newcomer.next()].map(codeOf));
  const nexts = watchers.map(async (watcher) => (await watcher.next()).value?.key);
  await items.put("limit/b", "");

  expect(refusals).toEqual(["CLIENT_LIMIT", "CLIENT_LIMIT"]);
  expect(await Promise.all(nexts)).toEqual(times(WATCHES_MAX, () => "limit/b"));
});

test.each([
  ["closed", "new"],
  ["closed", "ready"],
  ["closed", "waiting"],
  ["aborted", "new"],
  ["aborted", "ready"],
  ["aborted", "waiting"],
])("watches that are %s while they are %s make room at once", async (end, state) => {
  const items = await fresh();
  const aborter = new AbortController();
  const former = times(WATCHES_MAX, () => items.watch({ prefix: "room/", signal: aborter.signal }));
  if (state !== "new") await Promise.all(former.map(({ ready }) => ready));
  if (state === "waiting") {
    for (const watcher of former) void codeOf(watcher.next());
    await items.get("room/a");
  }

  if (end === "aborted") aborter.abort();
  else for (const watcher of former) watcher.close();
  const watchers = times(WATCHES_MAX, () => items.watch({ prefix: "room/" }));

  await Promise.all(watchers.map(({ ready }) => ready));
  const nexts = watchers.map(async (watcher) => (await watcher.next()).value?.key);
  await items.put("room/a", "");
  expect(await Promise.all(nexts)).toEqual(times(WATCHES_MAX, () => "room/a"));
});

test("watches that could not begin do not count", async () => {
  const items = await fresh();
  const first = items.watch();
  const from = (await first.ready).replaceAll(/[\da-f]/g, "0");
  first.close();

  const codes = await Promise.all(times(WATCHES_MAX, () => codeOf(items.watch({ from }).ready)));

  expect([new Set(codes), await codeOf(items.watch().ready)]).toEqual([new Set(["WATCH_EXPIRED"]), "done"]);
});

test("watches that a program has forgotten do not count for ever", async () => {
  setFlagsFromString("--expose-gc");
  const collect: () => void = runInNewContext("gc");
  setFlagsFromString("--no-expose-gc");
  const items = await fresh();

  await Promise.all(times(WATCHES_MAX, () => items.watch().ready));

  await expect
    .poll(
      () => {
        collect();
        return codeOf(items.watch().ready);
      },
      { ...PATIENTLY, interval: 100 },
    )
    .toBe("done");
});

test.each(["a client", "a member"])(
  "a watch in %s can simply end at its signal, whenever that aborts",
  async (place) => {
    const items = place === "a client" ? await fresh() : (await volume.dataset()).as("text");
    const [early, late] = [new AbortController(), new AbortController()];
    const watchers = [AbortSignal.abort(), early.signal, late.signal].map((signal) =>
      items.watch({ signal, whenAborted: "end" }),
    );
    const ends = Promise.all(watchers.map((watcher) => watcher.next()));

    early.abort();
    await Promise.all(watchers.map((watcher) => watcher.ready));
    late.abort();

    expect((await ends).map(({ done }) => done)).toEqual([true, true, true]);
  },
);

test("a mangled token has the same code in a client as in a member", async () => {
  const client = await clientOf([await serve(volume)]);
  await volume.objects("files");
  const mangled = { code: "ERR_HOLDFAST_CURSOR_INVALID", name: "RangeError" };

  for (const place of [client, volume]) {
    await expect((await place.dataset()).watch({ from: "abc" }).ready).rejects.toMatchObject(mangled);
    const files = await place.objects("files");
    const list = async (): Promise<void> => {
      for await (const { name } of files.list({ after: "a".repeat(5000) }))
        throw new Error(`${name} is listed`);
    };
    await expect(list()).rejects.toMatchObject(mangled);
  }
});
