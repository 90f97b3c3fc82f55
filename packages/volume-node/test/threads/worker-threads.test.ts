/*
 * Members in worker threads of one process.
 */
import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { useWorkplace } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { openPatientVolume } from "../patient-volume.ts";

const place = useWorkplace();

test("members in worker threads work; one that is terminated in the middle of writes leaves no blocks behind while its process lives", async () => {
  const url = await place.volume("threads.hf");
  const program = new URL("thread-member.mjs", import.meta.url);
  const workers = ["a", "b"].map((name) => new Worker(program, { workerData: { url, name } }));
  await Promise.all(workers.map((worker) => once(worker, "message")));
  const volume = await openPatientVolume(url, { name: "main" });
  expect((await volume.status()).members.map(({ name }) => name).toSorted()).toEqual(["a", "b", "main"]);

  await Promise.all(workers.map((worker) => worker.terminate()));

  const left = async (): Promise<object> => {
    const { members, quarantinedBlocks } = await volume.status();
    return { names: members.map(({ name }) => name), quarantinedBlocks };
  };
  await expect.poll(left).toEqual({ names: ["main"], quarantinedBlocks: 0n });
  expect(await (await volume.dataset()).get("a")).toBeDefined();
  await volume.close();
});
