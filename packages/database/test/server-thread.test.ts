/* The server's thread, with real processes. */
import { stat, writeFile } from "node:fs/promises";
import { Worker } from "node:worker_threads";
import type { Logger } from "@holdfast/environment";
import { checkVolume, DeputyHost, ServerThread } from "@holdfast/volume-node";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { newFolder, Program } from "@holdfast/workplace";
import { expect, onTestFinished, test, vi } from "vitest";
import type { Database } from "../src/index.ts";
import { openHere } from "./stage.ts";

/** Generous times, so that a busy machine elects no other server. */
const TIMING = {
  session: { peerTimeoutMs: 1500, greetingTimeoutMs: 2000 },
  quorum: { electionTimeoutMs: 1500 },
  recoveryMs: 4000,
  closeMs: 300_000,
  memberTimeoutMs: 1000,
};

/** The head start of a named successor is counted in heartbeats, and a new thread on a busy machine needs a long one. */
const GUEST_TIMING = { ...TIMING, quorum: { ...TIMING.quorum, heartbeatMs: 500 } };

/** Opens the folder, says "open", and runs each line of its input. `heard(event)` resolves when its log has had that event. */
const HOST = `
  const events = new Map();
  const slot = (event) => {
    if (!events.has(event)) { let resolve; events.set(event, { promise: new Promise((r) => (resolve = r)), resolve }); }
    return events.get(event);
  };
  const heard = (event) => slot(event).promise;
  const hooks = new Map();
  const note = ({ event }) => {
    if (event === "server.thread-started") events.delete("server.elected");
    hooks.get(event)?.();
    slot(event).resolve();
  };
  const log = { debug() {}, info: note, warn: note, error: note };
  const db = await open(folder, { volume: { name: "host", log, timing: ${JSON.stringify(TIMING)} } });
  await db.put("first", 1);
  const { createInterface } = await import("node:readline");
  const { existsSync, writeSync } = await import("node:fs");
  const input = createInterface({ input: process.stdin });
  console.log("open");
  for await (const line of input) console.log(await eval("(async () => { " + line + " })()"));
  process.stdin.destroy();`;

const SERVES = `await heard("server.thread-started"); await heard("server.elected"); return "serves"`;

interface Scene {
  readonly folder: string;
  readonly host: Program;
  readonly run: (line: string) => Promise<string | undefined>;
}

async function hostAlone(): Promise<Scene> {
  const folder = await newFolder();
  const host = new Program(folder, HOST);
  expect(await host.line()).toBe("open");
  const run = (line: string): Promise<string | undefined> => {
    host.child.stdin?.write(`${line}\n`);
    return host.line();
  };
  return { folder, host, run };
}

/** A handle of this process, which never starts a thread. */
function join(folder: string, events: string[] = []): Promise<Database> {
  const note = (facts: object): void => void events.push(String(Reflect.get(facts, "event")));
  const log: Logger = { debug: () => {}, info: note, warn: note, error: note };
  return openHere(folder, { volume: { name: "guest", log, timing: GUEST_TIMING, usesServerThread: false } });
}

async function processesOf(db: Database): Promise<readonly string[]> {
  const { processes } = await db.status();
  return processes.map(({ name, isServer }) => (isServer ? `${name} serves` : name)).toSorted();
}

test("calls go on while the process that serves computes, and it shows as one process before and afterwards", async () => {
  const { folder, run } = await hostAlone();
  const events: string[] = [];
  const db = await join(folder, events);
  expect(await run(SERVES)).toBe("serves");
  expect(await processesOf(db)).toEqual(["guest", "host serves"]);
  events.length = 0;

  // It computes until the calls below are done, and holds a lock that the last of them needs.
  const computes = `await db.put("held", 1); writeSync(1, "computes\\n"); while (!existsSync(folder + "/done"));`;
  expect(await run(`${computes} return await db.get("held")`)).toBe("computes");
  for (let count = 1; count <= 100; count += 1) expect(await db.increment("count")).toBe(count);
  await db.put("held", 2);
  await writeFile(`${folder}/done`, "");

  expect(await run(`return "back"`)).toBe("2");
  expect(await processesOf(db)).toEqual(["guest", "host serves"]);
  expect(events).not.toContain("election.started");
});

test("the second process does not stall again for a growth: a new folder grows before the hand-over", async () => {
  const { folder, run } = await hostAlone();
  await run(
    `globalThis.first = Promise.race(["volume.grown", "server.handed-over"].map((event) => heard(event).then(() => event)))`,
  );

  await (await join(folder)).put("second", 2);

  expect(await run("return await first")).toBe("volume.grown");
});

test("a folder that has no room for the thread's member grows", { tags: "long" }, async () => {
  const { folder, run } = await hostAlone();
  const path = `${folder}/volume.hf`;
  // Members of its own thread start no other thread. They fill the volume, and one makes room for the guest.
  const fill = `const { openVolume } = await import(HOLDFAST); const members = [];
    const options = { listen: false, timing: ${JSON.stringify(TIMING)} };
    try { for (;;) members.push(await openVolume("${path}", options)); } catch (error) { await members.pop().close(); return error.code; }`;
  expect(await run(fill.replaceAll("\n", ""))).toBe("ERR_HOLDFAST_NO_SPACE");
  const guest = await openPatientVolume(path, { timing: GUEST_TIMING });
  onTestFinished(() => guest.close());
  const { sizeBytes } = guest;

  expect(await run(SERVES)).toBe("serves");

  expect((await stat(path)).size).toBeGreaterThan(sizeBytes);
});

test(
  "the thread ends when its process has long been alone, and that process serves again",
  { tags: "long" },
  async () => {
    const { folder, run } = await hostAlone();
    const db = await join(folder);
    await run(SERVES);

    await db.close();

    const alone = `await heard("server.thread-ended"); await db.put("first", 2);`;
    expect(await run(`${alone} return JSON.stringify((await db.status()).processes)`)).toBe(
      JSON.stringify([
        {
          name: "host",
          isServer: true,
          isConnected: true,
          durability: "strict",
          effectiveDurability: "strict",
        },
      ]),
    );
  },
);

const ENDS = {
  kill: `process.kill(process.pid, "SIGKILL")`,
  exit: "process.exit(0)",
  close: "void db.close().then(() => input.close())",
  idleness: "input.close()",
};

/** The event at which each phase begins. */
const PHASES = {
  "its member is named": "member.times-changed",
  "it has joined": "server.thread-started",
  "the role is vacant": "server.handed-over",
  "it serves": "server.elected",
};

const CASES = Object.entries(PHASES).flatMap(([phase, event]) =>
  Object.entries(ENDS).map(([end, code]) => ({ phase, event, end, code })),
);

test.each(CASES)(
  "no write is lost if a thread's process ends by $end when $phase",
  { tags: "long" },
  async ({ event, end, code }) => {
    const { folder, host, run } = await hostAlone();
    await run(`hooks.set("${event}", () => { hooks.clear(); ${code} })`);
    const events: string[] = [];
    const db = await join(folder, events);
    let count = 0;

    while (host.child.exitCode === null && host.child.signalCode === null)
      count = await db.increment("count");

    expect(await host.exit()).toBe(end === "kill" ? "SIGKILL" : 0);
    expect([await db.get("first"), await db.increment("count")]).toEqual([1, count + 1]);
    await vi.waitFor(async () => expect(await processesOf(db)).toEqual(["guest serves"]), 60_000);
    const isInOrder = end === "close" || end === "idleness";
    expect(isInOrder && events.includes("member.evicted")).toBe(false);
    await db.close();
    expect((await checkVolume(`${folder}/volume.hf`)).findings).toEqual([]);
  },
);

test(
  "a process that was stopped with its thread is replaced, and goes on as an ordinary member",
  { tags: "long" },
  async () => {
    const { folder, host, run } = await hostAlone();
    const events: string[] = [];
    const db = await join(folder, events);
    await run(SERVES);

    host.child.kill("SIGSTOP");
    await db.put("first", 2);
    host.child.kill("SIGCONT");

    expect(await run(`await heard("server.thread-ended"); return await db.get("first")`)).toBe("2");
    expect(await processesOf(db)).toEqual(["guest serves", "host"]);
    // This host sees the end of a thread too, so no operator is needed.
    expect(events).not.toContain("quarantine.lasts");
  },
);

test.each([
  [
    "is forbidden",
    (): Worker => {
      throw new Error("no threads here");
    },
    false,
  ],
  ["lacks its program, as in a bundle", (): Worker => new Worker("/no/such/program.js"), true],
])("a thread that %s is logged, and is tried again while the member serves", async (_, start, dies) => {
  const events: unknown[] = [];
  const note = (facts: object): void => void events.push(Reflect.get(facts, "event"));
  const record = (call: string) => (): Promise<boolean> => Promise.resolve(events.push(call) > 0);
  let startsCount = 0;
  const thread = new ServerThread(
    new DeputyHost(() => {
      startsCount += 1;
      return start();
    }),
  );
  onTestFinished(() => thread.close(undefined));
  const { onStanding } = thread.prepare();
  const member = {
    appoint: record("appoint"),
    handOver: record("handOver"),
    ending: new AbortController().signal,
  };
  const settings = {
    url: "",
    identity: "",
    fsid: 1n,
    usesPageCache: true,
    fenceAgent: undefined,
    fenceScope: undefined,
    grower: undefined,
    member: {},
  };
  const log = { debug: note, info: note, warn: note, error: note };
  thread.attach({ member, settings, log, withRoom: (open) => open() }, undefined);

  onStanding?.("needed");

  await vi.waitFor(() => expect(startsCount).toBeGreaterThanOrEqual(3), 60_000);
  expect([...new Set(events)]).toEqual(["server.no-thread"]);
  // A refusal is logged once, and a death each time.
  expect(events.length > 1).toBe(dies);
});

test(
  "a deploy does not make requests wait for two elections: the heir starts its thread before the server leaves",
  { tags: "long" },
  async () => {
    const { folder, run } = await hostAlone();
    const other = await openHere(folder, { volume: { listen: false, timing: GUEST_TIMING } });
    expect(await run(SERVES)).toBe("serves");
    const heir = new Program(
      folder,
      `const note = ({ event }) => ["server.elected", "server.thread-started"].includes(event) && console.log(event);
    const log = { debug() {}, info: note, warn: note, error: note };
    await open(folder, { volume: { log, timing: ${JSON.stringify(GUEST_TIMING)} } });
    console.log("open");
    process.stdin.resume();`,
    );
    expect(await heir.line()).toBe("open");

    expect(await run(`await db.close(); return "closed"`)).toBe("closed");

    expect([await heir.line(), await heir.line()]).toEqual(["server.thread-started", "server.elected"]);
    expect(await other.increment("first")).toBe(2);
    await other.close();
  },
);
