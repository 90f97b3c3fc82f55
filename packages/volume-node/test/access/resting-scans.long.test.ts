/* A scan that began on a volume at rest, and the writers that come during it. */
import { openBlockDevice } from "@holdfast/block-device";
import { VolumeAtRest } from "@holdfast/member/internal";
import { nodePorts } from "@holdfast/platform-node";
import { useWorkplace } from "@holdfast/workplace";
import { expect, onTestFinished, test, vi } from "vitest";
import { CallerAtRest } from "../../src/access/caller-at-rest.ts";
import { CommandAccess } from "../../src/access/command-access.ts";
import { MemberCaller } from "../../src/access/member-caller.ts";
import type { Volume } from "../../src/index.ts";
import { superOf } from "../../src/files/super-of.ts";
import { openPatientVolume } from "../patient-volume.ts";
import { generation, KEYS_COUNT, tally } from "../scan-stage.ts";

const place = useWorkplace();

/** Items beyond all that a scan reads ahead. */
const BULK_COUNT = 150;

async function write(volume: Volume, name: string): Promise<void> {
  const items = await volume.dataset();
  await items.batch(generation(name));
  for (let index = 0; index < BULK_COUNT; index += 10)
    await items.batch(
      Array.from({ length: 10 }, (_, step) => ({ key: `~${index + step}`, value: name.padEnd(30_000) })),
    );
}

const whole = (name: string): Record<string, number> => ({ [name]: KEYS_COUNT + BULK_COUNT });

async function atRest(name: string, prepare?: (volume: Volume) => Promise<unknown>): Promise<string> {
  const url = await place.volume(name, 128n << 20n);
  await using volume = await openPatientVolume(url);
  await write(volume, "old");
  await prepare?.(volume);
  return url;
}

async function accessTo(
  url: string,
  join = async () => new MemberCaller(await openPatientVolume(url)),
): Promise<CommandAccess> {
  const device = await openBlockDevice(url, { readOnly: true });
  const volume = await VolumeAtRest.find((await superOf(url)).superBlock, { device, clock: nodePorts.clock });
  if (volume === undefined) throw new Error("somebody has the volume open");
  const access = new CommandAccess(new CallerAtRest({ volume, join, close: () => device.close() }));
  onTestFinished(() => access.close());
  return access;
}

async function writer(url: string): Promise<Volume> {
  const volume = await openPatientVolume(url);
  onTestFinished(() => volume.close());
  return volume;
}

/** Writes more than the volume has, so that all space that is not spared is used again. */
async function churn(volume: Volume): Promise<void> {
  for (let round = 0; round < 24; round += 1) await write(volume, "new");
}

test("a command's scan keeps its moment beside a busy writer that comes while its reader pauses", async () => {
  const url = await atRest("spared.hf");
  let isSpared = false;
  class Joined extends MemberCaller {
    override async spare(...call: Parameters<MemberCaller["spare"]>): ReturnType<MemberCaller["spare"]> {
      const release = await super.spare(...call);
      isSpared = true;
      return release;
    }
  }
  const access = await accessTo(url, async () => new Joined(await openPatientVolume(url)));

  const seen = await tally(access.pages("main", {}), async () => {
    const volume = await writer(url);
    await vi.waitUntil(() => isSpared);
    await churn(volume);
  });

  expect(seen).toEqual(whole("old"));
  expect(await tally(access.pages("main", {}))).toEqual(whole("new"));
});

test("a read-only scan goes on in its moment when a writer comes, and a new one is refused", async () => {
  const url = await atRest("read-only.hf");
  await using reader = await openPatientVolume(url, { readOnly: true });
  const items = await reader.dataset();

  const seen = await tally(items.pages(), async () =>
    (await (await writer(url)).dataset()).batch(generation("new")),
  );

  expect(seen).toEqual(whole("old"));
  await expect(tally(items.pages())).rejects.toMatchObject({ code: "ERR_HOLDFAST_NO_REST" });
});

test("a scan that cannot have its space spared expires, and does not go on in another moment", async () => {
  const url = await atRest("expiring.hf");
  const access = await accessTo(url, () => Promise.reject(new Error("this process may not write")));

  const seen = tally(access.pages("main", {}), async () => churn(await writer(url)));

  await expect(seen).rejects.toMatchObject({ code: "ERR_HOLDFAST_SCAN_EXPIRED" });
});

test("a scan and a count that have given nothing start over as a member", async () => {
  const url = await atRest("late.hf");
  const [scanning, counting] = [await accessTo(url), await accessTo(url)];
  const volume = await writer(url);
  await write(volume, "new");
  await (await volume.dataset()).put("more", "new");

  expect(await tally(scanning.pages("main", {}))).toEqual({ new: KEYS_COUNT + BULK_COUNT + 1 });
  expect(await counting.count("main", {}, () => {})).toBe(KEYS_COUNT + BULK_COUNT + 1);
});

test("a scan of a snapshot goes on as a member, in its direction", async () => {
  const url = await atRest("snapshot.hf", async (volume) => (await volume.dataset()).snapshot("monday"));
  const access = await accessTo(url);

  const seen = await tally(access.pages("main@monday", { reverse: true }), async () => {
    await write(await writer(url), "new");
    // A reader of a snapshot looks for a writer once a second.
    await new Promise((resolve) => {
      setTimeout(resolve, 1100);
    });
  });

  expect([seen, access.via]).toEqual([whole("old"), "own membership"]);
});
