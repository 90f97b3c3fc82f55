/*
 * Loaded by `--require`, makes Node.js on Linux refuse what macOS lacks. `SYSTEM_NAME` is the platform that it then claims to be; with
 * `BOOT_ID`, sysctl answers as on a Mac. The test hides /proc, /sys and all programs.
 */
const childProcess = require("node:child_process");
const fs = require("node:fs");
const { syncBuiltinESMExports } = require("node:module");
const net = require("node:net");

const { SYSTEM_NAME, BOOT_ID } = process.env;
const { O_DIRECT } = fs.constants;

if (SYSTEM_NAME !== "linux") {
  Object.defineProperty(process, "platform", { value: SYSTEM_NAME });
  const checkFlags = (_, flags) => refuse(typeof flags === "number" && (flags & O_DIRECT) !== 0, "O_DIRECT");
  before(fs, "open", checkFlags);
  before(fs.promises, "open", checkFlags);
  const checkPath = (place) => refuse(Buffer.byteLength([place].flat()[0]?.path ?? "") > 103, "long paths");
  before(net.Server.prototype, "listen", checkPath);
  before(net.Socket.prototype, "connect", checkPath);
}

if (BOOT_ID !== undefined) {
  const { execFileSync } = childProcess;
  childProcess.execFileSync = (program, ...rest) =>
    program === "/usr/sbin/sysctl" ? `${BOOT_ID}\n` : execFileSync(program, ...rest);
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
