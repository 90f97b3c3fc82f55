// The crowd of `limits.long.test.ts`: members and clients in a process of their own, so that only their server has the small heap.
import assert from "node:assert/strict";
import { fork } from "node:child_process";
import { once } from "node:events";
import { rm, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { CLIENT_LIMITS, CLIENT_TIMING } from "@holdfast/remote";
import { makeClientKey, makeVolume, openVolume } from "@holdfast/volume-node";
import { connect } from "../dist/index.js";

const MIB = 1024 * 1024;

/** A member that the server takes for silent would make room for another. A crowd stalls for longer than the usual patient times allow. */
const TIMES = {
  lockLeaseMs: 60_000,
  timing: {
    leaseMs: 30_000,
    ownLeaseMs: 30_000,
    memberTimeoutMs: 60_000,
    recoveryMs: 60_000,
    session: { heartbeatMs: 5000, peerTimeoutMs: 60_000, greetingTimeoutMs: 30_000, forgetMs: 120_000 },
    quorum: { electionTimeoutMs: 60_000, deviceStallMs: 60_000 },
  },
};

// The times of clients are no option, so both processes use the modules in place of the bundle. On a busy machine, thousands of
// heartbeats a second would end sessions as quickly as new ones begin, and the member would never be full.
Object.assign(CLIENT_TIMING, {
  heartbeatMs: 30_000,
  peerTimeoutMs: 120_000,
  greetingTimeoutMs: 60_000,
  forgetMs: 240_000,
});
Object.assign(CLIENT_LIMITS, { silenceMs: CLIENT_TIMING.peerTimeoutMs });

/** Members that join together share a commit. */
const AT_ONCE = 60;

const numbers = (count) => Array.from({ length: count }, (_, number) => number);

const serve = (volume, keys) =>
  volume.serveClients({ listen: "tls://127.0.0.1:0", clients: keys.map((key) => ({ key, write: ["*"] })) });

/** Serves a new volume in `folder`, and starts the crowd's process. */
export async function startCrowd(folder) {
  // The file is sparse, and has room for the journals of 1,024 members.
  const path = join(folder, "volume.hf");
  await writeFile(path, "");
  await truncate(path, 4096 * MIB);
  await makeVolume(path);
  const volume = await openVolume(path, TIMES);
  const keys = numbers(40).map((number) => makeClientKey(`key${number}`));
  const service = await serve(volume, keys);
  const child = fork(import.meta.filename, [path, service.address, ...keys], {
    execArgv: ["--max-old-space-size=2048", "--no-warnings"],
  });
  const ended = once(child, "exit");
  const clients = [];

  async function run(call) {
    child.send(String(call));
    const [answer] = await Promise.race([once(child, "message"), ended]);
    assert.ok(answer instanceof Object, "the crowd's process has ended");
    if (answer.error !== undefined) throw Object.assign(new Error(), answer.error);
    return answer.value;
  }

  return {
    volume,
    run,
    async clientOfOther() {
      clients.push(await connect(await run((stage) => stage.serve()), { key: keys[0] }));
      return clients.at(-1);
    },
    async hasAtMost({ members = Infinity, sessions = Infinity }) {
      assert.ok(service.clientsCount <= sessions, `${service.clientsCount} sessions`);
      const { length } = (await volume.status()).members;
      assert.ok(length <= members, `${length} members`);
    },
    /** Checks that the volume works while the crowd is still there. */
    async close() {
      const items = (await volume.dataset()).as();
      await items.put("after", 1);
      assert.equal(await items.get("after"), 1);
      for (const client of clients) await client.close();
      child.kill("SIGKILL");
      await ended;
      // Revoking the keys ends their sessions at once. `close` alone would give the dead clients time to leave.
      await service.setClients([]);
      await service.close();
      await volume.close();
      await rm(folder, { recursive: true });
    },
  };
}

if (import.meta.main) {
  const [path, address, ...keys] = process.argv.slice(2);
  const kept = [];
  const stage = {
    MIB,
    numbers,
    join: () => openVolume(path, { ...TIMES, listen: false, pollMaxUs: 0 }),
    connect: (number) => connect(address, { key: keys[number], connectTimeoutMs: 120_000 }),
    serve: async () => (await serve(await stage.join(), keys)).address,
    async tenfold(limit, call) {
      let refused;
      for (let from = 0; from < 10 * limit; from += AT_ONCE) {
        const outcomes = await Promise.allSettled(numbers(AT_ONCE).map((number) => call(from + number)));
        kept.push(...outcomes.filter(({ status }) => status === "fulfilled"));
        refused = outcomes.find(({ status }) => status === "rejected");
        // On a busy machine, a session that its client has given up keeps its place for some seconds.
        if (refused !== undefined && kept.length >= limit) throw refused.reason;
      }
      assert.fail(`${kept.length} calls were accepted, and the last refusal was ${refused?.reason}`);
    },
  };
  process.on("disconnect", () => process.exit());
  process.on("message", async (source) => {
    const { default: call } = await import(
      `data:text/javascript,export default ${encodeURIComponent(source)}`
    );
    await call(stage).then(
      (value) => process.send({ value }),
      ({ name, code, message }) => process.send({ error: { name, code, message } }),
    );
  });
}
