import type { AnyDataset } from "@holdfast/datasets";
import { MEMBER_SCANS_MAX, OpenScans, SCANS_MAX } from "@holdfast/remote";
import { expect, test } from "vitest";
import { collectGarbage, generation, KEYS_COUNT, tally } from "../scan-stage.ts";
import { all, clientOf, codeOf, serve, volumeOfFile, wireTo } from "./stage.ts";

const { volume } = await volumeOfFile("remote-scans");
const local = await volume.dataset();

/** Two answers of small items. */
const small = await volume.createDataset("small");
await small.batch(Array.from({ length: 600 }, (_, index) => ({ key: `k${index}`, value: "v" })));

async function begun(items: AnyDataset, signal?: AbortSignal): Promise<ReturnType<AnyDataset["scan"]>> {
  const scan = items.scan({ signal });
  await scan.next();
  return scan;
}

function takeAllPlaces(items: AnyDataset, signal?: AbortSignal): Promise<ReturnType<AnyDataset["scan"]>[]> {
  return Promise.all(Array.from({ length: SCANS_MAX }, () => begun(items, signal)));
}

test.each([false, true])(
  "a client's scan shows no write that follows its first page (reverse: %s)",
  async (reverse) => {
    await local.batch(generation("old"));
    const items = await (await clientOf([await serve(volume)])).dataset();

    const seen = await tally(items.pages({ reverse }), () => items.batch(generation("new")));

    expect(seen).toEqual({ old: KEYS_COUNT });
    expect(await tally(items.pages({ reverse }))).toEqual({ new: KEYS_COUNT });
  },
);

test("a client's count has an item once that moves behind it meanwhile", async () => {
  const jobs = await volume.createDataset("jobs");
  await jobs.batch([...generation("log"), { key: "~waiting", value: "job" }]);
  const items = await (await clientOf([await serve(volume)])).dataset("jobs");
  let moving: Promise<void> | undefined;

  // The write leaves before the request for the next step.
  const count = await items.count({
    onProgress: () => (moving ??= items.batch([{ key: "~waiting" }, { key: "!done", value: "job" }])),
  });
  await moving;

  expect(count).toBe(KEYS_COUNT + 1);
});

test("a scan outlasts a broken connection, and fails when its session ends", async () => {
  await local.batch(generation("old"));
  const wire = await wireTo(await serve(volume));
  const items = await (await clientOf([wire, await serve(volume)])).dataset();

  expect(await tally(items.pages(), () => wire.cut())).toEqual({ old: KEYS_COUNT });
  expect(await codeOf(tally(items.pages(), () => wire.end()))).toBe("SCAN_INTERRUPTED");
  expect(await tally(items.pages())).toEqual({ old: KEYS_COUNT });
});

test("a count, a scan of a snapshot and a scan that has given nothing go on through the next member", async () => {
  await local.batch(generation("old"));
  await local.snapshot("old");
  const wires = [
    await wireTo(await serve(volume)),
    await wireTo(await serve(volume)),
    await wireTo(await serve(volume)),
  ];
  const items = await (await clientOf([...wires, await serve(volume)])).dataset();
  await local.batch(generation("new"));

  const counted = await items.count({ onProgress: () => wires[0]?.end() });
  const past = await tally(items.at("old").pages({ reverse: true, limit: 2500 }), () => wires[1]?.end());
  const present = tally(items.pages());
  wires[2]?.end();

  expect([counted, past, await present]).toEqual([KEYS_COUNT, { old: 2500 }, { new: KEYS_COUNT }]);
});

test("more scans than a client may keep open wait for each other", async () => {
  const items = await (await clientOf([await serve(volume)])).dataset("small");

  const scans = await Promise.all(Array.from({ length: 2 * SCANS_MAX }, () => all(items.pages())));

  expect(new Set(scans.map((pages) => pages.flat().length))).toEqual(new Set([600]));
});

test("while all open scans stand still a further long one is refused; they and short ones go on", async () => {
  const items = await (await clientOf([await serve(volume)])).dataset("small");
  const scans = await takeAllPlaces(items);

  await expect(begun(items)).rejects.toThrow(`the limit of ${SCANS_MAX} open scans of one client`);
  expect(await all(items.scan({ limit: 512 }))).toHaveLength(512);
  expect(await items.count()).toBe(600);
  expect(new Set((await Promise.all(scans.map(all))).map(({ length }) => length))).toEqual(new Set([599]));
});

test("a scan gives its place back when it is left, cancelled or forgotten", async () => {
  const items = await (await clientOf([await serve(volume)])).dataset("small");
  const ending = new AbortController();

  const left = await takeAllPlaces(items);
  await Promise.all(left.map((scan) => scan.return()));
  const cancelled = await takeAllPlaces(items, ending.signal);
  ending.abort();
  await takeAllPlaces(items, new AbortController().signal).then(() => {});
  await items.get("k0");
  collectGarbage();

  expect(await takeAllPlaces(items)).toHaveLength(SCANS_MAX);
  expect(new Set(await Promise.all(cancelled.map((scan) => codeOf(all(scan)))))).toEqual(
    new Set(["CANCELLED"]),
  );
});

test("when other clients have taken the member's places, a client still has one scan", async () => {
  const scans = new OpenScans({ count: MEMBER_SCANS_MAX });
  const size = { size: { itemsMax: 1, bytesMax: 100 }, isCount: false };

  await scans.open(1, small.pages(), size);

  await expect(scans.open(2, small.pages(), size)).rejects.toThrow("open scans of all clients");
  expect(await scans.next(1)).toMatchObject({ count: 1, isLast: false });
  await scans.close(1);
});

test("a client's deleteRange from the greatest key down deletes the last items", async () => {
  await (await volume.createDataset("trimmed")).batch(generation("old"));
  const items = await (await clientOf([await serve(volume)])).dataset("trimmed");
  const first = await all(items.scan({ limit: 100 }));

  expect(await items.deleteRange({ prefix: "", reverse: true, limit: KEYS_COUNT - 100 })).toBe(
    KEYS_COUNT - 100,
  );
  expect(await all(items.scan())).toEqual(first);
});
