/*
 * `npm run soak -- kills`: kills the server of three member processes under load, again and again, and counts what was lost.
 * With `--any` it kills any of them at any moment, sooner than anybody recovers, for `--minutes`; and each judgement asks whether
 * some order of all reads and writes explains what the members were told. With `--stall-seconds` the server also stands still for so
 * long, in every eighth judgement. With `--folder` the volume is that of a folder, and all writes have the given durability.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { findServer, type MemberProcess } from "@holdfast/demo/member-process";
import { connectToMember } from "holdfast";
import { FOLDER_LABEL, killLoop, type KillLoopResult } from "../kill-loop.ts";
import { amountOf, countOf } from "./driver/flags.ts";
import { runSoak, type Soak } from "./driver/soak.ts";
import { readAll } from "./driver/written.ts";
import { Writer } from "./writer.ts";

/** What one kill did. */
interface KillResult {
  readonly acknowledged: number;
  readonly lost: readonly string[];
  /** Until a write under a lock that the writer had cached. */
  readonly cachedMs: number;
  /** Until a write that needed the server to hand a lock over. */
  readonly sharedMs: number;
}

/** A day. */
const MINUTES_MAX = 1440;

/** Ten minutes. */
const STALL_SECONDS_MAX = 600;

/** Kills of any member before each judgement. */
const KILLS_PER_ROUND = 5;

/** Load before and after each kill. */
const LOAD_MS = 1500;
const AFTER_MS = 4000;

const { values } = parseArgs({
  options: {
    runs: { type: "string", default: "10" },
    json: { type: "boolean", default: false },
    any: { type: "boolean", default: false },
    folder: { type: "string" },
    minutes: { type: "string", default: "60" },
    seed: { type: "string", default: "1" },
    "stall-seconds": { type: "string", default: "0" },
  },
});
const runs = countOf("runs", values.runs);
const minutes = amountOf("minutes", values.minutes, MINUTES_MAX);
const seed = Number(values.seed);
if (!Number.isInteger(seed)) throw new RangeError("--seed must be a whole number");

const stallSeconds = Number(values["stall-seconds"]);
if (!(stallSeconds >= 0 && stallSeconds <= STALL_SECONDS_MAX))
  throw new RangeError(`--stall-seconds must be 0 to ${STALL_SECONDS_MAX}`);
if (stallSeconds > 0 && !values.any) throw new RangeError("--stall-seconds needs --any");
const durability = (["strict", "relaxed"] as const).find((name) => name === values.folder);
if (durability !== values.folder) throw new RangeError("--folder must be strict or relaxed");
if (durability !== undefined && !values.any) throw new RangeError("--folder needs --any");

const label = durability === undefined ? "kills" : FOLDER_LABEL;
process.exitCode = await runSoak({ label, sizeMib: 1024 }, values.any ? killAny : killServers);

async function killAny(soak: Soak): Promise<void> {
  const result = await killLoop(soak.url, {
    durability,
    rounds: Number.POSITIVE_INFINITY,
    killsPerRound: KILLS_PER_ROUND,
    seed,
    stallMs: stallSeconds * 1000,
    signal: AbortSignal.timeout(minutes * 60_000),
    onRound: sayRound,
  });
  soak.report(result.contradictions);
}

function sayRound(result: KillLoopResult): void {
  const { kills, serverKills, stalls, slowestResumptionMs, acknowledged, followings, contradictions } =
    result;
  const stalled =
    stalls === 0
      ? ""
      : `, ${stalls} stalls of the server (the others wrote again within ${slowestResumptionMs} ms)`;
  const text = `${kills} kills, ${serverKills} of them of the server${stalled}; ${acknowledged} acknowledged writes, ${followings} followings, ${contradictions.length} contradictions`;
  process.stdout.write(`${values.json ? JSON.stringify(result) : text}\n`);
}

async function killServers(soak: Soak): Promise<void> {
  let members = await Promise.all([1, 2, 3].map((number) => soak.startMember(`member-${number}`)));
  const results: KillResult[] = [];
  for (let run = 1; run <= runs; run += 1) {
    const { result, survivors } = await killOnce(soak.url, members);
    results.push(result);
    if (!values.json)
      console.log(
        `run ${run}: ${result.acknowledged} acknowledged, ${result.lost.length} lost, next acknowledged write ${result.cachedMs.toFixed(0)} ms (cached lock), ${result.sharedMs.toFixed(0)} ms (lock handed over by the new server)`,
      );
    soak.report(result.lost);
    members = [...survivors, await soak.startMember(`member-${run + 3}`)];
  }
  report(results);
}

async function killOnce(
  url: string,
  members: readonly MemberProcess[],
): Promise<{ readonly result: KillResult; readonly survivors: readonly MemberProcess[] }> {
  const server = await findServer(url, members);
  const survivors = members.filter((member) => member !== server);
  const writers = await Promise.all(
    survivors.map(async ({ socket }, index) => new Writer(String(index), await connectToMember(url, socket))),
  );
  for (const writer of writers) writer.start();
  await sleep(LOAD_MS);
  const killedMs = performance.now();
  await server.child.stop("SIGKILL");
  await sleep(AFTER_MS);
  await Promise.all(writers.map((writer) => writer.stop()));
  const reader = await connectToMember(url, survivors.at(-1)?.socket ?? "");
  const read = await readAll(reader).finally(() => reader.close());
  const best = (isShared: boolean): number =>
    Math.min(...writers.map((writer) => writer.nextAcknowledgement(killedMs, isShared)));
  const result = {
    acknowledged: writers.reduce((sum, writer) => sum + writer.count, 0),
    lost: writers.flatMap((writer) => writer.written.lostIn(read)),
    cachedMs: best(false),
    sharedMs: best(true),
  };
  return { result, survivors };
}

function report(results: readonly KillResult[]): void {
  const summary = {
    runs: results.length,
    acknowledged: results.reduce((sum, { acknowledged }) => sum + acknowledged, 0),
    lost: results.reduce((sum, { lost }) => sum + lost.length, 0),
    cachedMs: spread(results.map(({ cachedMs }) => cachedMs)),
    sharedMs: spread(results.map(({ sharedMs }) => sharedMs)),
  };
  process.stdout.write(
    values.json
      ? `${JSON.stringify(summary)}\n`
      : `${summary.runs} kills of the server, ${summary.acknowledged} acknowledged writes, ${summary.lost} lost; next acknowledged write: cached lock median ${summary.cachedMs.median} ms, worst ${summary.cachedMs.worst} ms; lock handed over median ${summary.sharedMs.median} ms, worst ${summary.sharedMs.worst} ms\n`,
  );
}

function spread(times: readonly number[]): { readonly median: number; readonly worst: number } {
  const ordered = times.toSorted((a, b) => a - b);
  return {
    median: Math.round(ordered[Math.floor(ordered.length / 2)] ?? 0),
    worst: Math.round(ordered.at(-1) ?? 0),
  };
}
