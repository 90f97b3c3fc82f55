// node worker-pool.mjs VOLUME FILE: two workers each add 1 to a number in a plain file. One is paused in the middle, and writes late.
import { fork } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { openVolume } from "holdfast";

const [url, path] = process.argv.slice(2);
await (process.send === undefined ? keepFile() : work());

async function work() {
  const volume = await openVolume(url, { listen: false, lockLeaseMs: 1000 });
  for (let isDone = false; !isDone;) {
    const lock = await volume.lock("counter");
    const token = String(lock.token);
    const { count } = await ask({ token });
    isDone = (await ask({ token, count: count + 1 })).isAccepted;
    await lock.release();
  }
  await volume.close();
  process.disconnect();
}

async function ask(request) {
  process.send(request);
  return (await once(process, "message"))[0];
}

// One process owns the file, so that comparing the token and writing are one step. A read raises the token too.
function access(request) {
  const stored = existsSync(path) ? JSON.parse(readFileSync(path, "utf8")) : { token: "0", count: 0 };
  const isAccepted = BigInt(request.token) >= BigInt(stored.token);
  if (isAccepted) {
    writeFileSync(`${path}.new`, JSON.stringify({ ...stored, ...request }), { flush: true });
    renameSync(`${path}.new`, path);
  }
  if ("count" in request)
    console.log(`${isAccepted ? "wrote" : "refused"} ${request.count} with token ${request.token}`);
  return { isAccepted, count: stored.count };
}

async function keepFile() {
  const volume = await openVolume(url);
  const workers = Array.from({ length: 2 }, () => fork(process.argv[1], [url, path]));
  let paused;
  for (const worker of workers) {
    worker.on("message", (request) => {
      // The first holder stands still until another worker has written.
      if (paused === undefined) worker.kill("SIGSTOP");
      paused ??= worker;
      worker.send(access(request));
      if ("count" in request) paused.kill("SIGCONT");
    });
  }
  await Promise.all(workers.map((worker) => once(worker, "exit")));
  await volume.close();
}
