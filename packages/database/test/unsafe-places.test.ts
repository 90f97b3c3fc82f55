/* Places where a confirmed write could be lost. Programs imitate them, and Bun is the real one if it is on the PATH. */
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { pathToFileURL } from "node:url";
import { newFolder, Program, useWorkplace } from "@holdfast/workplace";
import { describe, expect, test, type TestContext } from "vitest";
import { openHere } from "./stage.ts";

const place = useWorkplace();

const put = (options: string = "{}"): string => `
  const written = open(folder, ${options}).then((db) => db.put("order", 2).finally(() => db.close()));
  console.log(await written.then(() => "confirmed", (error) => error.message));`;

describe.skipIf(process.platform !== "linux")("an NFS mount that can lose data", () => {
  const imitation = (folder: string): string => `
    const fs = process.getBuiltinModule("node:fs"), { readFileSync } = fs, { statfs } = fs.promises;
    // Under the permission model no spare thread starts, whose calls would miss this imitation.
    process.permission = { has: () => true };
    const point = fs.realpathSync(${JSON.stringify(dirname(folder))});
    fs.readFileSync = (path, ...rest) => path === "/proc/self/mountinfo"
      ? readFileSync(path, ...rest) + "9999 1 0:999 / " + point + " rw - nfs nas.example:/data rw,vers=4.1,soft\\n"
      : readFileSync(path, ...rest);
    fs.promises.statfs = async (path, ...rest) => Object.assign(await statfs(path, ...rest), String(path).startsWith(point) && { type: 0x6969 });
    process.getBuiltinModule("node:module").syncBuiltinESMExports();`;
  const lineOf = async (folder: string, text: string): Promise<unknown> =>
    await new Program(folder, text, { before: imitation(folder) }).line();

  async function filled(): Promise<string> {
    const folder = await newFolder();
    const db = await openHere(folder);
    await db.put("order", 1);
    await db.close();
    return folder;
  }

  test("a write is not confirmed there, and nothing is created, unless the program accepts the risk", async () => {
    const folder = await newFolder();

    expect(await lineOf(folder, put())).toMatch(/mounted with "soft".*mount with "hard".*unsafeMount/);
    expect(existsSync(folder)).toBe(false);
    expect(await lineOf(folder, put("{ volume: { unsafeMount: true } }"))).toBe("confirmed");
  });

  test("a program can read, and watch as a member", async () => {
    const read = `const db = await open(folder, { readOnly: true });
      await db.watch().ready;
      console.log(String(await db.get("order")));
      await db.close();`;

    expect(await lineOf(await filled(), read)).toBe("1");
  });

  test("commands read and back up, and write only if the environment accepts the risk", async () => {
    const folder = await filled();
    writeFileSync(`${folder}.mjs`, imitation(folder));
    const run = (words: string[], more: object = {}) =>
      place.run(words, {
        isNewProcess: true,
        env: { NODE_OPTIONS: `--import ${pathToFileURL(`${folder}.mjs`).href}`, ...more },
      });

    expect(await run(["put", folder, "order", "2"])).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("HOLDFAST_UNSAFE_MOUNT"),
    });
    expect(await run(["get", folder, "order"])).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/^1\n?$/),
    });
    expect(await run(["backup", folder, `${folder}.backup`])).toMatchObject({ code: 0 });
    expect(await run(["put", folder, "order", "2"], { HOLDFAST_UNSAFE_MOUNT: "1" })).toMatchObject({
      code: 0,
    });
  });
});

describe.skipIf(process.platform !== "linux")("Bun on macOS", () => {
  const AS_MAC = 'Object.defineProperty(process, "platform", { value: "darwin" });';
  const env = { DO_NOT_TRACK: "1" };

  /** Runs a put on the real Bun. A library in place of the system's notes each call, and returns `result`. */
  async function putOnBun(result: number, skip: TestContext["skip"]) {
    for (const tool of ["bun", "gcc"])
      skip(spawnSync(tool, ["--version"]).status !== 0, `${tool} is not on the PATH`);
    const folder = await newFolder();
    const source = `#include <stdio.h>
      int fcntl(int descriptor, int command) {
        FILE *calls = fopen("${folder}.calls", "a");
        fprintf(calls, "%d\\n", command);
        fclose(calls);
        return ${result};
      }`;
    execFileSync("gcc", ["-shared", "-fPIC", "-xc", "-o", `${folder}.so`, "-"], { input: source });
    const before = `${AS_MAC}
      const { getBuiltinModule } = process, { dlopen } = getBuiltinModule("bun:ffi");
      const standIn = { dlopen: (path, symbols) => dlopen(path === "/usr/lib/libSystem.B.dylib" ? "${folder}.so" : path, symbols) };
      process.getBuiltinModule = (name) => (name === "bun:ffi" ? standIn : getBuiltinModule(name));`;
    const text = `const calls = () => process.getBuiltinModule("node:fs").readFileSync(folder + ".calls", "utf8").length;
      try {
        const db = await open(folder);
        await db.put("first", 1);
        const before = calls();
        await db.put("second", 2);
        console.log(calls() > before ? "flushed" : "confirmed without a flush");
      } catch (error) {
        console.log(error.message + " " + error.cause?.message);
      }
      process.exit(0);`;
    const line = await new Program(folder, text, {
      before,
      command: ["bun", "--no-install", "-e"],
      env,
    }).line();
    return { line, commands: new Set(readFileSync(`${folder}.calls`, "utf8").trim().split("\n")) };
  }

  test("a write is confirmed only after F_FULLFSYNC", async ({ skip }) => {
    expect(await putOnBun(0, skip)).toEqual({ line: "flushed", commands: new Set(["51"]) });
  });

  test("a write is not confirmed if that call fails", async ({ skip }) => {
    expect((await putOnBun(-1, skip)).line).toContain("F_FULLFSYNC has failed");
  });

  test("open is refused if that call is out of reach", async () => {
    const before = `${AS_MAC} process.versions.bun = "1.3.11";`;

    expect(await new Program(await newFolder(), put(), { before }).line()).toMatch(/Bun.*F_FULLFSYNC/);
  });
});
