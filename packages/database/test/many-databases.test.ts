/* A database for each customer: many folders in one process. */
import { existsSync } from "node:fs";
import { newFolder, Program } from "@holdfast/workplace";
import { expect, test, vi } from "vitest";
import type { Database } from "../src/index.ts";
import { openHere } from "./stage.ts";

const NAMES = ["a", "b", "c"];

/** Generous times, so that a busy machine elects no other server. */
const TIMING = {
  session: { peerTimeoutMs: 1500, greetingTimeoutMs: 2000 },
  quorum: { electionTimeoutMs: 1500 },
  recoveryMs: 4000,
};

/** Opens the folders, and runs each line of its input. `served(count)` resolves when so many deputies have begun to serve. */
const HOST = `
  const threads = [];
  process.on("worker", (worker) => threads.push(worker));
  // Other threads come and go with the load of the machine. One that has ended has no name.
  const serverThreads = () => threads.filter(({ threadName }) => threadName === "holdfast server");
  let servedCount = 0;
  const served = async (count) => { while (servedCount < count) await new Promise((later) => setTimeout(later, 10)); };
  const all = {};
  for (const name of ${JSON.stringify(NAMES)}) {
    let isStarted = false;
    const note = ({ event }) => {
      if (event === "server.thread-started") isStarted = true;
      if (event === "server.elected" && isStarted) [isStarted, servedCount] = [false, servedCount + 1];
    };
    const log = { debug() {}, info: note, warn: note, error: note };
    all[name] = await open(folder + "/" + name, { volume: { name: "host", log, timing: ${JSON.stringify(TIMING)} } });
  }
  const { createInterface } = await import("node:readline");
  console.log("open");
  for await (const line of createInterface({ input: process.stdin })) console.log(await eval("(async () => { " + line + " })()"));`;

/** A host whose thread serves three folders, and handles of this process on them. */
async function scene() {
  const folder = await newFolder();
  const host = new Program(folder, HOST);
  expect(await host.line()).toBe("open");
  const run = (line: string): Promise<string | undefined> => {
    host.child.stdin?.write(`${line}\n`);
    return host.line();
  };
  // The head start of a named successor is counted in heartbeats, and a busy machine needs a long one.
  const timing = { ...TIMING, quorum: { ...TIMING.quorum, heartbeatMs: 500 } };
  const guests: Database[] = [];
  for (const name of NAMES)
    guests.push(
      await openHere(`${folder}/${name}`, { volume: { name: "guest", timing, usesServerThread: false } }),
    );
  expect(await run(`await served(3); return "serves"`)).toBe("serves");
  const count = (): Promise<number[]> => Promise.all(guests.map((db) => db.increment("count")));
  return { folder, host, run, guests, count };
}

async function serverOf(db: Database | undefined): Promise<string | undefined> {
  return (await db?.status())?.processes.find(({ isServer }) => isServer)?.name;
}

test("one thread serves all folders of a process, and ends with the last one", { tags: "long" }, async () => {
  const { run, guests, count } = await scene();
  expect(await count()).toEqual([1, 1, 1]);
  expect(await run(`return serverThreads().length`)).toBe("1");

  await run(`await all.a.close(); await all.b.close({ signal: AbortSignal.abort() }).catch(() => {})`);

  expect(await count()).toEqual([2, 2, 2]);
  expect(await Promise.all(guests.map(serverOf))).toEqual(["guest", "guest", "host"]);
  const ends = `const [thread] = serverThreads(); await all.c.close(); return thread.threadId`;
  expect(await run(ends)).toBe("-1");
  expect(await count()).toEqual([3, 3, 3]);
});

test("all folders go on when the thread that serves them dies", { tags: "long" }, async () => {
  const { run, count } = await scene();
  await count();

  expect(await run(`const [thread] = serverThreads(); await thread.terminate(); return "dead"`)).toBe("dead");

  expect(await count()).toEqual([2, 2, 2]);
  expect(
    await run(`return String(await Promise.all(Object.values(all).map((db) => db.increment("count"))))`),
  ).toBe("3,3,3");
});

test("a folder that is deleted takes no other folder's server with it", { tags: "long" }, async () => {
  const { run, guests } = await scene();

  const deletes = `(await import("node:fs")).rmSync(folder + "/a", { recursive: true });`;
  expect(await run(`${deletes} return await all.a.put("key", 1).then(() => "stored", () => "refused")`)).toBe(
    "refused",
  );
  await run(`await all.a.close().catch(() => {})`);

  expect(await guests[1]?.increment("count")).toBe(1);
  expect(await Promise.all(guests.slice(1).map(serverOf))).toEqual(["host", "host"]);
});

const WITH_FEW_DESCRIPTORS = {
  command: ["sh", "-c", `ulimit -n 100 && exec "$@"`, "sh", process.execPath, "--input-type=module", "-e"],
};

/** It reads what Linux counts. */
const testOnLinux = process.platform === "linux" ? test : test.skip;

testOnLinux.each(["SIGKILL", "SIGSTOP"] as const)(
  "idle folders are neither read nor sent heartbeats, and go on after a %s of their server",
  { tags: "long" },
  async (signal) => {
    const { host, run, count } = await scene();
    await count();
    // Heartbeats and hints are writes of the process. Awake, it makes more than 100 in that time.
    const writes = `const { readFileSync } = await import("node:fs");
      const total = () => Number(/syscw: (\\d+)/.exec(readFileSync("/proc/self/io", "utf8"))[1]);
      const before = total(); await new Promise((later) => setTimeout(later, 2000)); return total() - before`;

    await vi.waitFor(
      async () => expect(Number(await run(writes.replaceAll("\n", "")))).toBeLessThan(5),
      120_000,
    );
    host.child.kill(signal);

    expect(await count()).toEqual([2, 2, 2]);
  },
);

testOnLinux(
  "a process that runs out of file descriptors is refused a further database, with the cause",
  async () => {
    const folder = await newFolder();
    const program = new Program(
      folder,
      `const all = [];
    try { for (;;) all.push(await open(folder + "/" + all.length)); } catch (error) { console.log(error.code, error.message); }
    console.log(all.length);
    const again = await open(folder + "/0");
    console.log(String(await Promise.all([again, all.at(-1)].map((db) => db.increment("count")))));
    await all.pop().close();
    await all.pop().close();
    console.log(await (await open(folder + "/later")).increment("count"));`,
      WITH_FEW_DESCRIPTORS,
    );

    expect(await program.line()).toMatch(
      /^ERR_HOLDFAST_TOO_MANY_DATABASES .* of its 100 file descriptors.*ulimit -n/,
    );
    expect(existsSync(`${folder}/${await program.line()}`)).toBe(false);
    expect([await program.line(), await program.line(), await program.exit()]).toEqual(["1,1", "1", 0]);
  },
);

testOnLinux(
  "databases that are opened at once are refused in the same way, and not with EMFILE",
  { tags: "long" },
  async () => {
    const program = new Program(
      await newFolder(),
      `const opened = await Promise.allSettled(Array.from({ length: 20 }, (_, index) => open(folder + "/" + index)));
    const outcomes = await Promise.all(opened.map(({ value, reason }) => value?.increment("count") ?? reason.code));
    console.log(String([...new Set(outcomes)].sort()));`,
      WITH_FEW_DESCRIPTORS,
    );

    expect([await program.line(), await program.exit()]).toEqual(["1,ERR_HOLDFAST_TOO_MANY_DATABASES", 0]);
  },
);
