/* Releases that cannot share a volume. This build is the old release, and a changed copy of it the new one. */
import { existsSync } from "node:fs";
import { copyFile, mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { NBDKIT, start } from "@holdfast/processes";
import { openHere } from "@holdfast/database/test/stage";
import {
  errorOf,
  type Launch,
  needPrograms,
  newFolder,
  Program,
  unpackFixture,
  useDefaultTimes,
  useWorkplace,
} from "@holdfast/workplace";
import { expect, onTestFinished, test } from "vitest";
import { open, openVolume } from "../../src/index.ts";
import { type LaterBuild, makeLaterBuild, OTHER_PROTOCOL } from "./later-build.ts";

// A process that cannot talk to the former members waits until their times have expired.
useDefaultTimes();

const place = useWorkplace();

let building: Promise<LaterBuild> | undefined;

/** Only the long tests need it. */
function nextBuild(): Promise<LaterBuild> {
  return (building ??= makeLaterBuild(place.path("next"), OTHER_PROTOCOL));
}

/** What a process of the next release prints: the result of `text`, or its error. */
async function next(folder: string, text: string): Promise<string> {
  const source = `console.log(await ${text}.catch(({ code, message }) => code + " " + message));`;
  const program = new Program(folder, source, {
    module: (await nextBuild()).module,
    env: { NODE_NO_WARNINGS: "1" },
  });
  const line = await program.line();
  await program.exit();
  return String(line);
}

const COUNT = 'open(folder).then((db) => db.increment("count").finally(() => db.close()))';
const READ = 'open(folder, { readOnly: true }).then((db) => db.get("count").finally(() => db.close()))';

test("a new release names the old processes, and upgrades only without them", { tags: "long" }, async () => {
  // The build blocks this process, whose member would lose its place meanwhile.
  await nextBuild();
  const [folder, copy] = [await newFolder(), await newFolder()];
  const old = await openHere(folder, { volume: { name: "old" } });
  await old.put("count", 1);
  await mkdir(copy);
  await copyFile(join(folder, "volume.hf"), join(copy, "volume.hf"));
  const refusal = new RegExp(
    `^ERR_HOLDFAST_SESSION_REFUSED .* stop these processes first: "old" \\(process ${process.pid} on [^,]+\\)$`,
  );

  expect(await next(folder, COUNT)).toMatch(refusal);
  expect(await next(folder, READ)).toMatch(refusal);
  expect(await old.increment("count")).toBe(2);
  await old.close();

  // The copy lists members whose process lives on. It has the address of their server too, which would have refused it.
  expect(await next(copy, COUNT)).toBe("2");
  expect(await next(folder, READ)).toBe("2");
  await (await openHere(folder)).close();
  expect(await next(folder, COUNT)).toBe("3");
  await expect(open(folder)).rejects.toMatchObject({ code: "ERR_HOLDFAST_FORMAT_VERSION" });
});

/** Runs a line of bash in which `holdfast` is the next release. */
async function nextShell(line: string): ReturnType<typeof place.shell> {
  const { command } = await nextBuild();
  return await place.shell(`holdfast() { '${process.execPath}' --no-warnings '${command}' "$@"; }; ${line}`);
}

/** An old process that counts at its start, and for each line of input. */
async function oldCounter(url: string, launch?: Launch): Promise<Program> {
  const text = `const db = await open(folder, { volume: { name: "old" } });
    const count = () => db.increment("count").then(console.log, ({ code }) => console.log(code));
    await count();
    process.stdin.on("data", (line) => {
      if (String(line) !== "compute\\n") return count();
      console.log("computing");
      while (!existsSync(${JSON.stringify(place.path("go-on"))})) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50);
    });`;
  const old = new Program(url, text, { ...launch, before: 'import { existsSync } from "node:fs";' });
  expect(await old.line()).toBe("1");
  return old;
}

function tell(old: Program, line: "count" | "compute"): Promise<string | undefined> {
  old.child.stdin?.write(`${line}\n`);
  return old.line();
}

/** No other process can see this one, nor its end. */
const HIDDEN: Launch = {
  command: [
    "unshare",
    "--map-root-user",
    "--pid",
    "--fork",
    "--kill-child",
    "--mount-proc",
    process.execPath,
    "--input-type=module",
    "-e",
  ],
};

test(
  "a new release does not lock out a silent host, and the command in its refusal confirms a dead one",
  { tags: "long" },
  async ({ skip }) => {
    needPrograms(skip, "nbdkit", "unshare");
    const [socket, ready] = [place.path("nbd.sock"), place.path("nbd.pid")];
    const disk = start([...NBDKIT, "--unix", socket, "--pidfile", ready, "file", await place.volume("disk")]);
    onTestFinished(async () => void (await disk.stop("SIGKILL")));
    await expect.poll(() => existsSync(ready)).toBe(true);
    const url = `nbd+unix:///?socket=${socket}`;
    const old = await oldCounter(url, HIDDEN);
    await tell(old, "compute");

    const command = /run "(holdfast fence .* --yes)"/.exec(await next(url, COUNT))?.[1];
    expect(command).toContain("--absent");
    await writeFile(place.path("go-on"), "");
    expect(await tell(old, "count")).toBe("2");
    expect(await next(url, COUNT)).toMatch(/stop these processes first: "old" \([^)]+\)$/);

    old.child.kill("SIGKILL");
    await old.exit();
    expect(await nextShell(String(command))).toMatchObject({ code: 0 });
    expect(await next(url, COUNT)).toBe("3");
  },
);

test("a command does not lock out an evicted process", { tags: "long" }, async () => {
  const url = await place.volume("evicted");
  const old = await oldCounter(url);
  old.child.kill("SIGSTOP");
  expect(await place.run(["put", url, "count", "5"])).toMatchObject({ code: 0 });

  const refused = await nextShell(`holdfast put ${url} count 0 --json`);
  expect(errorOf(refused)).toMatchObject({ code: "ERR_HOLDFAST_SESSION_REFUSED" });

  old.child.kill("SIGCONT");
  expect(await tell(old, "count")).toBe("6");
});

test("a folder whose container was killed opens in a new release", { tags: "long" }, async ({ skip }) => {
  needPrograms(skip, "unshare");
  const folder = await newFolder();
  const old = await oldCounter(folder, HIDDEN);
  old.child.kill("SIGKILL");
  await old.exit();

  expect(await next(folder, COUNT)).toBe("2");
});

test.each([1, 2])(
  "the killed members of a volume of format %i do not prevent its upgrade",
  async (version) => {
    const folder = await newFolder();
    const fixture = new URL(
      `../../../../packages/member/test/fixtures/format-${version}.br`,
      import.meta.url,
    );
    await mkdir(folder);
    await unpackFixture(fixture, join(folder, "volume.hf"));

    const db = await openHere(folder);

    expect(await (await db.dataset("others", { encoding: "text" })).get("other")).toBe("dataset");
    await using volume = await openVolume(join(folder, "volume.hf"));
    expect((await volume.status()).formatVersion).toBeGreaterThan(version);
  },
);

test(
  "readers and writers that start together on a volume of an earlier protocol all open it",
  { tags: "long" },
  async () => {
    const folder = await newFolder();
    const old = await oldCounter(folder);
    old.child.kill("SIGKILL");
    await old.exit();

    const lines = await Promise.all([COUNT, READ, COUNT, READ, COUNT].map((text) => next(folder, text)));

    expect(lines).toEqual(lines.map(() => expect.stringMatching(/^[1-4]$/)));
    expect(await next(folder, READ)).toBe("4");
  },
);
