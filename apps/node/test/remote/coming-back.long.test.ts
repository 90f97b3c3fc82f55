/* A client that begins a new session while its former member still keeps the old one. */
import { readFile } from "node:fs/promises";
import { SILENT_LOGGER } from "@holdfast/environment";
import { nodeClock } from "@holdfast/platform-node";
import { claimOwner, SessionOwners } from "@holdfast/remote";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import {
  clientOf,
  codeOf,
  linkTo,
  PATIENTLY,
  serve,
  volumeOfFile,
  wireTo,
} from "@holdfast/volume-node/test/remote/stage";
import { keepDefaultTimes, useWorkplace } from "@holdfast/workplace";
import { expect, onTestFinished, test } from "vitest";
import { type ConnectOptions, type RemoteDataset } from "../../src/index.ts";
import { runHere } from "../run-here.ts";

const { url, volume } = await volumeOfFile("remote-coming-back");
const local = (await volume.dataset()).as("text");
const place = useWorkplace();
const EPHEMERAL = { ephemeral: true };

async function twoMembers(options: Partial<ConnectOptions> = {}) {
  const member = await openPatientVolume(url, { listen: false, pollMaxUs: 0 });
  onTestFinished(() => member.close());
  const wire = await wireTo(await serve(volume));
  const renewed = Promise.withResolvers<void>();
  const client = await clientOf([wire, await serve(member)], {
    ...options,
    onNewSession: () => renewed.resolve(),
  });
  return { wire, client, main: await client.dataset(), renewed: renewed.promise };
}

test.each<[string, (main: RemoteDataset, key: string) => Promise<unknown>]>([
  ["compareAndSet", (main, key) => main.compareAndSet(key, undefined, "old", EPHEMERAL)],
  ["put", (main, key) => main.put(key, "old", EPHEMERAL)],
  ["increment", (main, key) => main.increment(key, 1, EPHEMERAL)],
  ["a transaction", (main, key) => main.transaction(async (tx) => tx.put(key, "old", EPHEMERAL))],
])("a client claims a key again that it has written by %s in its former session", async (key, write) => {
  const { wire, main, renewed } = await twoMembers();
  await write(main, key);

  wire.strand();
  await renewed;

  expect([await main.compareAndSet(key, undefined, "new", EPHEMERAL), await local.get(key)]).toEqual([
    true,
    "new",
  ]);
});

test("a claim whose outcome is unknown can be repeated, without waiting for onNewSession", async () => {
  const { wire, main } = await twoMembers();
  const claim = () => main.compareAndSet("unanswered", undefined, "me", EPHEMERAL);
  await main.put("other", "", EPHEMERAL);
  wire.deafen();
  const first = codeOf(claim());
  await expect.poll(() => local.get("unanswered"), PATIENTLY).toBe("me");

  wire.strand();

  expect([await first, await claim()]).toEqual(["OUTCOME_UNKNOWN", true]);
});

test("the first ephemeral write of a session does not leave before the client knows its owner", async () => {
  const { wire, main } = await twoMembers();
  wire.deafen();
  const claim = main.compareAndSet("first", undefined, "me", EPHEMERAL);

  wire.strand();

  expect([await claim, await local.get("first")]).toEqual([true, "me"]);
});

test("the wait for a former session lasts as long as its member keeps it", async () => {
  const [former, next] = [await linkTo(await serve(volume)), await linkTo(await serve(volume))];
  const owners = new SessionOwners(SILENT_LOGGER, nodeClock);
  await owners.enlist(former);
  const order: string[] = [];
  const ended = owners.formerEnded(next).then(() => order.push("ended"));
  await next.ask(claimOwner, {});

  order.push("leaving");
  await former.leave();
  await ended;

  expect(order).toEqual(["leaving", "ended"]);
});

test("a client keeps its lock, and can lead again after a release that its former member never passed on", async () => {
  const { wire, client, main, renewed } = await twoMembers({ lockLeaseMs: 60_000 });
  const [kept, leader] = [await client.lock("kept"), await client.leader("leader")];
  await main.put("present", "", EPHEMERAL);

  wire.strand();
  const released = leader.release();
  await renewed;
  const again = await client.tryLock("leader");

  await released;
  expect([kept.isHeld, await volume.tryLock("kept")]).toEqual([true, undefined]);
  expect(again?.token).toBeGreaterThan(leader.token);
});

test("a client whose lease ran out while it was cut off takes its lock again", async () => {
  const service = await serve(volume);
  const wire = await wireTo(service);
  const client = await clientOf([wire, service], { lockLeaseMs: 1000 });
  const lost = await client.leader("lapsed");

  wire.deafen();
  await expect.poll(() => lost.isHeld, PATIENTLY).toBe(false);
  wire.strand();

  expect((await client.leader("lapsed")).token).toBeGreaterThan(lost.token);
});

test("a paused member that is not evicted for long does not stop the client, which is told again when its items have ended", async () => {
  keepDefaultTimes();
  const [path, file] = [await place.volume("v.hf"), place.path("clients.yaml")];
  await runHere(["client", "add", file, "app", "--write", "main"]);
  const key = await readFile(place.path("app.key"), "utf8");
  const server = await openPatientVolume(path, {
    timing: { memberTimeoutMs: 120_000 },
  });
  onTestFinished(() => server.close());
  const member = await place.member(path, ["--clients", file, "--clients-listen", "tls://127.0.0.1:0"]);
  const address = String(Reflect.get(await member.started, "clientsAddress"));
  const events: unknown[] = [];
  const client = await clientOf([{ address }, await serve(server, [{ key, write: ["main"] }])], {
    key,
    log: { ...SILENT_LOGGER, warn: (facts) => void events.push(Reflect.get(facts, "event")) },
    onNewSession: () => events.push("new"),
  });
  const main = await client.dataset();
  await main.put("name", "", EPHEMERAL);

  member.child.kill("SIGSTOP");
  await expect.poll(() => events, PATIENTLY).toContain("client.session-ended");
  expect(await client.datasets()).toEqual(["main"]);
  expect(events.slice(-2)).toEqual(["client.former-items-stay", "new"]);
  await member.end("SIGKILL");

  await expect.poll(() => events.slice(-2), PATIENTLY).toEqual(["new", "new"]);
  expect(await main.compareAndSet("name", undefined, "", EPHEMERAL)).toBe(true);
});
