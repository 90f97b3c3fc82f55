/* Bun and Deno, if they are on the PATH. */
import { spawnSync } from "node:child_process";
import { newFolder, Program } from "@holdfast/workplace";
import { expect, test, type TestContext } from "vitest";
import { failOver } from "./fail-over.ts";

/** Neither reports to its makers, nor looks for a newer version. */
const env = { DO_NOT_TRACK: "1", DENO_NO_UPDATE_CHECK: "1" };

const BUN = ["bun", "--no-install", "-e"];

function skipWithout(runtime: string, skip: TestContext["skip"]): void {
  const isMissing = spawnSync(runtime, ["--version"], { env: { ...process.env, ...env } }).status !== 0;
  skip(isMissing, `${runtime} is not on the PATH`);
}

test.for([BUN, ["deno", "eval", "--no-lock"]])(
  "under %s a process goes on when the server is killed, and exits by itself",
  async (command, { skip }) => {
    skipWithout(command[0] ?? "", skip);

    const survivor = await failOver(await newFolder(), { command, env });

    expect(await survivor.exit()).toBe(0);
  },
);

test.for([BUN, ["deno", "eval", "--no-lock"]])(
  "under %s a write beside the transaction is refused after an await, and a concurrent request is not",
  async (command, { skip }) => {
    skipWithout(command[0] ?? "", skip);
    const text = `const db = await open(":memory:"), pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
      const request = pause(5).then(() => db.put("request", 1));
      const code = await db.transaction(async (tx) => {
        await tx.get("alan");
        await request;
        await db.increment("ada", -30);
      }).catch((error) => error.code);
      await db.put("later", 1);
      console.log(JSON.stringify([code, ...(await db.page({ limit: 9 })).map(({ key }) => key)]));
      await db.close();`;

    const program = new Program(await newFolder(), text, { command, env });

    expect([await program.line(), await program.exit()]).toEqual([
      '["mistake.transaction","later","request"]',
      0,
    ]);
  },
);

test.for([["node", "--input-type=module", "-e"], BUN, ["deno", "eval", "--no-lock"]])(
  "under %s a timer belongs to a transaction only while its function runs, and a stream that was read is refused",
  async (command, { skip }) => {
    skipWithout(command[0] ?? "", skip);
    const text = `const db = await open(":memory:"), files = await db.objects("files"), codes = [];
      const note = async (call) => void codes.push(await call.then(() => "ok", (error) => error.code ?? error.message));
      const inTimer = (work) => new Promise((resolve) => setTimeout(() => resolve(work()), 1));
      await note(db.transaction(() => inTimer(() => db.put("within", 1))));
      const ended = Promise.withResolvers();
      const { later } = await db.transaction(() => ({ later: inTimer(() => ended.promise.then(() => db.put("later", 1))) }));
      ended.resolve();
      await note(later);
      await note(db.transaction(async (tx) => { tx.increment("a"); throw new Error("own"); }));
      const request = new Request("http://localhost/", { method: "PUT", body: "{}" });
      await request.json();
      const stream = (await import("node:stream")).Readable.from(["a", "b"]);
      await stream.toArray();
      const web = new Blob(["a"]).stream(), reader = web.getReader();
      await reader.read();
      reader.releaseLock();
      for (const source of [request, stream, web]) await note(files.put("a", source));
      console.log(JSON.stringify(codes));
      await db.close();`;

    const program = new Program(await newFolder(), text, { command, env });

    expect([JSON.parse(String(await program.line())), await program.exit()]).toEqual([
      ["mistake.transaction", "ok", "own", "mistake.stream", "mistake.stream", "mistake.stream"],
      0,
    ]);
  },
);

test("writing on Bun does not stall the program each second by a walk of its heap", async ({ skip }) => {
  skipWithout("bun", skip);
  const before = `const v8 = process.getBuiltinModule("node:v8"), { getHeapStatistics } = v8;
    let walkCount = 0;
    v8.getHeapStatistics = () => ((walkCount += 1), getHeapStatistics());`;
  const text = `const db = await open(folder);
    // This call shows that walks are counted.
    (await import("node:v8")).getHeapStatistics();
    const atOpen = walkCount;
    for (let count = 0; count < 15; count += 1) await Promise.all([db.put("k" + count, "x".repeat(1e6)), Bun.sleep(100)]);
    console.log(JSON.stringify([atOpen, walkCount]));`;

  const program = new Program(await newFolder(), text, { before, command: BUN, env });

  expect([await program.line(), await program.exit()]).toEqual(["[1,1]", 0]);
});

test("on Bun, whose heap has no limit, calls at once are refused before they fill the memory", async ({
  skip,
}) => {
  skipWithout("bun", skip);
  const before = "process.constrainedMemory = () => 128 * 2 ** 20;";
  const text = `const db = await open(":memory:");
    const outcomes = await Promise.allSettled(Array.from({ length: 30_000 }, (_, index) => db.put("k" + index, 1)));
    const refusedCount = outcomes.filter(({ reason }) => reason?.code === "ERR_HOLDFAST_COMMIT_QUEUE_FULL").length;
    console.log(JSON.stringify([refusedCount > 0, refusedCount + (await db.count())]));
    await db.close();`;

  const program = new Program(await newFolder(), text, { before, command: BUN, env });

  expect([await program.line(), await program.exit()]).toEqual(["[true,30000]", 0]);
});

test.for(["read write net env sys", "read env sys=osUptime,hostname,cpus,uid"])(
  "a database in memory opens on Deno with the single permissions %s",
  async (names, { skip }) => {
    skipWithout("deno", skip);
    const flags = names.split(" ").map((name) => `--allow-${name}`);
    // `deno eval` has all permissions, so the text comes through a pipe.
    const command = ["sh", "-c", `printf %s "$0" | deno run --no-lock --no-prompt ${flags.join(" ")} -`];
    const text = `const db = await open(":memory:");
      await db.put("long", "x".repeat(5e6));
      console.log(String((await db.get("long")).length));
      await db.close();`;

    const program = new Program(await newFolder(), text, { command, env });

    expect([await program.line(), await program.exit()]).toEqual(["5000000", 0]);
  },
);
