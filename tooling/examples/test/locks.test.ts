import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "@holdfast/processes";
import { makeVolume } from "holdfast";
import { afterAll, describe, expect, test, vi } from "vitest";
import { type Example, EXAMPLES, startExample } from "./example.ts";
import { makeProject } from "./project.ts";

const folder = makeProject("worker-pool.mjs");
const children: Example[] = [];

afterAll(async () => {
  await Promise.all(children.map((child) => child.stop("SIGKILL")));
  rmSync(folder, { recursive: true });
  vi.unstubAllEnvs();
});

function start(example: string, ...args: readonly string[]): Example {
  const child = startExample(example, args);
  children.push(child);
  return child;
}

async function volume(name: string): Promise<string> {
  await makeVolume(join(folder, name), { sizeBytes: 16n << 20n });
  return join(folder, name);
}

describe.concurrent("programs with named locks", () => {
  test("the late write of a paused worker is refused by its token, and no update is lost", async () => {
    const pool = start(join(folder, "worker-pool.mjs"), await volume("pool.hf"), join(folder, "count.json"));

    await pool.output.until(/wrote 2/);

    expect(await pool.ended).toBe(0);
    expect((await pool.output.whole).match(/^\w+ \d/gm)).toEqual(["wrote 1", "refused 1", "wrote 2"]);
  });

  test("a client and a server speak TLS, and need no volume", async () => {
    vi.stubEnv("SESSION_KEY", "a secret of at least sixteen bytes");
    const address = `tls://127.0.0.1:${await freePort()}`;
    start("locks-server.mjs", address);
    const client = start("locks-client.mjs", address);

    await client.output.until(/printing with token \d{25}\n/);

    expect(await client.ended).toBe(0);
  });
});

test.each(["client", "server"])("the README of lock-%s shows the program that runs here", (side) => {
  const program = readFileSync(join(EXAMPLES, `locks-${side}.mjs`), "utf8");

  expect(readFileSync(join(EXAMPLES, `../../packages/lock-${side}/README.md`), "utf8")).toContain(program);
});
