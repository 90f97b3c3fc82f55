import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { type Example, startExample } from "./example.ts";

const LEADING = /leading with token (\d+)/;

describe("programs that share a file", () => {
  const children: Example[] = [];
  let folder = "";
  let path = "";

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "holdfast-leader-"));
    path = join(folder, "election");
    writeFileSync(path, new Uint8Array(4 * 1024 * 1024));
  });

  afterEach(async () => {
    await Promise.all(children.splice(0).map((child) => child.stop("SIGKILL")));
    rmSync(folder, { recursive: true });
  });

  function startCandidate(...more: readonly string[]): Example {
    const child = startExample("leader.mjs", [path, ...more]);
    children.push(child);
    return child;
  }

  /** The first of all, which makes the election. */
  async function startFirst(): Promise<{ readonly child: Example; readonly token: bigint }> {
    const child = startCandidate("new");
    return { child, token: await tokenOf(child) };
  }

  async function tokenOf(child: Example): Promise<bigint> {
    const [, token = ""] = await child.output.until(LEADING);
    return BigInt(token);
  }

  test("have a leader, and when it is killed another one with a greater token", async () => {
    const first = await startFirst();
    const others = [startCandidate(), startCandidate()];

    first.child.signal("SIGKILL");
    const second = await Promise.race(others.map(tokenOf));

    expect(second).toBeGreaterThan(first.token);
  });

  test("have a new leader while the old one is stopped, and its check tells the old one when it goes on", async () => {
    const { child: old, token } = await startFirst();
    const next = startCandidate();

    old.signal("SIGSTOP");
    expect(await tokenOf(next)).toBeGreaterThan(token);
    old.process.stdin?.write("work\n");
    old.signal("SIGCONT");

    await old.output.until(/ERR_HOLDFAST_DEPOSED/);
    await old.ended;
    expect(await old.output.whole).not.toContain("done");
    next.process.stdin?.write("work\n");
    await next.output.until(/done under token \d+: work/);
  });

  test("follow a leader that resigns", async () => {
    const { child: old, token } = await startFirst();
    const next = startCandidate();

    old.signal("SIGTERM");

    await old.output.until(/resigned/);
    expect(await tokenOf(next)).toBeGreaterThan(token);
  });
});

test("the README of quorum shows the very program that runs here", () => {
  const program = read("../leader.mjs");

  expect(read("../../../packages/quorum/README.md")).toContain(`\`\`\`js\n// leader.mjs\n${program}\`\`\``);
});

function read(path: string): string {
  return readFileSync(new URL(path, import.meta.url), "utf8");
}
