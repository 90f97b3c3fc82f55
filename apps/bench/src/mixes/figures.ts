/*
 * The figures of a run, from the outcomes of its processes.
 */
import { median } from "../contest.ts";
import { p99Of } from "./histogram.ts";
import type { Mix } from "./mixes.ts";
import type { Outcome } from "./orders.ts";

/** The outcomes of one run. */
export interface Outcomes {
  readonly all: readonly Outcome[];
  /** Without the process that blocks. */
  readonly counted: readonly Outcome[];
  /** The calls of the counted processes in each whole second since their first call. */
  readonly rates: readonly number[];
}

/** One kind of figure. */
export interface Figure {
  readonly name: string;
  readonly unit: string;
  readonly isLowerBetter: boolean;
  /** By default each mix has the figure. */
  readonly isOf?: (mix: Mix) => boolean;
  readonly of: (outcomes: Outcomes) => number;
}

const MIB = 1 << 20;

/** The figure that has goals. */
export const RATE: Figure = {
  name: "rate",
  unit: "calls/s",
  isLowerBetter: false,
  of: ({ counted }) => sum(counted.map(({ callsCount, elapsedMs }) => (1000 * callsCount) / elapsedMs)),
};

/** All kinds, in their order. */
export const FIGURES: readonly Figure[] = [
  RATE,
  {
    name: "p99 of a read",
    unit: "ms",
    isLowerBetter: true,
    isOf: ({ writeShare }) => writeShare < 1,
    of: ({ counted }) => p99Of(counted.map(({ reads }) => reads)),
  },
  {
    name: "p99 of a write",
    unit: "ms",
    isLowerBetter: true,
    isOf: ({ writeShare }) => writeShare > 0,
    of: ({ counted }) => p99Of(counted.map(({ writes }) => writes)),
  },
  {
    name: "worst call",
    unit: "ms",
    isLowerBetter: true,
    of: ({ counted }) => Math.max(...counted.flatMap(({ reads, writes }) => [reads.worstMs, writes.worstMs])),
  },
  {
    name: "processor time per call",
    unit: "µs",
    isLowerBetter: true,
    of: ({ all }) => sum(all.map((one) => one.processorUs)) / sum(all.map((one) => one.callsCount)),
  },
  {
    name: "memory, median process",
    unit: "MiB",
    isLowerBetter: true,
    of: ({ all }) => median(all.map(({ residentBytes }) => residentBytes)) / MIB,
  },
  {
    name: "memory, largest process",
    unit: "MiB",
    isLowerBetter: true,
    isOf: ({ processesCount }) => processesCount > 1,
    of: ({ all }) => Math.max(...all.map(({ residentBytes }) => residentBytes)) / MIB,
  },
];

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
