/* The table of all calls. */
import * as datasetCalls from "./dataset-calls.ts";
import * as itemCalls from "./item-calls.ts";
import * as lockCalls from "./lock-calls.ts";
import * as objectCalls from "./object-calls.ts";
import * as queueCalls from "./queue-calls.ts";
import * as rangeCalls from "./range-calls.ts";
import * as restoreCalls from "./restore-calls.ts";
import * as snapshotCalls from "./snapshot-calls.ts";
import * as storeCalls from "./store-calls.ts";
import * as transactionCalls from "./transaction-calls.ts";
import * as volumeCalls from "./volume-calls.ts";
import { PROTOCOL_VERSION } from "@holdfast/volume/internal";
import { formatHash } from "@holdfast/wire-format";
import type { Call } from "./call.ts";

/** Each module exports calls and nothing else. */
const MODULES = [
  datasetCalls,
  itemCalls,
  lockCalls,
  objectCalls,
  queueCalls,
  rangeCalls,
  restoreCalls,
  snapshotCalls,
  storeCalls,
  transactionCalls,
  volumeCalls,
];

/** The calls by their names. */
export const NAMED_CALLS: ReadonlyMap<string, Call<unknown, unknown>> = new Map(
  MODULES.flatMap((calls): [string, Call<unknown, unknown>][] => Object.entries(calls)),
);

/** The calls by their numbers, in that order: a bundler may order the exports of a module otherwise. */
export const CALLS: ReadonlyMap<number, Call<unknown, unknown>> = new Map(
  [...NAMED_CALLS.values()].toSorted((a, b) => a.command - b.command).map((call) => [call.command, call]),
);

/** Sent in a caller's greeting. It names the version of the protocol, and does not change with a compatible change of a call. */
export const CALLS_FORMAT_HASH: bigint = formatHash([{ signature: `calls ${PROTOCOL_VERSION}` }]);
