import { randomBytes } from "node:crypto";
import { LEAVING_MS, RESUME_MS } from "@holdfast/remote";
import { expect, test } from "vitest";
import { openPatientVolume } from "../patient-volume.ts";
import { all, clientOf, codeOf, givenTime, PATIENTLY, serve, volumeOfFile, wireTo } from "./stage.ts";

const { url, volume } = await volumeOfFile("remote-failures");
const local = (await volume.dataset()).as("text");

async function twoWays() {
  const [wire, second] = [await wireTo(await serve(volume)), await serve(volume)];
  const sessions: string[] = [];
  const client = await clientOf([wire, second], { onNewSession: (address) => sessions.push(address) });
  return { wire, second, sessions, client, main: (await client.dataset()).as("text") };
}

test("a write whose connection breaks is made once, and answered", () =>
  givenTime(RESUME_MS, async (attempt) => {
    const { wire, main, sessions } = await twoWays();
    const key = `resumed${attempt}`;
    wire.deafen();
    const sum = main.increment(key).catch((error: unknown) => error);
    await expect.poll(() => local.get(key), PATIENTLY).toBe("1");

    wire.cut();

    expect([await sum, await main.get(key), sessions]).toEqual([1, "1", []]);
  }));

test.each(["dies", "restarts"])(
  "when the member %s, a read is repeated, and a write is not: its outcome is unknown",
  async (fate) => {
    const { wire, second, main, sessions } = await twoWays();
    wire.target = await serve(volume);
    wire.deafen();
    const [write, read] = [codeOf(main.increment(fate)), main.get(fate)];
    await expect.poll(() => local.get(fate), PATIENTLY).toBe("1");

    if (fate === "dies") wire.end();
    else wire.cut();

    expect([await write, await read, await main.increment(fate), sessions]).toEqual([
      "OUTCOME_UNKNOWN",
      "1",
      2,
      [second.address],
    ]);
  },
);

test("a member that stops in order fails no write", () =>
  givenTime(LEAVING_MS, async (attempt) => {
    const [first, second] = [await serve(volume), await serve(volume)];
    const client = await clientOf([first, second]);
    const main = await client.dataset();

    const [sums] = await Promise.all([
      Promise.all(Array.from({ length: 400 }, () => main.increment(`orderly${attempt}`))),
      first.close(),
    ]);

    expect([Math.max(...sums), client.address]).toEqual([400, second.address]);
  }));

test("a lock, a watch, a transaction and a download go on through the next member", async () => {
  const member = await openPatientVolume(url, { listen: false, pollMaxUs: 0 });
  const client = await clientOf([await serve(member), await serve(volume)], { lockLeaseMs: 60_000 });
  const [main, store, lock] = [
    await client.dataset(),
    await client.objects("files"),
    await client.lock("kept"),
  ];
  const bytes = randomBytes(3 << 20);
  await store.put("long", bytes);
  const download = store.stream("long");
  const pieces = [(await download.next()).value];
  const watcher = main.watch({ prefix: "w/" });
  await watcher.ready;
  await main.put("w/before", "");

  await main.transaction(async (tx) => {
    await member.close();
    tx.put("w/after", (await tx.get("w/before")) ?? "lost");
  });

  const events = watcher[Symbol.asyncIterator]();
  expect(
    [await events.next(), await events.next()].map(({ value }) => value && String(Buffer.from(value.key))),
  ).toEqual(["w/before", "w/after"]);
  expect(Buffer.concat([...pieces, ...(await all(download))]).equals(bytes)).toBe(true);
  expect([await volume.tryLock("kept"), lock.isHeld]).toEqual([undefined, true]);
  await lock.release();
  expect(await volume.tryLock("kept")).toBeDefined();
});

test("a client that is cut off knows first that its lock is lost; its calls fail and its ephemeral items end", async () => {
  const wire = await wireTo(await serve(volume));
  const client = await givenTime(1400, () => clientOf([wire], { lockLeaseMs: 1000, connectTimeoutMs: 1500 }));
  const main = await client.dataset();
  await main.put("alive", "", { ephemeral: true });
  const { signal } = await client.lock("cut");

  wire.end();

  expect(await volume.lock("cut").then(() => signal.reason)).toMatchObject({
    code: "ERR_HOLDFAST_LOCK_LOST",
  });
  await expect.poll(() => client.address, PATIENTLY).toBeUndefined();
  expect(await codeOf(main.put("late", ""))).toBe("CLIENT_UNREACHABLE");
  await expect.poll(() => local.getMany(["alive", "late"]), PATIENTLY).toEqual([undefined, undefined]);
});

test("an upload takes no more of its source than the member has room for, and can be cancelled", async () => {
  const wire = await wireTo(await serve(volume));
  const store = await (await clientOf([wire])).objects("files");
  const cancel = new AbortController();
  let takenMiB = 0;
  function* source(): Generator<Uint8Array> {
    wire.deafen();
    for (; takenMiB < 50; takenMiB += 1) yield new Uint8Array(1 << 20);
  }

  const upload = codeOf(store.put("endless", source(), { signal: cancel.signal }));
  await expect.poll(() => takenMiB, PATIENTLY).toBeGreaterThan(0);
  await new Promise((resolve) => {
    setTimeout(resolve, 200);
  });
  cancel.abort();

  expect([await upload, takenMiB <= 3]).toEqual(["CANCELLED", true]);
  wire.cut();
  expect(await store.stat("endless")).toBeUndefined();
});
