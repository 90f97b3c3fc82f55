/* What commands and calls report is what has happened. */
import { randomBytes } from "node:crypto";
import { CancelledError } from "@holdfast/environment";
import { warningsOf } from "@holdfast/monitoring";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { useWorkplace } from "@holdfast/workplace";
import { expect, onTestFinished, test, vi } from "vitest";
import { quarantineLines } from "../../src/cli/commands/fence.ts";
import { useAndLeave } from "../../src/cli/reach/reach.ts";

const place = useWorkplace();

test("a command whose work is done does not fail because it cannot close the volume cleanly", async () => {
  const write = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  onTestFinished(() => write.mockRestore());
  const close = (): Promise<void> => Promise.reject(new Error("no server"));

  expect(await useAndLeave({ close }, false, () => Promise.resolve("done"))).toBe("done");
  expect(write.mock.calls.join()).toContain("cannot close the volume cleanly: Error: no server");
});

test("the error of a range that is deleted in part says so, and keeps its class", async () => {
  await using volume = await openPatientVolume(await place.volume("range.hf"));
  const main = await volume.dataset();
  await main.batch(Array.from({ length: 20_000 }, (_, index) => ({ key: `k${index}`, value: "v" })));
  const stop = new AbortController();

  const deleting = main.deleteRange({ prefix: "k", signal: stop.signal, onProgress: () => stop.abort() });

  await expect(deleting).rejects.toThrow(CancelledError);
  const deletedCount = 20_000 - (await main.count());
  await expect(deleting).rejects.toMatchObject({
    code: "ERR_HOLDFAST_CANCELLED",
    message: expect.stringContaining(`${deletedCount} items of the range were deleted`),
    facts: { deletedCount },
  });
});

test("status and df say that a volume is full, and what to do, until it has grown", async () => {
  const url = await place.volume("full.hf", 16n << 20n);
  const outputs = async (): Promise<string[]> => [
    await place.succeed(["status", url]),
    await place.succeed(["df", url]),
  ];
  expect((await outputs()).join()).not.toContain("is full");
  const volume = await openPatientVolume(url);
  const main = await volume.dataset();
  const fill = async (): Promise<never> => {
    for (let count = 0; ; count += 1) await main.put(`k${count}`, randomBytes(16_000));
  };
  await expect(fill()).rejects.toMatchObject({ code: "ERR_HOLDFAST_NO_SPACE" });
  expect((await volume.overview()).warnings.join()).toContain("The volume is full");
  await volume.close();
  // The member has given blocks back.
  for (let count = 0; (await place.run(["put", url, `more${count}`, "x".repeat(30_000)])).code === 0;)
    count += 1;

  for (const output of await outputs())
    expect(output).toMatch(/The volume is full.*holdfast grow \S*full.hf/);
  await place.succeed(["grow", url, "--size", "48M"]);

  expect(JSON.parse(await place.succeed(["status", url, "--json"]))).toMatchObject({
    isFull: false,
    warnings: [],
  });
});

test("a slow device is a warning of the status page, and an owner without a name is shown by its process", async () => {
  await using volume = await openPatientVolume(await place.volume("shown.hf"));
  const [status, locks] = [await volume.status(), await volume.locks()];
  const owner = {
    rid: 7n,
    blocks: 128,
    extentCount: 1,
    isMember: false,
    name: "",
    hostName: "ada",
    pid: 42,
    sinceMs: 0n,
    evidence: "none",
    problem: "",
  } as const;

  expect(warningsOf({ ...status, slowDeviceMs: 450 }, locks)).toEqual([
    expect.stringContaining("device is slow"),
  ]);
  expect(quarantineLines({ ...status, quarantinedBlocks: 128n, quarantine: [owner] })[1]).toContain(
    "a former server that recorded no name, process 42 of the host ada",
  );
});

test("a killed program whose server ran in a thread is one row of the quarantine, and a restarted container another", async () => {
  await using volume = await openPatientVolume(await place.volume("rows.hf"));
  const common = {
    extentCount: 1,
    isMember: false,
    name: "pod/1",
    hostName: "pod",
    pid: 1,
    evidence: "none",
    problem: "",
  };
  const quarantine = [
    { ...common, rid: 1n, blocks: 768, sinceMs: 1000n },
    { ...common, rid: 3n, blocks: 512, sinceMs: 60_000n },
    { ...common, rid: 5n, blocks: 256, sinceMs: 1002n },
  ];

  const lines = quarantineLines({ ...(await volume.status()), quarantinedBlocks: 1536n, quarantine });

  expect(lines.slice(1)).toEqual([
    "  0000000000000001,0000000000000005  4 MiB  pod/1, gone since 1970-01-01T00:00:01.000Z, not confirmed dead",
    "  0000000000000003  2 MiB  pod/1, gone since 1970-01-01T00:01:00.000Z, not confirmed dead",
  ]);
});
