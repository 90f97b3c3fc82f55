/*
 * The calls of the admin socket that clients may make too, and the rights that each needs. None of them destroys a dataset or a snapshot, so
 * a key that has leaked cannot take the snapshots with it.
 */
import type { Call } from "../../calls/call.ts";
import { createDataset, describeDatasets, measureSpace } from "../../calls/dataset-calls.ts";
import { deleteKeys, deleteRange, increment, putItem, readLifetime } from "../../calls/item-calls.ts";
import { takeOverview } from "../../calls/monitoring-calls.ts";
import { listBookmarks, listSnapshots, readChanges, takeSnapshots } from "../../calls/snapshot-calls.ts";
import { readWatched } from "../../calls/watch-calls.ts";
import { needsDisk } from "../errors.ts";
import { type Need, toRead, toWrite } from "../rights.ts";
import type { CallKind, ClientCall } from "./client-call.ts";

const describing = lend(describeDatasets, "read", ({ name }) =>
  name === undefined ? [] : [toRead("dataset", name)],
);

/** A list has only the datasets that the key may read. */
const describeReadable: typeof describing = {
  ...describing,
  async run(request, execution) {
    const { infos } = await describing.run(request, execution);
    return { infos: infos.filter(({ name }) => execution.client.rights.allows(toRead("dataset", name))) };
  },
};

/** The calls. */
export const LENT_CALLS: readonly ClientCall<unknown, unknown>[] = [
  describeReadable,
  lend(createDataset, "write", ({ name, parents }) => {
    const [top = name] = name.split("/");
    return (parents && top !== name ? [top, `${top}/*`] : [name]).map((each) => toWrite("dataset", each));
  }),
  lend(takeSnapshots, "write", ({ datasets, recursive }) =>
    datasets
      .flatMap((name) => (recursive ? [name, `${name}/*`] : [name]))
      .map((name) => toWrite("dataset", name)),
  ),
  lend(measureSpace, "read", ({ isExact }) => {
    // It reads the whole volume in one call.
    if (isExact) throw needsDisk("an exact count of space");
    return [toRead("dataset", "*"), toRead("store", "*")];
  }),
  lend(takeOverview, "read", () => [toRead("dataset", "*"), toRead("store", "*"), toRead("lock", "*")]),
  lend(readLifetime, "read", reading),
  lend(putItem, "write", writing),
  lend(increment, "write", writing),
  lend(deleteKeys, "write", writing),
  lend(deleteRange, "write", writing),
  lend(listSnapshots, "read", reading),
  lend(listBookmarks, "read", reading),
  lend(readChanges, "read", reading),
  lend(readWatched, "watch", reading),
];

/** A call of the admin socket as clients make it. @throws ClientError `ERR_HOLDFAST_CLIENT_DENIED` if they cannot. */
export function lent<Request, Reply>({ command }: Call<Request, Reply>): ClientCall<Request, Reply> {
  const found = LENT_CALLS.find((call) => call.command === command);
  if (found === undefined) throw needsDisk("this");
  // It was made from the call with this number.
  return found as ClientCall<Request, Reply>;
}

function lend<Request, Reply>(
  call: Call<Request, Reply>,
  kind: CallKind,
  needs: (request: Request) => readonly Need[],
): ClientCall<Request, Reply> {
  const { command, request, reply } = call;
  return {
    command,
    kind,
    isBulk: true,
    request,
    reply,
    needs,
    run: (given, { client }) => call.run(client.volume, given),
  };
}

function writing({ dataset }: { readonly dataset: string }): readonly Need[] {
  return [toWrite("dataset", dataset)];
}

/** A snapshot, DATASET@NAME, has the rights of its dataset. */
function reading({ dataset }: { readonly dataset: string }): readonly Need[] {
  return [toRead("dataset", dataset.replace(/@.*/s, ""))];
}
