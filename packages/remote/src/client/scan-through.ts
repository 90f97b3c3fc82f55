/* A scan, or a read of many keys, as calls of the table. */
import { invariant } from "@holdfast/environment";
import type { Call } from "../calls/call.ts";
import type { Caller, Opened } from "../calls/caller.ts";
import { getValues } from "../calls/item-calls.ts";
import { beginScan, continueScan, type ScanRequest } from "../calls/range-calls.ts";
import { scanInterrupted, SessionEndedError } from "../errors.ts";
import { PAGE_ITEMS_MAX } from "../limits.ts";
import type { DatasetName, Values } from "../messages/item-messages.ts";
import type { BegunScan, ValuePage } from "./asked-scans.ts";

/** The first answer of a call, and the way to what it has left open. */
interface Begun<First> extends Pick<Opened, "handle" | "close"> {
  readonly first: First;
  readonly ask: <Request, Reply>(call: Call<Request, Reply>, request: Request) => Promise<Reply>;
}

/** Begins a scan or a count. */
export async function scanThrough(
  caller: Pick<Caller, "call">,
  request: ScanRequest,
  signal: AbortSignal | undefined,
): Promise<BegunScan> {
  const { first, handle, ask, close } = await begin(caller, { call: beginScan, request }, signal);
  return { first, next: () => ask(continueScan, { handle }), close };
}

/** Begins to read the values that keys have at one moment. */
export async function valuesThrough(
  caller: Pick<Caller, "call">,
  { dataset, keys }: { readonly dataset: DatasetName; readonly keys: readonly Uint8Array[] },
  signal: AbortSignal | undefined,
): Promise<BegunScan<ValuePage>> {
  const source = { dataset, snapshot: undefined };
  let readCount = 0;
  const unread = (): readonly Uint8Array[] => keys.slice(readCount, readCount + PAGE_ITEMS_MAX);
  const pageOf = ({ values }: Values): ValuePage => {
    readCount += values.length;
    return { values, isLast: readCount === keys.length };
  };
  const request = { source, keys: unread(), laterCount: Math.max(0, keys.length - PAGE_ITEMS_MAX) };
  const { first, handle, ask, close } = await begin(caller, { call: getValues, request }, signal);
  const next = async (): Promise<ValuePage> =>
    pageOf(await ask(getValues, { source, keys: unread(), moment: handle }));
  return { first: pageOf(first), next, close };
}

async function begin<Request, First>(
  caller: Pick<Caller, "call">,
  { call, request }: { readonly call: Call<Request, First>; readonly request: NoInfer<Request> },
  signal: AbortSignal | undefined,
): Promise<Begun<First>> {
  const left: { opened?: Opened } = {};
  const first = await caller.call(call, request, { signal, onOpened: (opened) => (left.opened = opened) });
  const within = left.opened;
  invariant(within !== undefined, "a caller tells what a call has opened");
  const ask: Begun<First>["ask"] = (later, body) =>
    caller.call(later, body, { signal, within }).catch((cause: unknown) => {
      throw cause instanceof SessionEndedError
        ? scanInterrupted(String(cause.facts["address"]), { cause })
        : cause;
    });
  return { first, handle: within.handle, ask, close: within.close };
}
