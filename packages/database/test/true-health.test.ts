/* The status of a folder asks for a person only when one is needed, and an opening that waits says why. */
import { once } from "node:events";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { SILENT_LOGGER } from "@holdfast/environment/internal";
import { readQueues, sourceOfMember } from "@holdfast/monitoring";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { keepDefaultTimes, newFolder, Program, useWorkplace } from "@holdfast/workplace";
import { expect, onTestFinished, test } from "vitest";
import { openHere, openPatiently } from "./stage.ts";

const place = useWorkplace();

test("a process at a breakpoint is no problem, while others write and when they have left", async () => {
  keepDefaultTimes();
  const folder = await newFolder();
  const program = new Program(
    folder,
    `await (await open(folder)).increment("visits"); console.log("done"); setInterval(() => {}, 1000);`,
  );
  await program.line();
  program.child.kill("SIGSTOP");

  const db = await openHere(folder);
  const before = await db.status();
  await db.increment("visits");
  const after = await db.status();
  await db.close();
  const printed = [await place.succeed(["status", folder, "--details"]), await place.succeed(["df", folder])];

  expect([...before.problems, ...after.problems]).toEqual([]);
  expect(after.recentErrors.map(({ event }) => event)).not.toContain("quarantine.alarm");
  expect(printed[0]).toMatch(/^health {4}healthy\n[^]*lives on the server's host/);
  expect(printed.join("\n")).not.toMatch(/fence|full/);
});

test("a job whose worker was killed is a problem, and the commands say so", { tags: "long" }, async () => {
  const folder = await newFolder();
  const db = await openHere(folder);
  await (await db.queue("mail")).add({}, { id: "welcome" });
  const program = new Program(
    folder,
    `(await (await open(folder)).queue("mail")).work(() => new Promise(() => console.log("working")));
     setInterval(() => {}, 1000);`,
  );
  await program.line();
  expect((await db.status()).problems).toEqual([]);
  await db.close();

  program.child.kill("SIGKILL");
  await once(program.child, "exit");

  expect((await place.run(["status", folder])).stdout).toMatch(
    /not healthy\n {2}An active job has no worker in the queue mail[^]*\(1 without a worker\)/,
  );
  expect(await place.succeed(["queue", "list", folder, "mail"])).toMatch(/welcome +active \(no worker\)/);
  expect(await place.succeed(["queue", "show", folder, "mail", "welcome"])).toMatch(
    /\nworker +none: .* has ended\n/,
  );
});

test("a worker whose end nobody can see counts as gone a minute after its lease", async () => {
  const folder = await newFolder();
  const mail = await (await openHere(folder)).queue("mail");
  await mail.add({});
  const [begun, ended] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  onTestFinished(() => ended.resolve());
  mail.work(() => (begun.resolve(), ended.promise), { leaseMs: 3_600_000 });
  await begun.promise;
  await using volume = await openPatientVolume(join(folder, "volume.hf"));
  const read = async (laterMs: number): Promise<unknown> =>
    (await readQueues(sourceOfMember(volume), Date.now() + laterMs)).queues[0]?.abandoned;

  expect([await read(0), await read(3_000_000), await read(3_600_000 + 61_000)]).toEqual([
    undefined,
    undefined,
    1,
  ]);
});

test("a folder without free blocks is full only if it cannot grow", async () => {
  const folder = await newFolder();
  await (await openPatiently(folder)).close();
  // This opening never grows the volume.
  await using volume = await openPatientVolume(join(folder, "volume.hf"));
  const db = await openHere(folder, { maxSizeBytes: volume.sizeBytes });
  const main = await volume.dataset();
  const fill = async (): Promise<never> => {
    for (let key = 0; ; key += 1) await main.put(`${key}`, crypto.getRandomValues(new Uint8Array(60_000)));
  };
  await expect(fill()).rejects.toMatchObject({ code: "ERR_HOLDFAST_NO_SPACE" });

  const capped = [(await db.status()).problems, (await volume.overview()).warnings];
  await rm(join(folder, "volume.hf.max-size"), { force: true });

  for (const problems of capped) expect(problems.join()).toMatch(/is full|left for new data/);
  expect(await volume.status()).toMatchObject({ isFull: false, growthBytes: expect.any(Number) });
  await expect.poll(async () => (await volume.overview()).warnings).toEqual([]);
  expect((await db.status()).isHealthy).toBe(false);
});

test("a health check in another process does not call a database healthy that has reached its writer's limit", async () => {
  const folder = await newFolder();
  const db = await openHere(folder, { maxSizeBytes: 16 << 20, encoding: "bytes" });
  const fill = async (): Promise<never> => {
    for (let key = 0; ; key += 1) await db.put(`${key}`, crypto.getRandomValues(new Uint8Array(60_000)));
  };
  const checks = [true, false].map(
    (readOnly) =>
      new Program(
        folder,
        `const db = await open(folder, { readOnly: ${readOnly} });
         setInterval(() => {}, 1000);
         process.once("SIGUSR2", async () => {
           console.log(JSON.stringify((await db.status()).problems));
         });
         console.log("open");`,
      ),
  );
  for (const check of checks) await check.line();
  await expect(fill()).rejects.toMatchObject({ code: "ERR_HOLDFAST_NO_SPACE" });

  for (const check of checks) {
    check.child.kill("SIGUSR2");
    expect(await check.line()).toMatch(/is full|left for new data/);
  }
});

test("an opening that lacks votes says so, in the log or else as a warning of the process", async () => {
  keepDefaultTimes();
  const folder = await newFolder();
  await (await openPatiently(folder)).close();
  const lines: object[] = [];
  const log = { ...SILENT_LOGGER, warn: (facts: object) => void lines.push(facts) };
  const giveUp = new AbortController();
  const program = new Program(
    folder,
    `process.removeAllListeners("warning").on("warning", ({ code, message }) => /voters/.test(message) && console.log(code, message));
     await open(folder, { volume: { votes: 3 } });`,
  );
  const opening = openPatientVolume(join(folder, "volume.hf"), {
    signal: giveUp.signal,
    log,
    listen: false,
  }).catch(String);

  expect(await program.line()).toMatch(/^opening\.waits opening \S+\/data waits for .*3 voters must agree/);
  await expect
    .poll(() => lines)
    .toContainEqual({ event: "opening.waits", awaited: expect.stringContaining("does not vote") });
  giveUp.abort();
  await opening;
});
