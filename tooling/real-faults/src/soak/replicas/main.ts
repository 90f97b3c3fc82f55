/*
 * `npm run soak -- replicas`: a volume is replicated over TLS while it changes, and the sender, the receiver and a voter of each volume are killed at
 * random, during the first transfer too. It exits with 0 if each snapshot at the target equals the model. A run that fails keeps its files.
 */
import { randomBytes, randomInt } from "node:crypto";
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import { parseArgs } from "node:util";
import { MIB } from "@holdfast/environment/internal";
import { SeededRandom } from "@holdfast/memory-ports";
import { makeVolume } from "holdfast";
import { VALUE_BYTES } from "./item-model.ts";
import { ReplicaRounds } from "./rounds.ts";
import { Side } from "./side.ts";
import { Victim } from "./victim.ts";

/** A kill is drawn this often. */
const KILL_TICK_MS = 100;

const { values } = parseArgs({
  options: {
    mib: { type: "string", default: "10240" },
    minutes: { type: "string", default: "10" },
    "every-seconds": { type: "string", default: "3" },
    "kill-seconds": { type: "string", default: "8" },
    spread: { type: "string", default: "100" },
    seed: { type: "string", default: String(randomInt(1, 1 << 30)) },
    full: { type: "boolean", default: false },
    directory: { type: "string", default: tmpdir() },
  },
});
const [mib, seed, durationMs, killMs] = [
  numberOf("mib"),
  numberOf("seed"),
  numberOf("minutes") * 60_000,
  numberOf("kill-seconds") * 1000,
];
const ending = new AbortController();
const { signal } = ending;
const options = {
  itemCount: Math.ceil((mib * MIB) / VALUE_BYTES),
  seed,
  spreadPercent: numberOf("spread"),
  everyMs: numberOf("every-seconds") * 1000,
  isFull: values.full,
  signal,
};
if (options.spreadPercent < 2 || options.spreadPercent > 100)
  throw new RangeError("--spread must be 2 to 100");
const directory = await mkdtemp(join(values.directory, "holdfast-replicas-"));
const place = { directory, fail: (error: Error): void => ending.abort(error) };
const victims: Victim[] = [];
const sides: Side[] = [];
for (const name of ["SIGINT", "SIGTERM"]) process.once(name, () => place.fail(new Error(`ended by ${name}`)));

// A restart costs the first transfer seconds, which add to the length of the run.
let meanKillMs = 3 * killMs;
let killsEndMs = Infinity;
let killing: Promise<void> | undefined;
process.exitCode = 1;
try {
  say(`seed ${seed}`);
  const rounds = new ReplicaRounds(
    { source: await newVolume("source"), target: await newVolume("target") },
    options,
  );
  say("both volumes are made");
  await rounds.fill();
  say(`${mib} MiB written`);
  await startReplication();
  killing = killAtRandom().catch(place.fail);
  await rounds.arrival();
  say("the first transfer has arrived");
  await rounds.compareAll();
  say("all items are equal");
  [meanKillMs, killsEndMs] = [killMs, performance.now() + durationMs];
  const count = await rounds.run(durationMs, (round) => say(`round ${round} is equal`));
  say(`${count} rounds of ${(mib / 100).toFixed(1)} MiB, one in ${(durationMs / count / 1000).toFixed(1)} s`);
  await rounds.compareAll();
  say(
    `equal at each of ${count + 1} snapshots; killed: ${victims.map(({ name, killCount }) => `${killCount} × ${name}`).join(", ")}`,
  );
  say(
    `evictions of this process at source and target: ${sides.map((side) => side.evictionCount).join(", ")}`,
  );
  if (victims.every(({ killCount }) => killCount === 0)) throw new Error("nothing was killed: run longer");
  process.exitCode = 0;
} catch (error) {
  throw signal.aborted ? signal.reason : error;
} finally {
  ending.abort();
  await killing;
  await Promise.allSettled(sides.map((side) => side.close()));
  await Promise.all(victims.map((victim) => victim.kill()));
  if (process.exitCode === 0) await rm(directory, { recursive: true });
  else say(`the volumes and the logs stay in ${directory}`);
}

/** It has room for overwritten items on the upper levels, and for snapshots. */
async function newVolume(name: string): Promise<Side> {
  const path = join(directory, `${name}.hf`);
  await makeVolume(path, { sizeBytes: BigInt(Math.ceil(mib * 1.9 + 256) * MIB), signal });
  victims.push(new Victim(`${name}-voter`, ["run", path], place));
  const side = new Side(path, signal);
  sides.push(side);
  return side;
}

async function startReplication(): Promise<void> {
  const probe = createServer().listen(0, "127.0.0.1");
  await once(probe, "listening");
  // A listener on TCP has a port.
  const host = `127.0.0.1:${(probe.address() as AddressInfo).port}`;
  await once(probe.close(), "close");
  await writeFile(join(directory, "key"), randomBytes(32).toString("hex"), { mode: 0o600 });
  await writeFile(
    join(directory, "clients.yaml"),
    `listen: tls://${host}\nclients:\n  source: { key-file: key, side: target.hf }\n`,
  );
  victims.push(
    new Victim("receiver", ["replicate", "serve", "clients.yaml"], place),
    new Victim(
      "sender",
      [
        "replicate",
        "source.hf",
        `tls://source@${host}`,
        "--key-file",
        "key",
        "--every",
        "2s",
        "--snapshots",
        "^round-",
      ],
      place,
    ),
  );
}

async function killAtRandom(): Promise<void> {
  const random = new SeededRandom(seed);
  for (;;) {
    await wait(KILL_TICK_MS, undefined, { signal });
    if (performance.now() > killsEndMs) return;
    if (random.u32() % Math.ceil(meanKillMs) >= KILL_TICK_MS) continue;
    const victim = victims[random.u32() % victims.length];
    say(`the ${victim?.name} is killed`);
    await victim?.restart();
  }
}

function numberOf(name: keyof typeof values): number {
  const number = Number(values[name]);
  if (!Number.isFinite(number) || number <= 0) throw new RangeError(`--${name} must be a number above 0`);
  return number;
}

function say(text: string): void {
  process.stdout.write(`${(performance.now() / 1000).toFixed(1).padStart(7)} s  ${text}\n`);
}
