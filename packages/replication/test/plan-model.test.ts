/*
 * Plans against a model of both sides. The receiver of the model is strict: it takes a stream only where a real one would, and it has no
 * call that destroys a snapshot. Random histories of snapshots, bookmarks, renames, losses and cut streams come before each plan.
 */
import type { DatasetVersion, PartialReceive, TransferStep } from "@holdfast/environment";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { type DatasetPlan, type PlanInput, planDataset } from "../src/index.ts";
import { summary } from "./histories.ts";

/** Histories to try; more of them find rarer cases: RUNS=100000. */
const numRuns = Number(process.env["RUNS"] ?? 1000);
const seed = Number(process.env["SEED"] ?? 20_261_221);

/** What kind of receiver it is, and what is wanted of it. */
type Setting = Pick<PlanInput, "initial" | "intermediate" | "baseIsNewest" | "ranges"> & {
  readonly filters: boolean;
};

/** What happens between plans. `pick` chooses one of what there is. */
interface Happening {
  readonly type:
    | "snapshot"
    | "bookmark"
    | "lose-at-sender"
    | "rename"
    | "copy"
    | "lose-at-receiver"
    | "bookmark-at-receiver"
    | "snapshot-at-receiver"
    | "replicate"
    | "replicate-until-cut";
  readonly pick: number;
}

/** A dataset on one side. */
class Side {
  versions: DatasetVersion[] = [];
  #order: bigint;

  constructor(firstOrder: bigint) {
    this.#order = firstOrder;
  }

  get snapshots(): DatasetVersion[] {
    return this.versions.filter(({ kind }) => kind === "snapshot");
  }

  add(guid: string, name: string): void {
    this.#order += 1n;
    this.versions.push({ kind: "snapshot", guid, order: this.#order, name, createdMs: 0 });
  }

  bookmark(version: DatasetVersion | undefined): void {
    const isThere = this.versions.some(({ kind, guid }) => kind === "bookmark" && guid === version?.guid);
    if (version === undefined || isThere) return;
    // Kept in the order of age, which a bookmark shares with its snapshot.
    this.versions.splice(this.versions.indexOf(version) + 1, 0, { ...version, kind: "bookmark" });
  }

  lose(version: DatasetVersion | undefined): void {
    this.versions = this.versions.filter((other) => other !== version);
  }

  has(guid: string): boolean {
    return this.snapshots.some((version) => version.guid === guid);
  }

  /** Rises from older to newer; a copy is as old as its original. */
  ageOf(guid: string): number {
    return this.versions.findIndex((version) => version.guid === guid);
  }
}

class World {
  readonly #setting: Setting;
  readonly #sender = new Side(1000n);
  #receiver: Side | undefined;
  #partial: PartialReceive | undefined;
  #made = 0;

  constructor(setting: Setting) {
    this.#setting = setting;
  }

  happen({ type, pick }: Happening): void {
    const sender = this.#sender;
    const receiver = this.#receiver;
    switch (type) {
      case "snapshot":
        return sender.add(this.#newGuid(), pick % 3 === 0 ? "manual" : "auto");
      case "bookmark":
        return sender.bookmark(picked(sender.snapshots, pick));
      case "lose-at-sender":
        return sender.lose(picked(sender.versions, pick));
      case "rename": {
        const version = picked(sender.versions, pick);
        sender.versions = sender.versions.map((other) =>
          other === version ? { ...other, name: `auto${pick}` } : other,
        );
        return;
      }
      case "copy": {
        // Only where several copies of a state are legal.
        const version = picked(sender.snapshots, pick);
        if (version && !this.#setting.baseIsNewest) sender.add(version.guid, "auto-copy");
        return;
      }
      case "lose-at-receiver":
        return receiver?.lose(picked(receiver.versions, pick));
      case "bookmark-at-receiver":
        return receiver?.bookmark(picked(receiver.snapshots, pick));
      case "snapshot-at-receiver":
        if (pick % 4 === 0) receiver?.add(this.#newGuid(), "written here");
        return;
      case "replicate":
        return this.replicate(undefined);
      case "replicate-until-cut":
        return this.replicate(pick);
    }
  }

  /** Plans and does the plan; if `cutAt` is given, only as many snapshots arrive, and half of the next one. */
  replicate(cutAt: number | undefined): void {
    const planned = this.plan();
    this.#checkVerdict(planned);
    if (planned.state === "in-sync" && planned.discardsPartial) this.#discardPartial();
    if (planned.state !== "steps") return;

    if (planned.discardsPartial) this.#discardPartial();
    this.#checkComplete(planned.steps);
    let left = cutAt === undefined ? Infinity : cutAt % 4;
    for (const step of planned.steps) {
      left = this.#receive(step, left);
      if (left < 0) return;
      // What a sender remembers after each step.
      this.#sender.bookmark(step.to);
    }
    expect(summary(this.plan())).toBe("in-sync");
  }

  plan(): DatasetPlan {
    return planDataset({
      ...this.#setting,
      sender: this.#sender.versions.toReversed(),
      receiver: this.#receiver?.versions,
      partial: this.#partial,
      isChosen: this.#isChosen,
    });
  }

  readonly #isChosen = ({ name }: DatasetVersion): boolean => !this.#setting.filters || name !== "manual";

  /** Compares the plan's state with what can be told without knowing how it is made. */
  #checkVerdict(planned: DatasetPlan): void {
    const received = this.#receiver?.snapshots ?? [];
    const isKnown = ({ guid }: DatasetVersion) => this.#sender.versions.some((other) => other.guid === guid);
    const canGoOn = this.#setting.baseIsNewest ? received.slice(-1).some(isKnown) : received.some(isKnown);
    const hasMissing = this.#sender.snapshots.some(
      (version) => this.#isChosen(version) && !received.some(({ guid }) => guid === version.guid),
    );
    if (canGoOn) {
      expect(["steps", "in-sync"]).toContain(planned.state);
      if (!hasMissing && this.#partial === undefined) expect(planned.state).toBe("in-sync");
      return;
    }
    if (received.length > 0) {
      const conflict = received.some(isKnown) ? ["diverged", "receiver-ahead"] : ["no-common"];
      expect(conflict).toContain(planned.state);
      if (!hasMissing) expect(planned.state).not.toBe("diverged");
      return;
    }
    expect(["steps", "nothing-to-send", "refused", "occupied"]).toContain(planned.state);
    if (!hasMissing && this.#partial === undefined) expect(planned.state).toBe("nothing-to-send");
  }

  /** Where every chosen snapshot is wanted, none that is later than the base is missing. */
  #checkComplete([first, ...next]: readonly TransferStep[]): void {
    // A stream that goes on was planned for names and filters of another time.
    if (first?.from === undefined || first.partial || this.#setting.intermediate === "none") return;
    const base = this.#sender.ageOf(first.from.guid);
    const arriving = [first, ...next].flatMap(({ through, to }) => [...through, to]);
    const states = new Set([...arriving, ...(this.#receiver?.snapshots ?? [])].map(({ guid }) => guid));
    const later = this.#sender.snapshots.filter(
      (version) => this.#sender.ageOf(version.guid) > base && this.#isChosen(version),
    );
    expect(later.filter(({ guid }) => !states.has(guid))).toEqual([]);
  }

  /** Takes a stream as a real receiver does, or fails. Returns how many more snapshots may arrive; less than 0 after a cut. */
  #receive(step: TransferStep, left: number): number {
    const { from, through, to, partial } = step;
    expect(partial, "a stream begins anew only where none is kept").toEqual(this.#partial);
    this.#checkSent(step);
    if (from === undefined) {
      const isFree = this.#receiver === undefined || partial !== undefined;
      expect(isFree, "a whole stream needs a place that is free").toBe(true);
      this.#receiver ??= new Side(1n);
    } else if (this.#setting.baseIsNewest) {
      expect(this.#receiver?.snapshots.at(-1)?.guid, "the base is the newest").toBe(from.guid);
    } else {
      expect(this.#receiver?.has(from.guid), "the base is there").toBe(true);
    }

    let base = from;
    for (const version of [...through, to]) {
      if (left === 0) {
        this.#keepBeginning(base, version);
        return -1;
      }
      expect(this.#receiver?.has(version.guid), "nothing is transferred twice").toBe(false);
      this.#receiver?.add(version.guid, version.name);
      this.#partial = undefined;
      base = version;
      left -= 1;
    }
    return left;
  }

  /** The sender can make this stream. */
  #checkSent({ from, through, to }: TransferStep): void {
    const { versions, snapshots } = this.#sender;
    expect(snapshots).toContain(to);
    if (from === undefined) return expect(through).toEqual([]);
    expect(versions).toContain(from);
    expect(this.#sender.ageOf(from.guid)).toBeLessThan(this.#sender.ageOf(to.guid));
    if (through.length === 0) return;
    expect(from.kind).toBe("snapshot");
    expect(through).toEqual(snapshots.filter(({ order }) => order > from.order && order < to.order));
  }

  #keepBeginning(from: DatasetVersion | undefined, to: DatasetVersion): void {
    // Receivers like btrfs keep nothing, and a first transfer leaves no dataset then.
    if (this.#setting.baseIsNewest)
      this.#partial = { toGuid: to.guid, ...(from && { fromGuid: from.guid }), position: "half" };
    else if (from === undefined) this.#receiver = undefined;
  }

  #discardPartial(): void {
    expect(this.#partial).toBeDefined();
    // What a first transfer made goes with it.
    if (this.#partial?.fromGuid === undefined && this.#receiver?.snapshots.length === 0)
      this.#receiver = undefined;
    this.#partial = undefined;
  }

  #newGuid(): string {
    this.#made += 1;
    return `state${this.#made}`;
  }
}

function picked<T>(list: readonly T[], pick: number): T | undefined {
  return list[pick % list.length];
}

const happening: fc.Arbitrary<Happening> = fc.record({
  type: fc.oneof(
    { weight: 6, arbitrary: fc.constant("snapshot" as const) },
    { weight: 3, arbitrary: fc.constantFrom("replicate" as const, "replicate-until-cut" as const) },
    {
      weight: 4,
      arbitrary: fc.constantFrom(
        "bookmark" as const,
        "lose-at-sender" as const,
        "rename" as const,
        "copy" as const,
        "lose-at-receiver" as const,
        "bookmark-at-receiver" as const,
        "snapshot-at-receiver" as const,
      ),
    },
  ),
  pick: fc.nat(1000),
});

test.each([
  ["only from its newest snapshot, like ZFS", true],
  ["from any snapshot, like btrfs", false],
])(
  `each plan can be done, and leads to what was wanted, where a receiver goes on %s (SEED=${seed})`,
  async (_, baseIsNewest) => {
    const setting: fc.Arbitrary<Setting> = fc.record({
      initial: fc.constantFrom("newest" as const, "all" as const, "none" as const),
      intermediate: fc.constantFrom("all" as const, "none" as const),
      baseIsNewest: fc.constant(baseIsNewest),
      ranges: baseIsNewest ? fc.boolean() : fc.constant(false),
      filters: fc.boolean(),
    });

    await fc.assert(
      fc.property(setting, fc.array(happening, { maxLength: 40 }), (chosen, happenings) => {
        const world = new World(chosen);
        for (const next of happenings) world.happen(next);
        world.replicate(undefined);
        expect(world.plan().state).not.toBe("steps");
      }),
      { numRuns, seed },
    );
  },
  60_000 + numRuns,
);
