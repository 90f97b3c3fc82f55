/* The command on the Windows build of Node.js, under Wine. `WINDOWS_NODE` is the path of its node.exe. */
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openPatiently } from "@holdfast/database/test/stage";
import { afterAll, beforeAll, describe, expect, inject, onTestFinished, test } from "vitest";

const { WINDOWS_NODE = "" } = process.env;
const HAS_WINE = WINDOWS_NODE !== "" && spawnSync("wineserver", ["--version"]).status === 0;

describe.skipIf(!HAS_WINE)("under Wine (needs wine, and WINDOWS_NODE)", () => {
  let prefix = "";
  let startsCount = 0;
  const env = (): NodeJS.ProcessEnv => ({ ...process.env, WINEPREFIX: prefix, WINEDEBUG: "-all" });
  const onDrive = (name: string): string => join(prefix, "drive_c", name);

  /** A pipe as the output would fail with EBADF. */
  function start(line: string): { readonly child: ChildProcess; readonly output: () => string } {
    const path = onDrive(`output-${(startsCount += 1)}`);
    const file = openSync(path, "w");
    const words = [WINDOWS_NODE, `Z:${inject("command")}`, ...line.split(" ")];
    const child = spawn("wine", words, { cwd: onDrive(""), env: env(), stdio: ["ignore", file, file] });
    closeSync(file);
    onTestFinished(() => void child.kill("SIGKILL"));
    return { child, output: () => readFileSync(path, "utf8") };
  }

  async function run(line: string, code = 0): Promise<string> {
    const { child, output } = start(line);
    expect((await once(child, "exit"))[0], `${line}: ${output()}`).toBe(code);
    return output();
  }

  beforeAll(async () => {
    prefix = mkdtempSync(join(tmpdir(), "holdfast-wine-"));
    await once(spawn("wine", ["winecfg", "-v", "win10"], { env: env(), stdio: "ignore" }), "exit");
    const db = await openPatiently(onDrive("data"));
    await db.put("ada", 1815);
    await db.close();
  });

  afterAll(() => {
    for (const option of ["--kill", "--wait"]) spawnSync("wineserver", [option], { env: env() });
    rmSync(prefix, { recursive: true });
  });

  test("commands take paths with drives and backslashes", async () => {
    writeFileSync(onDrive("note.txt"), "noted");

    await run(String.raw`object put C:\data notes first note.txt`);
    await run(String.raw`backup C:\data C:\data.backup`);
    await run("restore data.backup C:\\restored\\");
    await run(String.raw`replicate restored C:\copy --snapshot`);
    await run(String.raw`object get copy notes first C:\copy\note.txt`);

    expect(readFileSync(onDrive("copy/note.txt"), "utf8")).toBe("noted");
    expect(await run("get copy ada")).toContain("1815");
    expect(await run("check copy")).toContain("is sound");
  });

  test.each([
    ["lock data nightly -- cmd", "process group"],
    ["mount data notes place", "FUSE"],
    ["unit data", "systemd"],
    ["run data --fence reservations", "needs no fence"],
    ["replicate zfs:tank zfs:pool", "ssh://"],
    ["replicate data other --snapshot --before-snapshot sync", "/bin/sh"],
  ])("holdfast %s is refused with the reason", async (line, reason) => {
    expect(await run(line, 2)).toContain(reason);
  });

  test("a command reaches a running member through its named pipe, and does without it after a kill", async () => {
    const member = start("run data --json");
    await expect.poll(member.output).toContain('"socket":"local:holdfast-');

    const status = await run("status data --json");
    member.child.kill("SIGKILL");
    await once(member.child, "exit");

    expect(status).toContain('"via":"local member"');
    expect(await run("get data ada")).toContain("1815");
  });
});
