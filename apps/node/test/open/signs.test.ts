/* What killed processes leave in a folder, and how containers still reach those that live. */
import { spawnSync } from "node:child_process";
import { cpSync, readdirSync } from "node:fs";
import { currentHost } from "@holdfast/host";
import { expect, test } from "vitest";
import { newFolder, openHere, Program } from "./stage.ts";

const NODE = [process.execPath, "--input-type=module", "-e"];
const UNSHARE = ["unshare", "--map-root-user", "--kill-child"];
const HAS_SIGNS = currentHost().sockets.place() !== "folder";
const MAY_UNSHARE =
  spawnSync("unshare", ["--map-root-user", "--pid", "--net", "--fork", "--mount-proc", "true"]).status === 0;

const IDLE = `const db = await open(folder); (await db.queue("mail")).work(() => {}); db.on("lost", () => console.log("lost"));
  console.log(await db.increment("starts")); process.stdin.on("data", async () => console.log(await db.increment("starts")));`;

test.skipIf(!HAS_SIGNS).each(["SIGINT", "SIGKILL"] as const)(
  "fs.cp copies a folder whose processes have ended by %s",
  async (signal) => {
    const [folder, copy] = [await newFolder(), await newFolder()];
    const programs = [new Program(folder, IDLE), new Program(folder, IDLE)];
    for (const program of programs) await program.line();
    // Two members, their workers, and the thread of the server.
    await expect.poll(() => readdirSync(folder).filter((name) => name.endsWith(".sock")).length).toBe(5);

    for (const { child } of programs) child.kill(signal);
    for (const program of programs) await program.exit();
    cpSync(folder, copy, { recursive: true });

    expect(await (await openHere(copy)).get("starts")).toBe(2);
  },
);

test.skipIf(!HAS_SIGNS || !MAY_UNSHARE).each([
  ["a container", ["--pid", "--net", "--fork", "--mount-proc"]],
  ["a service with a network of its own", ["--net"]],
])(
  "%s without loopback joins a process of the host, which is not evicted",
  { tags: "long" },
  async (_name, flags) => {
    const folder = await newFolder();
    const first = new Program(folder, IDLE);
    await first.line();

    const second = new Program(folder, IDLE, { command: [...UNSHARE, ...flags, ...NODE] });
    const counts = [await second.line()];
    first.child.stdin?.write("\n");
    counts.push(await first.line());

    expect(counts).toEqual(["2", "3"]);
  },
);
