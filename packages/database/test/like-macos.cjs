/*
 * Loaded by `--require`, makes Node.js on Linux refuse what macOS lacks. `SYSTEM_NAME` is the platform that it then claims to be; with
 * `BOOT_ID`, sysctl answers as on a Mac, and O_EXLOCK locks. The test hides /proc, /sys and all programs. Each start of `/sbin/mount` is a line
 * in the file `TRACE`, with the number of its thread.
 */
const childProcess = require("node:child_process");
const fs = require("node:fs");
const { syncBuiltinESMExports } = require("node:module");
const net = require("node:net");
const { promisify } = require("node:util");
const threads = require("node:worker_threads");

const { SYSTEM_NAME, BOOT_ID, TRACE } = process.env;
const O_EXLOCK = 0x20;
const { O_DIRECT } = fs.constants;

if (SYSTEM_NAME !== "linux") {
  Object.defineProperty(process, "platform", { value: SYSTEM_NAME });
  const checkFlags = (_, flags) => refuse(typeof flags === "number" && (flags & O_DIRECT) !== 0, "O_DIRECT");
  before(fs, "open", checkFlags);
  before(fs.promises, "open", checkFlags);
  const checkPath = (place) => refuse(Buffer.byteLength([place].flat()[0]?.path ?? "") > 103, "long paths");
  before(net.Server.prototype, "listen", checkPath);
  before(net.Socket.prototype, "connect", checkPath);
  // The number of APFS, which is not that of any file system of Linux.
  const asApfs = (facts) => Object.assign(facts, { type: typeof facts.type === "bigint" ? 26n : 26 });
  const [{ statfs }, { statfsSync }] = [fs.promises, fs];
  fs.promises.statfs = async (...given) => asApfs(await statfs(...given));
  // The spare thread for file calls uses this one.
  fs.statfsSync = (...given) => asApfs(statfsSync(...given));
  const { execFile } = childProcess;
  childProcess.execFile = Object.assign((...given) => execFile(...given), {
    async [promisify.custom](program, ...rest) {
      if (program !== "/sbin/mount") return await promisify(execFile)(program, ...rest);
      if (TRACE !== undefined) fs.appendFileSync(TRACE, `${threads.threadId}\n`);
      return { stdout: "/dev/disk3s5 on / (apfs, local, journaled)\n" };
    },
  });
  threads.Worker = class extends threads.Worker {
    constructor(program, options) {
      super(program, { ...options, execArgv: ["--require", __filename] });
    }
  };
}

if (BOOT_ID !== undefined) {
  const { execFileSync } = childProcess;
  childProcess.execFileSync = (program, ...rest) =>
    program === "/usr/sbin/sysctl" ? `${BOOT_ID}\n` : execFileSync(program, ...rest);
  const { openSync } = fs;
  fs.openSync = (path, flags, mode) => {
    const descriptor = openSync(path, flags, mode);
    if (typeof flags !== "number" || (flags & O_EXLOCK) === 0) return descriptor;
    if (
      childProcess.spawnSync("/usr/bin/flock", ["-n", "3"], {
        stdio: ["ignore", "ignore", "ignore", descriptor],
      }).status === 0
    )
      return descriptor;
    fs.closeSync(descriptor);
    throw Object.assign(new Error(`EAGAIN: resource temporarily unavailable, open '${String(path)}'`), {
      code: "EAGAIN",
      syscall: "open",
    });
  };
}

syncBuiltinESMExports();

function before(owner, name, check) {
  const original = owner[name];
  owner[name] = function (...given) {
    check(...given);
    return original.apply(this, given);
  };
}

/** It ends the process, because a caller might fall back and hide the mistake. */
function refuse(isUsed, what) {
  if (!isUsed) return;
  console.error(`macOS has no ${what}`);
  process.exit(70);
}
