import { once } from "node:events";
import { createInterface } from "node:readline";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { MemberProcess, useWorkplace } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { redrawn } from "../../../src/cli/output/screen.ts";
import { runHere } from "../../run-here.ts";

const workplace = useWorkplace();

test("run --http answers probes while it waits for a server, and status --watch outlasts its member", async () => {
  const url = await workplace.volume("watched.hf");
  const member = new MemberProcess(
    workplace.spawn(["run", url, "--no-vote", "--json", "--http", "127.0.0.1:0"]),
  );
  const http: string = JSON.parse(await member.logged("http.listening")).url;
  const probes = (): Promise<number[]> =>
    Promise.all(
      ["healthz", "readyz"].map(async (path) => (await fetch(http + path, { method: "HEAD" })).status),
    );
  expect(await probes()).toEqual([200, 503]);

  const server = await workplace.member(url, ["--name", "red\u001B[31m"]);
  const printed = String(Reflect.get(await member.started, "http"));
  expect(printed.replace(http, "")).toMatch(/^[\da-f]{32}\/$/);
  const hasName = async (base: string): Promise<boolean> =>
    (await (await fetch(`${base}status.json`)).text()).includes('"red\\u001b');
  await expect.poll(() => hasName(printed)).toBe(true);
  expect(await hasName(http)).toBe(false);
  expect(await probes()).toEqual([200, 200]);

  const watch = workplace.spawn(["status", url, "--watch"]);
  const lines: string[] = [];
  if (watch.stdout !== null) createInterface({ input: watch.stdout }).on("line", (line) => lines.push(line));
  const shown = (pattern: RegExp): Promise<void> => expect.poll(() => lines.join("\n")).toMatch(pattern);
  await shown(/^red\\u\{1b\}\[31m +server +connected +0 +0/m);
  expect(await member.end("SIGTERM")).toMatchObject({ code: 0 });
  await server.end("SIGTERM");
  await shown(/no answer.*no process has the volume open/s);
  watch.kill("SIGINT");
  expect(await once(watch, "exit")).toEqual([130, null]);
  expect(lines.join("")).not.toContain("\u001B");
});

test("status --watch opens with the lines on health, with and without a server, and does not count itself", async () => {
  const url = await workplace.volume("health.hf");
  const volume = await openPatientVolume(url);
  const watch = workplace.spawn(["status", url, "--watch"]);
  let text = "";
  watch.stdout?.on("data", (bytes: Buffer) => (text += bytes.toString()));
  const shown = (processes: string, next: string): Promise<void> => {
    const lines = [
      "health.hf",
      "health +healthy",
      "size .+ used of .+",
      `processes ${processes}`,
      "backup +none recorded",
      "errors .+ recently(\n  .+)*",
      "",
      next,
    ];
    return expect.poll(() => text).toMatch(new RegExp(lines.join("\n")));
  };

  await shown("1", "volume ").finally(() => volume.close());

  await shown("none", "no process has the volume open");
  watch.kill("SIGINT");
  expect(await once(watch, "exit")).toEqual([130, null]);
});

test("status --watch --json does not keep a volume open that its program has closed, and ends with its reader", async () => {
  const url = await workplace.volume("program.hf");
  const volume = await openPatientVolume(url, { name: "program" });
  const watch = workplace.spawn(["status", url, "--watch", "--json"]);
  const frames: object[] = [];
  if (watch.stdout !== null)
    createInterface({ input: watch.stdout }).on("line", (line) => frames.push(JSON.parse(line)));
  const shown = (frame: object): Promise<void> => expect.poll(() => frames.at(-1)).toMatchObject(frame);

  await shown({ state: "served", server: { name: "program" } }).finally(() => volume.close());

  await shown({ state: "at rest" });
  watch.stdout?.destroy();
  expect(await once(watch, "exit")).toEqual([0, null]);
});

test.each([
  [["status", "a.hf", "--every", "0"], "--every must be a number from 1 to 60"],
  [["status", "a.hf", "--watch", "--space"], "--space"],
  [["run", "a.hf", "--allow-host", "own.test"], "--allow-host needs --http"],
])("%j is refused", async (args, message) => {
  expect(await runHere(args)).toMatchObject({ code: 2, stderr: expect.stringContaining(message) });
});

test("a screen that is too low does not scroll, and says what is missing", () => {
  const rows = redrawn(["a", "b", "c", "d", "e"], 4).split("\n");

  expect(rows).toHaveLength(4);
  expect(rows[2]).toContain("and 3 more lines");
});
