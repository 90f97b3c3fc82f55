/*
 * Measures how long a call waits for what another member held when it was killed or paused, at the default times.
 *
 *     npm run soak -- waits --runs 5
 *     npm run soak -- waits --runs 2 --open --idle-seconds 60 --checkout ../last-release
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { type Child, startModule } from "@holdfast/processes";
import type { Answer, Order, Setting } from "./waits-process.ts";

interface Fault {
  readonly role: "member" | "server";
  readonly signal: "SIGKILL" | "SIGSTOP";
  /** A holder of a named lock renews its lease, so it is never silent for long. */
  readonly hasLock: boolean;
}

type Member = Child<Order, Answer>;

/** The cases wait side by side. Their faults are this far apart, so that their elections do not compete for the processors. */
const FAULTS_APART_MS = 1500;

const { values } = parseArgs({
  options: {
    runs: { type: "string", default: "5" },
    open: { type: "boolean", default: false },
    "idle-seconds": { type: "string", default: "0" },
    checkout: { type: "string" },
  },
});
const [runsCount, idleMs] = [Number(values.runs), 1000 * Number(values["idle-seconds"])];
if (!Number.isInteger(runsCount) || runsCount < 1)
  throw new RangeError("--runs must be a whole number from 1 up");
if (!Number.isFinite(idleMs) || idleMs < 0) throw new RangeError("--idle-seconds must be a number from 0 up");
const entry =
  values.checkout === undefined
    ? "holdfast"
    : pathToFileURL(resolve(values.checkout, "apps/node/dist/index.js")).href;

const faults: Fault[] = [];
for (const hasLock of values.open ? [true, false] : [true])
  for (const signal of ["SIGKILL", "SIGSTOP"] as const)
    for (const role of ["member", "server"] as const) faults.push({ role, signal, hasLock });

const runs: (readonly Answer[])[] = [];
while (runs.length < runsCount) runs.push(await measureAll());
for (const [index, { role, signal, hasLock }] of faults.entries())
  for (const call of Object.keys(runs[0]?.[index]?.waitsMs ?? {})) {
    if (!hasLock && call === "its named lock") continue;
    const waits = runs.flatMap((run) => run[index]?.waitsMs?.[call] ?? []).toSorted((a, b) => a - b);
    const fault = `${signal} of a ${role}${hasLock ? "" : " without a named lock"}`;
    console.log(`${fault}, ${call}: median ${waits[runsCount >> 1]} ms, longest ${waits.at(-1)} ms`);
  }

/** The survivor's answer for each fault. */
async function measureAll(): Promise<readonly Answer[]> {
  const folder = await mkdtemp(join(tmpdir(), "holdfast-waits-"));
  const members: Member[] = [];
  const start = async (setting: Setting): Promise<Member> => {
    const member: Member = startModule(new URL("waits-process.js", import.meta.url), [
      JSON.stringify(setting),
    ]);
    members.push(member);
    await member.next();
    return member;
  };
  try {
    const pairs = [];
    for (const [index, fault] of faults.entries()) {
      const setting = { entry, path: join(folder, String(index)), isFolder: values.open };
      // The first one to open a volume serves it.
      pairs.push({ fault, server: await start(setting), member: await start(setting) });
    }
    return await Promise.all(
      pairs.map(({ fault, ...pair }, index) =>
        sleep((index + 1) * FAULTS_APART_MS).then(() => measure(fault, pair)),
      ),
    );
  } finally {
    await Promise.all(members.map((member) => member.stop("SIGKILL")));
    await rm(folder, { recursive: true });
  }
}

async function measure(
  { role, signal, hasLock }: Fault,
  pair: Record<Fault["role"], Member>,
): Promise<Answer> {
  const [victim, survivor] = [pair[role], role === "server" ? pair.member : pair.server];
  if (hasLock) await victim.ask("lock");
  await victim.ask("write");
  if ((await pair.server.ask("role")).isServer !== true)
    throw new Error("the server changed before the fault");
  await sleep(idleMs);
  victim.signal(signal);
  return await survivor.ask("call");
}
