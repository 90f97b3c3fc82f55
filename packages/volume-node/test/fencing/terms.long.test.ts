/*
 * Volumes that are opened more often than they have terms.
 */
import { openBlockDevice, createVolumeFile } from "@holdfast/block-device";
import { formatVolume } from "@holdfast/member";
import { nodeRandom } from "@holdfast/platform-node";
import { errorOf, useDefaultTimes, useWorkplace, withGrowingWait } from "@holdfast/workplace";
import { expect, test } from "vitest";

// The tests pause servers until the others give them up.
useDefaultTimes();

const place = useWorkplace();

/** A volume with so few terms that a handful of commands uses them up. */
async function volumeOf(name: string, termsMax: number): Promise<string> {
  const url = place.path(name);
  await createVolumeFile(url, 64n << 20n, { sparse: true });
  const device = await openBlockDevice(url);
  try {
    await formatVolume(device, { label: "", votes: 1, termsMax }, nodeRandom);
  } finally {
    await device.close();
  }
  return url;
}

test("a volume goes on for ever when one command after the other writes to it", async () => {
  const url = await volumeOf("one-by-one.hf", 3);

  for (let count = 0; count < 7; count += 1)
    await place.succeed(["put", url, `k${count}`, `${count}`], { isNewProcess: true });

  expect(await place.succeed(["scan", url])).toBe("k0\t0\nk1\t1\nk2\t2\nk3\t3\nk4\t4\nk5\t5\nk6\t6\n");
  expect(JSON.parse(await place.succeed(["status", url, "--json"])).term).toBeGreaterThan(6);
});

test(
  "commands that all find the terms used up at once lose nothing, though some are killed",
  { timeout: 900_000 },
  async () => {
    const url = await volumeOf("crowd.hf", 4);
    const acknowledged = new Map<string, string>();
    const failures: string[] = [];

    for (let round = 0; round < 4; round += 1) {
      const writing = Array.from({ length: 4 }, async (_, index) => {
        const [key, value] = [`k${round}-${index}`, `v${round}-${index}`];
        const isVictim = index === round;
        // Some are killed anywhere, in a renewal too.
        const within = isVictim ? ["timeout", "-s", "KILL", String(0.5 + 0.7 * round)] : [];
        const command = ["put", url, key, value, "--wait", "300"];
        let { code, stderr } = await place.run(command, { within });
        // Where nobody is left who may serve, those who had joined already are told so, and begin anew.
        for (let again = 0; again < 3 && stderr.includes("ERR_HOLDFAST_TERMS_EXHAUSTED"); again += 1)
          ({ code, stderr } = await place.run(command));
        if (code === 0) acknowledged.set(key, value);
        else if (!isVictim) failures.push(`${key} ended with ${code}: ${stderr}`);
      });
      await Promise.all(writing);
    }

    const { stdout } = await place.run(["scan", url]);
    const found = new Map(stdout.split("\n").map((line) => line.split("\t") as [string, string]));
    expect(failures).toEqual([]);
    for (const [key, value] of acknowledged) expect(found.get(key)).toBe(value);
    expect(acknowledged.size).toBeGreaterThanOrEqual(12);
  },
);

test.concurrent("where somebody may still have it open the error names who, and that is all it takes", async () => {
  // Of two slots one is always in use, and the other one belongs to the member that stands still.
  const url = await volumeOf("stopped.hf", 2);
  const member = await place.member(url);
  const { rid } = await member.started;
  member.child.kill("SIGSTOP");
  await place.run(["put", url, "a", "1"]);

  const refused = await withGrowingWait(15, "TERMS_EXHAUSTED", (seconds) =>
    place.run(["put", url, "b", "2", "--wait", seconds, "--json"]),
  );
  await member.end("SIGKILL");
  await place.succeed(["put", url, "c", "3"]);

  expect(refused.code).not.toBe(0);
  expect(errorOf(refused)).toMatchObject({
    code: "ERR_HOLDFAST_TERMS_EXHAUSTED",
    message: expect.stringContaining(rid),
  });
});

test.concurrent("an opening with a time limit says who keeps the terms from starting afresh, and so does its log, once", async () => {
  const url = await volumeOf("limited.hf", 2);
  const member = await place.member(url);
  const { rid } = await member.started;
  member.child.kill("SIGSTOP");
  await place.run(["put", url, "a", "1"]);

  const [run, put] = [
    await withGrowingWait(7, "terms.renewal-waits", (seconds) =>
      place.run(["run", url, "--wait", seconds, "--json"]),
    ),
    await withGrowingWait(7, rid, (seconds) =>
      place.run(["put", url, "b", "2", "--wait", seconds, "--json"]),
    ),
  ];
  await member.end("SIGKILL");

  const lines = run.stderr.trim().split("\n");
  const waits = lines.filter((line) => line.includes('"event":"terms.renewal-waits"'));
  expect(run.code).toBe(4);
  expect(errorOf({ ...run, stderr: lines.at(-1) ?? "" })).toMatchObject({
    code: "ERR_HOLDFAST_OPEN_TIMEOUT",
    message: expect.stringContaining(rid),
  });
  expect(waits).toEqual([expect.stringContaining(rid)]);
  expect(put.code).toBe(4);
  expect(errorOf(put)).toMatchObject({
    code: "ERR_HOLDFAST_UNAVAILABLE",
    message: expect.stringContaining(rid),
  });
});
