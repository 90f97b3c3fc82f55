/* The application has taken all threads of Node.js's pool. Here they wait on a named pipe, which costs no processor time. */
import { newFolder, Program } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { openHere } from "./stage.ts";

const FILLING = {
  env: { UV_THREADPOOL_SIZE: "4" },
  before: `
    const fs = process.getBuiltinModule("node:fs");
    const pipe = folder + ".pipe";
    process.getBuiltinModule("node:child_process").execFileSync("mkfifo", [pipe]);
    const fill = () => Array.from({ length: 4 }, () => fs.open(pipe, "r", () => {}));`,
};

test("a full thread pool holds up no write, lock, job or growth", async () => {
  const folder = await newFolder();
  const text = `
    const db = await open(folder);
    const queue = await db.queue("mail");
    const sizeBytes = fs.statSync(folder + "/volume.hf").size;
    const written = db.put("first", 1);
    fill();
    await written;
    const lock = await db.lock("import");
    await queue.add("hello");
    const data = await new Promise((resolve) => queue.work((job) => resolve(job.data)));
    await db.put("long", "x".repeat(2_200_000));
    console.log(data, lock.isHeld, fs.statSync(folder + "/volume.hf").size > sizeBytes);
    fs.openSync(pipe, "r+");
    await db.close();`;

  const program = new Program(folder, text, FILLING);

  expect([await program.line(), await program.exit()]).toEqual(["hello true true", 0]);
  const db = await openHere(folder);
  expect([await db.get("first"), await db.get("long")]).toEqual([1, "x".repeat(2_200_000)]);
});

test("a process whose thread pool is full takes over from a killed server, and serves a newcomer", async () => {
  // The paths of its sockets are too long for the system.
  const folder = `${await newFolder()}-${"x".repeat(80)}`;
  const server = new Program(folder, `await open(folder); console.log("open"); process.stdin.resume();`);
  await server.line();
  const text = `
    const db = await open(folder);
    await db.put("before", 1);
    fill();
    console.log("full");
    await new Promise((resolve) => process.stdin.once("data", resolve));
    await db.put("after", 2);
    console.log("written");`;
  const member = new Program(folder, text, FILLING);
  await member.line();

  server.child.kill("SIGKILL");
  await server.exit();
  member.child.stdin?.write("go");

  expect(await member.line()).toBe("written");
  const db = await openHere(folder);
  await db.put("other", 3);
  expect([await db.get("before"), await db.get("after")]).toEqual([1, 2]);
});
