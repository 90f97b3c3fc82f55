// node cached.mjs FOLDER INPUT COMMAND…: prints what COMMAND makes of the file INPUT. The command runs once in the cluster for each input.
//
//   node cached.mjs ./cache app.js gzip -9 > app.js.gz
import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { createReadStream } from "node:fs";
import { open as openFile } from "node:fs/promises";
import { pipeline } from "node:stream/promises";
import { open } from "holdfast";

const [folder, input, ...command] = process.argv.slice(2);
const hash = createHash("sha256").update(JSON.stringify(command));
for await (const bytes of createReadStream(input)) hash.update(bytes);
const name = hash.digest("hex");

const db = await open(folder);
try {
  const builds = await db.objects("builds");
  // Others that need the same build wait here, and then find it.
  const lock = await db.lock(`build/${name}`);
  if ((await builds.stat(name)) === undefined) await builds.put(name, build(lock.signal));
  await lock.release();
  await pipeline(builds.stream(name), process.stdout);
} finally {
  await db.close();
}

// An object appears only if its source ends without an error, so a failed build is never cached.
async function* build(signal) {
  const file = await openFile(input);
  try {
    const child = spawn(command[0], command.slice(1), { stdio: [file.fd, "pipe", "inherit"], signal });
    const outcome = once(child, "close").then(
      ([code, killer]) => (code === 0 ? undefined : new Error(`${command[0]} ended with ${code ?? killer}`)),
      (error) => error,
    );
    yield* child.stdout;
    const failure = await outcome;
    if (failure !== undefined) throw failure;
  } finally {
    await file.close();
  }
}
