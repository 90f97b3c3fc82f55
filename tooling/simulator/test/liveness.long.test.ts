/* The judge of liveness: on toys that stay down in one way each, on the real cluster, and on mutants of it. */
import { HoldfastError } from "@holdfast/environment";
import { importMutants } from "@holdfast/mutants";
import { describe, expect, test } from "vitest";
import {
  type ClusterMember,
  type FaultKind,
  isLong,
  type OpenOptions,
  type OperatorCommand,
  planRun,
  printedCommand,
  type RunPlan,
  runPlan,
  type ScenarioResult,
} from "../src/index.ts";
import * as intact from "../src/index.ts";
import type { Simulator } from "../src/load-simulator.ts";
import { ToyCluster } from "./toy-cluster.ts";

const FENCE = "holdfast fence sim-disk:shared --absent --yes";
const RENEW = "holdfast renew sim-disk:shared --fenced 00000000000000ff 0000000000000100";

const without = await importMutants<Simulator>(new URL("../src/index.ts", import.meta.url), [
  "living-server-stays",
  "fence-before-join",
  "roll-call-confirms",
]);

class DownError extends HoldfastError<"ERR_TOY_DOWN", Record<string, never>> {
  constructor(advice: string) {
    super("ERR_TOY_DOWN", "retry", `the toy is down: run "${advice}"`, {});
  }
}

describe("the command in a message", () => {
  test("is found with the members that it names", () => {
    expect(printedCommand(`no room: run "${FENCE}"`)).toEqual({ type: "fence-absent", text: FENCE });
    expect(printedCommand(`run "${RENEW}"`)).toMatchObject({ type: "renew", fenced: new Set([255n, 256n]) });
  });

  test.each(["holdfast fence", "holdfast fence sim-disk:shared --absent", "holdfast renew x --fenced RID"])(
    "does not count if it is incomplete: %s",
    (command) => {
      expect(printedCommand(`run "${command}"`)).toBeUndefined();
    },
  );
});

describe("a volume that is down after a crash loop", () => {
  test("passes if the printed command brings it back, and no other is run", async () => {
    const cluster = new RuinedToy({ advice: FENCE, cure: FENCE });

    const { violations, counters } = await runToy(cluster);

    expect([violations, cluster.commands]).toEqual([[], [FENCE]]);
    expect(counters).toContainEqual(["served-after-command", 1]);
  });

  test("passes if the printed command is refused with the one that works", async () => {
    const cluster = new RuinedToy({ advice: "holdfast renew", refusal: RENEW, cure: RENEW });

    const { violations } = await runToy(cluster);

    expect([violations, cluster.commands]).toEqual([[], ["holdfast renew", RENEW]]);
  });

  test.each<[string, Ruin, string]>([
    ["its errors print no command", { advice: "some luck", cure: FENCE }, "last error: the toy is down"],
    ["the command reports success in vain", { advice: FENCE, cure: RENEW }, "still asks for"],
    ["the command fails", { advice: FENCE, refusal: "some luck", cure: RENEW }, "prints no other"],
    ["members open it but cannot write", { advice: "some luck", cure: FENCE, opens: true }, "does not write"],
  ])("is a violation if %s", async (_name, ruin, message) => {
    const { violations } = await runToy(new RuinedToy(ruin));

    expect(violations[0]).toEqual({ type: "no-progress", message: expect.stringContaining(message) });
  });
});

test("a volume that needs a command after short faults is a violation", async () => {
  const cluster = new RuinedToy({ advice: FENCE, cure: FENCE });

  const { violations } = await runToy(cluster, "crash");

  expect([violations[0]?.type, cluster.commands]).toEqual(["no-progress", []]);
});

describe("three hosts whose deaths nobody confirms", () => {
  test.each<[FaultKind, number, string]>([
    ["crash-loop", 25_000, "open ERR_HOLDFAST_SPACE_QUARANTINED"],
    ["server-crash-loop", 50_000, "open ERR_HOLDFAST_NO_SPARE"],
  ])("serve again after a %s and one fence", async (kind, lastsMs, refusal) => {
    const { violations, counters } = await runReal(intact, planOf(kind, lastsMs));

    expect(violations).toEqual([]);
    expect(Object.fromEntries(counters)[refusal]).toBeGreaterThan(0);
    expect(counters.filter(([name]) => name.startsWith("command "))).toEqual([["command fence-absent", 1]]);
  });

  test("stay down if the fence has to join first", async () => {
    const { violations } = await runReal(without("fence-before-join"), planOf("crash-loop", 25_000));

    expect(violations[0]).toEqual({
      type: "no-progress",
      message: expect.stringContaining("still asks for"),
    });
  });

  test("keep one server while all are apart", async () => {
    const { violations, counters } = await runReal(intact, allApart());

    expect(violations).toEqual([]);
    expect(Object.fromEntries(counters)["server-stayed"]).toBeGreaterThan(0);
    expect(counters).toContainEqual(["served-by-itself", 1]);
  });

  test("are in no duel if they replace servers that the workload pauses", async () => {
    const plan = planRun(859n, {
      membersMin: 2,
      membersMax: 5,
      faults: ["long-partition"],
      hasMixedTimes: true,
    });

    const { violations, counters } = await runReal(intact, plan);

    expect(violations).toEqual([]);
    expect(Object.fromEntries(counters)["term won"]).toBeGreaterThan(plan.config.hostCount + 3);
  });

  test("are found in a duel if a living server does not stay", async () => {
    const { violations } = await runReal(without("living-server-stays"), allApart());

    expect(violations[0]?.type).toBe("duel");
  });
});

describe("three members that are only slow", () => {
  test.each<[FaultKind, "one host" | "three hosts"]>([
    ["starvation", "one host"],
    ["starvation", "three hosts"],
    ["disk-standstill", "three hosts"],
    ["hung-path", "three hosts"],
    ["hung-side", "three hosts"],
  ])("pass a %s on %s", async (kind, place) => {
    const { violations, counters } = await runReal(intact, slowPlan(kind, place === "one host"));

    expect(violations).toEqual([]);
    expect(counters).toContainEqual([`fault ${kind}`, 1]);
    expect(Object.fromEntries(counters)["named lock released"]).toBeGreaterThan(0);
  });

  test("are found to lose named locks if no roll call confirms their leases", async () => {
    const { violations } = await runReal(without("roll-call-confirms"), slowPlan("disk-standstill", false));

    expect(violations[0]?.type).toBe("false-alarm");
  });
});

test("few seeds have long faults, on a small volume, and none whose load is prescribed", () => {
  const wishes = { membersMin: 2, membersMax: 5 };
  const seeds = Array.from({ length: 400 }, (_, seed) => BigInt(seed));
  const isWithLong = ({ faults }: RunPlan): boolean => faults.some(({ kind }) => isLong(kind));

  const long = seeds.map((seed) => planRun(seed, wishes)).filter(isWithLong);

  expect(long.length).toBeGreaterThan(10);
  expect(long.length).toBeLessThan(40);
  expect(long.every(({ config }) => config.volume.sizeMiB < 64)).toBe(true);
  expect(long.map(({ seed }) => planRun(seed, { ...wishes, objects: "store" })).filter(isWithLong)).toEqual(
    [],
  );
});

/** How a toy is down. */
interface Ruin {
  /** What its errors tell to run. */
  readonly advice: string;
  /** The one command that ends the state. */
  readonly cure: string;
  /** What any other command tells to run; without it, those succeed. */
  readonly refusal?: string;
  /** True: only writes fail. */
  readonly opens?: boolean;
}

/** Is down from the first death of a process on. */
class RuinedToy extends ToyCluster {
  readonly commands: string[] = [];
  readonly #ruin: Ruin;
  #state: "whole" | "down" | "cured" = "whole";

  constructor(ruin: Ruin) {
    super();
    this.#ruin = ruin;
  }

  override async open(options: OpenOptions): Promise<ClusterMember> {
    const refuse = (): void => {
      if (this.#state === "down") throw new DownError(this.#ruin.advice);
    };
    options.process.onState(() => {
      if (this.#state === "whole") this.#state = "down";
    });
    if (this.#ruin.opens !== true) refuse();
    const member = await super.open(options);
    return {
      ...member,
      put: (key, value) =>
        Promise.resolve()
          .then(refuse)
          .then(() => member.put(key, value)),
    };
  }

  runCommand({ text }: OperatorCommand): Promise<void> {
    const { cure, refusal } = this.#ruin;
    this.commands.push(text);
    if (text === cure) this.#state = "cured";
    else if (refusal !== undefined) return Promise.reject(new DownError(refusal));
    return Promise.resolve();
  }
}

function runToy(cluster: RuinedToy, kind: FaultKind = "crash-loop"): Promise<ScenarioResult> {
  return runPlan(planOf(kind, 1000), { cluster, livenessMs: 10_000 });
}

function runReal(
  { MemberCluster, runPlan: run }: Pick<Simulator, "MemberCluster" | "runPlan">,
  plan: RunPlan,
): Promise<ScenarioResult> {
  return run(plan, { cluster: new MemberCluster() });
}

/** Three voters without a fence agent, and one fault. */
function planOf(kind: FaultKind, lastsMs: number): RunPlan {
  const { seed, config } = planRun(1n, { membersMin: 3, membersMax: 3, faults: ["crash-loop"] });
  const atMs = 1500;
  return {
    seed,
    config: {
      ...config,
      voterCount: 3,
      hasMixedTimes: false,
      volume: { ...config.volume, isFenced: false, isRenewed: false, votes: 1, termsMax: 256 },
      device: { ...config.device, isLocal: false },
      chaosMs: atMs + lastsMs,
    },
    faults: [{ id: kind, kind, atMs, lastsMs, choice: 0 }],
  };
}

/** It outlasts the time in which the judge lets waits adapt, or calls wait. */
function slowPlan(kind: FaultKind, isOneHost: boolean): RunPlan {
  const plan = planRun(1n, { membersMin: 3, membersMax: 3, faults: [kind], chaosMs: 15_000 });
  return { ...plan, config: { ...plan.config, isOneHost } };
}

/** The choice 0 is the shape in which no host reaches another. */
function allApart(): RunPlan {
  return planOf("long-partition", 40_000);
}
