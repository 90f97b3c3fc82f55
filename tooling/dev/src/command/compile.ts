/*
 * `node compile.mjs CHUNKS TARGET` writes the bytecode of each chunk. V8 does not notice damaged bytecode, so the target appears whole and
 * durable, or not at all.
 */
import {
  chmodSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { setFlagsFromString } from "node:v8";
import { Script } from "node:vm";

const [chunks = "", target = ""] = process.argv.slice(2);
const draft = mkdtempSync(`${target}-`);
// Every user who can run the command reads these files.
process.umask(0o022);
try {
  for (const name of readdirSync(chunks))
    writeFileSync(join(draft, `${name}.bin`), compileWhole(name), { flush: true });
  chmodSync(draft, 0o755);
  renameSync(draft, target);
} finally {
  rmSync(draft, { recursive: true, force: true });
}

/** Bytecode of all functions of a chunk. By default V8 compiles a function when it is first called. */
function compileWhole(name: string): Buffer {
  setFlagsFromString("--no-lazy");
  // Stack traces show this name wherever the package is moved.
  const script = new Script(readFileSync(join(chunks, name), "utf8"), {
    filename: `holdfast/chunks/${name}`,
  });
  // The bytecode records the flags, and a process with other flags ignores it.
  setFlagsFromString("--lazy");
  return script.createCachedData();
}
