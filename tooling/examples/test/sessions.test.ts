import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeEach, expect, test, vi } from "vitest";
import { type Example, EXAMPLES, startExample } from "./example.ts";

const children: Example[] = [];
let folder = "";

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "holdfast-sessions-"));
  vi.stubEnv("SESSION_KEY", "any sixteen bytes or more");
});

afterAll(() => void vi.unstubAllEnvs());

afterEach(async () => {
  await Promise.all(children.splice(0).map((child) => child.stop("SIGKILL")));
  rmSync(folder, { recursive: true });
});

function start(program: string, ...rest: readonly string[]): Example {
  const child = startExample(program, [`unix:${folder}/socket`, ...rest]);
  children.push(child);
  return child;
}

test("two programs talk on while the server is killed and started again, and the client, too", async () => {
  const client = start("sessions-client.mjs");
  const first = start("sessions-server.mjs");
  client.process.stdin?.write("one\n");
  await client.output.until(/one\n/);

  first.signal("SIGKILL");
  await first.ended;
  client.process.stdin?.write("two\nthree\n");
  const second = start("sessions-server.mjs");
  await client.output.until(/three\n/);
  client.process.stdin?.end();
  const again = start("sessions-client.mjs");
  again.process.stdin?.end("four\n");

  expect(await client.ended).toBe(0);
  expect(await again.ended).toBe(0);
  expect(await again.output.whole).toBe(`process ${second.process.pid} heard four\n`);
  expect(await client.output.whole).toBe(
    [
      `process ${first.process.pid} heard one\n`,
      `process ${second.process.pid} heard two\n`,
      `process ${second.process.pid} heard three\n`,
    ].join(""),
  );
});

test("a program and its child talk on over standard streams while the child is killed and started again", async () => {
  const parent = startExample("sessions-parent.mjs", [EXAMPLES + "sessions-child.mjs"]);
  children.push(parent);
  parent.process.stdin?.write("one\n");
  const [, first = ""] = await parent.output.until(/process (\d+) heard one\n/);

  process.kill(Number(first), "SIGKILL");
  parent.process.stdin?.end("two\nthree\n");

  expect(await parent.ended).toBe(0);
  const [, second = ""] = await parent.output.until(/process (\d+) heard three\n$/);
  expect(second).not.toBe(first);
  expect(await parent.output.whole).toBe(
    [`${first} heard one`, `${second} heard two`, `${second} heard three`]
      .map((said) => `process ${said}\n`)
      .join(""),
  );
});

test("a program streams a file from another one, whichever of them is started first", async () => {
  const path = join(folder, "file");
  const text = `${"one line of many\n".repeat(100_000)}the last one\n`;
  writeFileSync(path, text);
  const client = start("streams-client.mjs", path);
  start("streams-server.mjs");

  await client.output.until(/the last one\n$/);
  expect(await client.ended).toBe(0);
  expect(await client.output.whole).toBe(text);
});

test("the README of net-reliable shows these programs as they are", () => {
  const readme = read("../../../packages/net-reliable/README.md");

  for (const program of [
    "sessions-server.mjs",
    "sessions-client.mjs",
    "sessions-parent.mjs",
    "sessions-child.mjs",
    "streams-server.mjs",
    "streams-client.mjs",
  ]) {
    expect(readme).toContain(`\`\`\`js\n// ${program}\n${read(`../${program}`)}\`\`\``);
  }
});

function read(path: string): string {
  return readFileSync(new URL(path, import.meta.url), "utf8");
}
