/*
 * Measures how long a member waits for what another one held when it was killed or paused, at the default times.
 *
 *     npm run soak -- waits --runs 5
 */
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { startModule } from "@holdfast/processes";
import { makeVolume, openVolume, type Volume } from "holdfast";

/** What the survivor asks for. Keys with different first bytes have different locks. */
const CALLS: Readonly<Record<string, (volume: Volume) => Promise<unknown>>> = {
  "its key": async (volume) => (await volume.dataset()).put("held", "2"),
  "another key": async (volume) => (await volume.dataset()).put("free", "2"),
  "its named lock": (volume) => volume.lock("held"),
  "another named lock": (volume) => volume.lock("free"),
};

interface Fault {
  readonly role: "member" | "server";
  readonly signal: "SIGKILL" | "SIGSTOP";
}

const { values } = parseArgs({
  options: { runs: { type: "string", default: "5" }, victim: { type: "string" } },
});
if (values.victim === undefined) await report(Number(values.runs));
else await hold(values.victim);

async function report(runsCount: number): Promise<void> {
  if (!Number.isInteger(runsCount) || runsCount < 1)
    throw new RangeError("--runs must be a whole number from 1 up");
  for (const signal of ["SIGKILL", "SIGSTOP"] as const)
    for (const role of ["member", "server"] as const) {
      const runs: (readonly number[])[] = [];
      while (runs.length < runsCount) runs.push(await measure({ role, signal }));
      for (const [index, call] of Object.keys(CALLS).entries()) {
        const waits = runs.flatMap((run) => run[index] ?? []).toSorted((left, right) => left - right);
        console.log(
          `${signal} of a ${role}, ${call}: median ${waits[runsCount >> 1]} ms, longest ${waits.at(-1)} ms`,
        );
      }
    }
}

/** Milliseconds from the fault to the answer of each call. */
async function measure({ role, signal }: Fault): Promise<readonly number[]> {
  const folder = await mkdtemp(join(tmpdir(), "holdfast-waits-"));
  const path = join(folder, "volume.hf");
  await makeVolume(path, { sizeBytes: 64n << 20n });
  // The first one to open a volume serves it.
  let volume = role === "member" ? await openVolume(path) : undefined;
  const victim = startModule(new URL(import.meta.url), ["--victim", path]);
  try {
    await victim.next();
    const survivor = (volume ??= await openVolume(path));
    await victim.ask("write");
    if (survivor.report().isServing !== (role === "member"))
      throw new Error("the server changed before the fault");
    victim.signal(signal);
    const startMs = performance.now();
    const waitedMs = (): number => Math.round(performance.now() - startMs);
    return await Promise.all(Object.values(CALLS).map((call) => call(survivor).then(waitedMs)));
  } finally {
    victim.signal("SIGKILL");
    await volume?.close();
    await rm(folder, { recursive: true });
  }
}

async function hold(path: string): Promise<void> {
  const volume = await openVolume(path);
  process.send?.("joined");
  await once(process, "message");
  await volume.lock("held");
  await (await volume.dataset()).put("held", "1");
  process.send?.("holding");
}
