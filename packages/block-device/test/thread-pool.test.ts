/* Each test runs in a process of its own, whose pool has one thread. That thread waits on a named pipe, or hashes a password. */
import { execFile } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { createVolumeFile } from "../src/index.ts";

const MODULE = new URL("../dist/internal.js", import.meta.url).href;

const TOOLS = `
  const fs = process.getBuiltinModule("node:fs");
  const { Worker } = process.getBuiltinModule("node:worker_threads");
  const { setTimeout: sleep } = process.getBuiltinModule("node:timers/promises");
  const { openBlockDevice, openDescriptor, statPath, syncDescriptor, syncInPool, syncNow } = await import(${JSON.stringify(MODULE)});
  const fill = () => fs.open("pool", "r", () => {});
  const free = () => fs.openSync("pool", "r+");
  const block = (byte, length = 4096) => new Uint8Array(length).fill(byte);
  let threadCount = 0;
  // On a busy machine, the watchdog of hanging requests may start too.
  process.on("worker", ({ threadName }) => (threadCount += threadName === "holdfast files" ? 1 : 0));`;

/** What a program prints, in a folder with the file "volume" and the named pipes "pool" and "disk". */
async function printed(text: string, flags: readonly string[] = []): Promise<string> {
  const cwd = await mkdtemp(join(tmpdir(), "holdfast-"));
  const ended = new AbortController();
  onTestFinished(() => (ended.abort(), rm(cwd, { recursive: true })));
  await createVolumeFile(join(cwd, "volume"), 1_048_576n);
  await promisify(execFile)("mkfifo", ["pool", "disk"], { cwd });
  const { stdout } = await promisify(execFile)(
    process.execPath,
    [...flags, "--input-type=module", "-e", TOOLS + text],
    {
      cwd,
      env: { ...process.env, UV_THREADPOOL_SIZE: "1" },
      signal: ended.signal,
      killSignal: "SIGKILL",
    },
  );
  return stdout.trim();
}

test("a device opens, writes, reads and closes while the pool is full, and no late copy of a write follows", async () => {
  const text = `
    const device = await openBlockDevice("volume");
    const first = device.write(0n, block(1, 131072), { isDurable: true });
    fill();
    await first;
    const second = await openBlockDevice("volume");
    await second.write(0n, block(2, 131072), { isDurable: false });
    await second.flush();
    const into = block(0, 131072);
    await device.read(0n, into);
    await Promise.all([second.close(), device.close()]);
    const { code } = await statPath("absent").catch((error) => error);
    free();
    await fs.promises.stat(".");
    console.log(into.at(-1), fs.readFileSync("volume")[0], code, threadCount);`;

  expect(await printed(text)).toBe("2 2 ENOENT 1");
});

test("reads that are stuck in the pool are made again, leave slots for writes, and touch no buffer later", async () => {
  const text = `
    const device = await openBlockDevice("volume");
    await device.write(0n, block(1, 131072), { isDurable: false });
    fill();
    const buffers = Array.from({ length: 10 }, () => block(0, 131072));
    await Promise.all(buffers.map((into) => device.read(0n, into)));
    await device.write(0n, block(2, 131072), { isDurable: false });
    free();
    await device.close();
    console.log(buffers.map((into) => into[0]).join(""));`;

  expect(await printed(text)).toBe("1111111111");
});

test.for([
  ["the calling thread", "", "syncNow"],
  ["the pool", "", "syncInPool"],
  ["the spare thread", "fill();", "syncDescriptor"],
])("a sync on %s is reported once, and reaches the kernel", async ([, setUp, sync]) => {
  const text = `
    const reported = [];
    process.getBuiltinModule("node:diagnostics_channel").subscribe("holdfast:device:sync", ({ descriptor }) => reported.push(descriptor));
    const [file, sync] = [fs.openSync("volume", "r+"), async (descriptor) => ${sync}(descriptor)];
    ${setUp}
    await sync(file);
    console.log(reported.join() === String(file), await sync(2 ** 30).catch(({ syscall, code }) => syscall + " " + code));
    free();`;

  expect(await printed(text)).toBe("true fdatasync EBADF");
});

test("a write does not wait for a password hash", async () => {
  const text = `
    const device = await openBlockDevice("volume");
    process.getBuiltinModule("node:crypto").pbkdf2("word", "salt", 2 ** 31 - 1, 64, "sha512", () => {});
    await device.write(0n, block(7, 131072), { isDurable: false });
    fs.writeSync(1, String(fs.readFileSync("volume")[0]));
    process.kill(process.pid, "SIGKILL");`;

  await expect(printed(text)).rejects.toMatchObject({ stdout: "7", signal: "SIGKILL" });
});

test("a terminated thread is not gone while its spare thread is in a system call", async () => {
  const program = `${TOOLS}
    fill();
    await statPath("volume");
    const opened = openDescriptor("disk", "r");
    const waits = () => fs.readdirSync("/proc/self/task").filter((task) => fs.readFileSync("/proc/self/task/" + task + "/wchan", "utf8") === "wait_for_partner");
    // A kernel that names the wait of the pool will name that of the spare thread. The count only serves other kernels.
    for (let look = 0; waits().length === 1 || (look < 100 && waits().length === 0); look += 1) await sleep(20);
    process.getBuiltinModule("node:worker_threads").parentPort.postMessage("waiting");
    await opened;`;
  const text = `
    const worker = new Worker(new URL("data:text/javascript," + ${JSON.stringify(encodeURIComponent(program))}), { execArgv: [] });
    await new Promise((resolve) => worker.once("message", resolve));
    free();
    const gone = worker.terminate().then(() => "gone");
    const early = await Promise.race([gone, sleep(300, "there")]);
    fs.openSync("disk", "r+");
    console.log(early, await gone);`;

  expect(await printed(text)).toBe("there gone");
});

test("without the permission for threads, a write waits for the pool", async () => {
  const text = `
    const device = await openBlockDevice("volume");
    fill();
    const written = device.write(0n, block(3, 131072), { isDurable: false }).then(() => "written");
    const early = await Promise.race([written, sleep(300, "waiting")]);
    free();
    console.log(early, await written, threadCount);`;

  expect(await printed(text, ["--permission", "--allow-fs-read=*", "--allow-fs-write=*"])).toBe(
    "waiting written 0",
  );
});
