import type { Bounds, Breach } from "./search.ts";

/** Any wait may end without an answer, so only flushed writes are promised. */
const HASTY: Bounds = {
  claimsCount: 3,
  stepsCount: 3,
  mishapsCount: 0,
  third: "restore",
  isPatient: false,
  handOver: false,
};
const LONG_RUNS: Bounds = { ...HASTY, stepsCount: 4 };
const RESTARTS: Bounds = { ...HASTY, mishapsCount: 1, third: "none", handOver: true };
const CLONES: Bounds = { ...HASTY, third: "clone" };
/** Each `restore --take-over` needs two claims. */
const TAKE_OVERS: Bounds = { ...HASTY, claimsCount: 4, third: "restore --take-over" };
const CHOICES: Bounds = { ...HASTY, third: "chosen moment" };

const LAPTOPS: Bounds = { ...HASTY, mishapsCount: 1, isPatient: true };
const DEPLOYS: Bounds = { ...LAPTOPS, mishapsCount: 0, handOver: true };
const FAILED_DEPLOYS: Bounds = { ...DEPLOYS, claimsCount: 4, mishapsCount: 2, third: "none" };
const RACES: Bounds = { ...LAPTOPS, claimsCount: 4, stepsCount: 1, mishapsCount: 0 };
const DISK_COPIES: Bounds = { ...LAPTOPS, stepsCount: 2, third: "clone" };
const WORKERS: Bounds = { ...DEPLOYS, stepsCount: 2, mishapsCount: 1, third: "none", hasWorkers: true };
const COPIED_WORKERS: Bounds = { ...DISK_COPIES, mishapsCount: 0, hasWorkers: true };
const OTHER_PATHS: Bounds = { ...DEPLOYS, stepsCount: 2, third: "laptop" };

const LOST = "a flushed write is lost";
const TWO = "two databases take writes";
const MISSING = "a confirmed write is missing";
const LOCKED_OUT = "the survivor is locked out";
const STALE = "a read misses a confirmed write";
const SEIZED = "a process without the option takes the address";
const LAPTOP = "a laptop gets the address";
const DISCARDED = "a start discards a write";

/** Each rule, with the bounds within which a protocol without it breaks a promise. */
export const MUTANTS = {
  "a restore reads after its claim": [HASTY, LOST],
  "a restore claims again if it reads a later claim's step": [LONG_RUNS, LOST],
  "a claimant reads after its claim": [HASTY, LOST],
  "a sender looks after its step": [HASTY, LOST],
  "the end comes before the claim": [HASTY, LOST],
  "a claimant gives up a number that another has": [RACES, TWO],
  "a flush needs the sender's answer": [RESTARTS, LOST],
  "each thread writes its own claim": [CLONES, LOST],
  "a restore takes the highest number": [HASTY, LOST],
  "a folder from a chosen moment is a copy": [CHOICES, "a copy takes the address"],
  "a take-over ends the life as a copy": [CHOICES, "the advice does not keep the database"],
  "a restore for a take-over reads after its claim": [TAKE_OVERS, LOST],
  "its take-over fails if a later claim has data": [TAKE_OVERS, LOST],
  "a claimant asks": [LAPTOPS, MISSING],
  "it asks each claim with the highest number": [RACES, TWO],
  "only handOver stops an owner": [LAPTOPS, "an owner is stopped without handOver"],
  "a database answers while it starts": [LAPTOPS, MISSING],
  "it also does while it sends its rest": [DEPLOYS, MISSING],
  "an owner stops its writes before it sends its rest": [DEPLOYS, MISSING],
  "it releases only when all is sent": [FAILED_DEPLOYS, MISSING],
  "a draft gets the last steps": [DEPLOYS, MISSING],
  "only the last member releases": [LAPTOPS, MISSING],
  "a database without the address refuses writes": [DEPLOYS, TWO],
  "it stays stopped after a restart in an outage": [FAILED_DEPLOYS, MISSING],
  "an owner looks after a pause": [LAPTOPS, MISSING],
  "a former owner takes the address back": [DEPLOYS, LOCKED_OUT],
  "it asks first": [DEPLOYS, TWO],
  "taking the address back needs a step": [RESTARTS, LOST],
  "a folder that lacks a change is refused": [LAPTOPS, MISSING],
  "empty steps are no change": [RESTARTS, LOCKED_OUT],
  "a folder with unsent writes is not restored again": [RESTARTS, DISCARDED],
  "neither is one of another branch": [RESTARTS, DISCARDED],
  "a restart after a kill claims anew": [LAPTOPS, MISSING],
  "a clone asks": [DISK_COPIES, MISSING],
  "a clone claims under a new id": [DISK_COPIES, TWO],
  "it releases only after its locks have ended": [DEPLOYS, "two databases hold one lock"],
  "it releases only after its reads have ended": [DEPLOYS, STALE],
  "a process follows before it takes a call": [FAILED_DEPLOYS, "two databases hold one lock"],
  "a process without the option sends": [WORKERS, MISSING],
  "it does not release while a worker stays": [WORKERS, MISSING],
  "it claims only above a claim of its database": [WORKERS, SEIZED],
  "a process with the option starts beside a worker": [WORKERS, LOCKED_OUT],
  "a copy of the folder contacts nothing without the option": [COPIED_WORKERS, SEIZED],
  "a restore at another path gets no address": [OTHER_PATHS, LAPTOP],
  "neither does a copy of the folder": [OTHER_PATHS, LAPTOP],
  "a claim within a round keeps to the path too": [OTHER_PATHS, LAPTOP],
  "it releases only a claim of its own file": [OTHER_PATHS, MISSING],
  "the claim of a command binds no path": [TAKE_OVERS, "the next deploy is locked out"],
  "a copy with the option does not start": [CHOICES, "a copy confirms a write"],
  "nor does it start in an outage": [CHOICES, "a copy confirms a write"],
} satisfies Record<string, [Bounds, Breach]>;

export type Rule = keyof typeof MUTANTS;
