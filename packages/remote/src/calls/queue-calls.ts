/* The changes that an operator makes to a queue of jobs. Looking at jobs needs only the calls that read items. */
import { askQueue, changeJobs, ID_LENGTH_MAX } from "@holdfast/job-queue/internal";
import { array, bool, openMessage, string } from "@holdfast/wire-format/internal";
import { QUEUE_IDS_MAX } from "../limits.ts";
import { DatasetName } from "../messages/item-messages.ts";
import { Nothing } from "../messages/kinds.ts";
import { toWrite } from "../rights.ts";
import type { Call } from "./call.ts";

/** A character of an id has up to three bytes. */
const ID_BYTES_MAX = 3 * ID_LENGTH_MAX;

/** Retries or removes jobs, all in one commit. An outcome is false if there was no such job. */
export const changeQueue: Call<
  { dataset: DatasetName; ids: readonly string[]; isRemoval: boolean },
  { outcomes: readonly boolean[] }
> = {
  command: 246,
  kind: "write",
  isBulk: true,
  request: openMessage("ChangeQueue", {
    dataset: DatasetName,
    ids: array(string(ID_BYTES_MAX), QUEUE_IDS_MAX),
    isRemoval: bool,
  }),
  reply: openMessage("QueueChanged", { outcomes: array(bool, QUEUE_IDS_MAX) }),
  needs: ({ dataset }) => [toWrite("dataset", dataset.name)],
  async run({ dataset, ids, isRemoval }, { client, signal }) {
    const ask = askQueue(await client.inOrder(client.openings.dataset(dataset)));
    return {
      outcomes: await changeJobs(
        ask,
        ids.map((id) => (isRemoval ? { remove: id } : { retry: id })),
        signal,
      ),
    };
  },
};

/** Cancels jobs, all in one commit. An outcome is false if there was no such job, or it has completed. */
export const cancelJobs: Call<
  { dataset: DatasetName; ids: readonly string[] },
  { outcomes: readonly boolean[] }
> = {
  command: 249,
  kind: "write",
  isBulk: true,
  request: openMessage("CancelJobs", {
    dataset: DatasetName,
    ids: array(string(ID_BYTES_MAX), QUEUE_IDS_MAX),
  }),
  reply: changeQueue.reply,
  needs: ({ dataset }) => [toWrite("dataset", dataset.name)],
  async run({ dataset, ids }, { client, signal }) {
    const ask = askQueue(await client.inOrder(client.openings.dataset(dataset)));
    const changes = ids.map((id) => ({ cancel: id }));
    return { outcomes: await changeJobs(ask, changes, signal) };
  },
};

/** Pauses a queue, or resumes it. */
export const pauseQueue: Call<{ dataset: DatasetName; isPaused: boolean }, object> = {
  command: 247,
  kind: "write",
  request: openMessage("PauseQueue", { dataset: DatasetName, isPaused: bool }),
  reply: Nothing,
  needs: ({ dataset }) => [toWrite("dataset", dataset.name)],
  async run({ dataset, isPaused }, { client, signal }) {
    await askQueue(await client.inOrder(client.openings.dataset(dataset)))("pause", isPaused, { signal });
    return {};
  },
};

/** Removes a schedule. Its name is part of the ids of its jobs, and so no longer than an id. */
export const unscheduleQueue: Call<{ dataset: DatasetName; name: string }, { isRemoved: boolean }> = {
  command: 248,
  kind: "write",
  request: openMessage("UnscheduleQueue", { dataset: DatasetName, name: string(ID_BYTES_MAX) }),
  reply: openMessage("QueueUnscheduled", { isRemoved: bool }),
  needs: ({ dataset }) => [toWrite("dataset", dataset.name)],
  async run({ dataset, name }, { client, signal }) {
    const ask = askQueue(await client.inOrder(client.openings.dataset(dataset)));
    return { isRemoved: (await ask("unschedule", name, { signal })).reply };
  },
};
