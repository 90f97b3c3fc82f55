/*
 * Logs that nobody reads, and output that nobody takes.
 */
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { closeSync, constants, openSync, readFileSync, readSync, writeSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { useWorkplace } from "@holdfast/workplace";
import { afterEach, describe, expect, test, vi } from "vitest";
import { LogOutput } from "../../../src/cli/output/log-output.ts";

const isLinux = process.platform === "linux";
const place = useWorkplace();

describe.skipIf(!isLinux)("a pipe whose reader has stopped", () => {
  const open: number[] = [];
  let pipesCount = 0;
  afterEach(() => {
    for (const descriptor of open.splice(0)) closeSync(descriptor);
  });

  /** A named pipe, with one end to write that blocks, and one to read that does not. */
  function makePipe(): { readonly writing: number; readonly reading: number } {
    pipesCount += 1;
    const path = place.path(`pipe-${pipesCount}`);
    execFileSync("mkfifo", [path]);
    const reading = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
    const writing = openSync(path, constants.O_WRONLY);
    open.push(reading, writing);
    return { writing, reading };
  }

  function readAll(reading: number): string {
    const bytes = Buffer.alloc(1 << 20);
    let text = "";
    for (;;) {
      try {
        const count = readSync(reading, bytes);
        if (count === 0) return text;
        text += bytes.toString("utf8", 0, count);
      } catch {
        return text;
      }
    }
  }

  test("keeps nobody waiting; what did not fit into memory is counted, and that is told where it is missing", async () => {
    const { writing, reading } = makePipe();
    const output: LogOutput = new LogOutput(writing, (count) => output.write(`${count} are missing\n`));
    const linesCount = 3000;

    for (let line = 0; line < linesCount; line += 1) output.write(`${line}`.padEnd(999, ".") + "\n");
    let text = "";
    await vi.waitFor(() => {
      text += readAll(reading);
      expect(text).toContain("missing");
    });
    output.write("later\n");

    const lines = (text + readAll(reading)).trim().split("\n");
    const kept = lines.slice(0, -2).map((line) => Number.parseInt(line, 10));
    expect(kept).toEqual(kept.map((_, index) => index));
    expect(kept.length).toBeGreaterThan(1000);
    expect(lines.slice(-2)).toEqual([`${linesCount - kept.length} are missing`, "later"]);
  });

  test("stays as it is for other programs that write to it", () => {
    const { writing, reading } = makePipe();
    const flags = (): string => readFileSync(`/proc/self/fdinfo/${writing}`, "utf8").split("\n")[1] ?? "";
    const before = flags();

    new LogOutput(writing).write("a line\n");

    expect(flags()).toBe(before);
    expect(readAll(reading)).toBe("a line\n");
  });

  test("does not stop a member, nor its end: it stood still when it wrote its next line", async () => {
    const url = await place.volume("unread.hf");
    const { writing, reading } = makePipe();
    const child = place.spawn(["run", url, "--log-level", "debug"], { stderr: writing });
    if (child.stdout === null) throw new Error("the member has no output");
    await once(child.stdout, "data");
    readAll(reading);
    fill(writing);

    await place.succeed(["put", url, "k", "1"]);
    const status = JSON.parse(await place.succeed(["status", url, "--json"]));
    child.kill("SIGTERM");
    await once(child, "exit");

    expect(status).toMatchObject({ via: "local member" });
    expect(child.exitCode).toBe(0);
  });

  test("does not keep a command that was told to end", async () => {
    const url = await place.volume("unread-data.hf");
    const lines = Array.from({ length: 5000 }, (_, id) => JSON.stringify({ id, text: "x".repeat(200) }));
    await place.succeed(["import", url, "-", "--key", "id", "--quiet"], { input: lines.join("\n") });
    const child = place.spawn(["scan", url]);
    if (child.stdout === null) throw new Error("the command has no output");
    await once(child.stdout, "readable");
    // It has written as much as its reader takes.
    await sleep(1000);

    child.kill("SIGTERM");
    const [code] = await once(child, "exit");

    expect(code).toBe(143);
  });

  /** Fills a pipe through an end of its own that does not block. */
  function fill(writing: number): void {
    const filling = openSync(`/proc/self/fd/${writing}`, constants.O_WRONLY | constants.O_NONBLOCK);
    try {
      for (;;) writeSync(filling, Buffer.alloc(4096, "."));
    } catch {
      closeSync(filling);
    }
  }
});
