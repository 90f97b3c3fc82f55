/* The steps of a transaction. Its writes stay in the client until the commit. */
import { bool, message, uint53 } from "@holdfast/wire-format";
import { Nothing } from "../../calls/call.ts";
import { changesOf, readValues } from "../member/item-work.ts";
import { ServedTransaction } from "../member/served-transaction.ts";
import { Handle } from "../protocol.ts";
import { toRead, toWrite } from "../rights.ts";
import type { ClientCall } from "./client-call.ts";
import { DatasetName, hasEphemeral, ItemKeys, Values, type Write, Writes } from "./item-messages.ts";

/** Not done: the reads no longer hold, and the body must run again. */
const Verdict = message<{ isDone: boolean }>("Verdict", { isDone: bool });

/** Leaves the handle of a transaction. */
export const beginTransaction: ClientCall<object, object> = {
  command: 215,
  kind: "read",
  request: Nothing,
  reply: Nothing,
  needs: () => [toRead("dataset", undefined)],
  async run(_request, execution) {
    const { transactions } = execution.client;
    transactions.keep(execution, () => new ServedTransaction(execution));
    await transactions.get(execution.handle).begun();
    return {};
  },
};

/** Reads values. */
export const readInTransaction: ClientCall<
  Handle & { dataset: DatasetName; keys: readonly Uint8Array[] },
  Values
> = {
  command: 216,
  kind: "read",
  request: message("ReadInTransaction", { handle: uint53, dataset: DatasetName, keys: ItemKeys }),
  reply: Values,
  needs: ({ dataset }) => [toRead("dataset", dataset.name)],
  async run({ handle, dataset, keys }, { client }) {
    const items = await client.openings.dataset(dataset);
    return await readValues(keys, (group) => client.transactions.get(handle).getMany(items, group));
  },
};

/** Ends a run that has only read. */
export const confirmReads: ClientCall<Handle, { isDone: boolean }> = {
  command: 217,
  kind: "read",
  request: Handle,
  reply: Verdict,
  needs: () => [],
  run: async ({ handle }, { client }) => ({ isDone: await client.transactions.get(handle).commit(() => {}) }),
};

/** Ends a run with its writes. */
export const commitTransaction: ClientCall<Handle & { writes: readonly Write[] }, { isDone: boolean }> = {
  command: 218,
  kind: "write",
  request: message("CommitTransaction", { handle: uint53, writes: Writes }),
  reply: Verdict,
  isEphemeral: hasEphemeral,
  needs: ({ writes }) => writes.map(({ dataset }) => toWrite("dataset", dataset.name)),
  async run({ handle, writes }, { client }) {
    const changes = await changesOf(writes, client);
    const isDone = await client.transactions.get(handle).commit((transaction) => {
      for (const { dataset, key, value, ...lifetime } of changes) {
        if (value === undefined) transaction.in(dataset).delete(key);
        else transaction.in(dataset).put(key, value, lifetime);
      }
    });
    return { isDone };
  },
};
