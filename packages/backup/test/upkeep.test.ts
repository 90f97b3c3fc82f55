import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { SILENT_LOGGER } from "@holdfast/environment";
import { expect, onTestFinished, test } from "vitest";
import { newHistory, newMoment, pieceKey } from "../src/format/names.ts";
import { DamagedFileError, writeEntries } from "../src/format/piece-file.ts";
import { listAll } from "../src/history/chains.ts";
import { openBucket } from "../src/index.ts";
import { Upkeep } from "../src/sending/upkeep.ts";

test.each([
  ["one new base if the newest is damaged too", true],
  ["no new base if the newest is intact", false],
])(
  "a damaged old base is reported once, asks for %s, and nothing is pruned behind it",
  async (_, isNewestDamaged) => {
    const folder = await mkdtemp(join(tmpdir(), "holdfast-upkeep-"));
    onTestFinished(() => rm(folder, { recursive: true }));
    const access = { bucket: await openBucket(folder), signal: new AbortController().signal };
    const history = newHistory([], undefined);
    for (const number of [1, 2, 3]) {
      const key = pieceKey(history, {
        level: "base",
        from: undefined,
        to: newMoment({ number, timeMs: number }),
      });
      if (number === 3 && !isNewestDamaged) await writeEntries(access, key, Readable.from([]));
      else await access.bucket.put(key, Readable.from([Buffer.from("damaged")]), access.signal);
    }
    const bases = await listAll(access, history);
    const errors: unknown[] = [];
    let nowMs = 0;
    const upkeep = new Upkeep({
      access,
      clock: { now: () => nowMs, wallMs: () => nowMs },
      position: () => ({
        history,
        survey: { histories: [history], claimed: new Set(), main: undefined },
        claims: [],
        claim: undefined,
        file: {},
        standing: "owner",
        chain: bases.slice(-1),
        bases,
      }),
      log: SILENT_LOGGER,
      onError: (error) => void errors.push(error),
    });

    for (; nowMs < 180_000; nowMs += 60_000) {
      upkeep.start(1);
      await upkeep.running;
    }

    expect(errors).toMatchObject([
      isNewestDamaged ? { key: bases[2]?.key } : { cause: { key: bases[1]?.key } },
    ]);
    expect(errors[0] instanceof DamagedFileError).toBe(isNewestDamaged);
    expect(await listAll(access, history)).toEqual(bases);
  },
);
