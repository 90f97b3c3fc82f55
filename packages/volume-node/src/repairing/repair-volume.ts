/* Checks a volume, and discards the lost data of its damaged segments and objects. */
import type { CheckOptions, CheckReport, DamagedObject, Finding } from "@holdfast/check";
import {
  checkBoolean,
  checkFunction,
  checkLive,
  checkSignal,
  DeviceError,
  HoldfastError,
  optionsOf,
} from "@holdfast/environment/internal";
import { COLLECTION_DEFINITIONS } from "@holdfast/item-store/internal";
import { portOf } from "@holdfast/datasets/internal";
import type { DamageCalls, Member } from "@holdfast/member/internal";
import type { DatasetLoss, SegmentLoss } from "@holdfast/volume";
import { ObjectDamagedError } from "@holdfast/object-store";
import { namesFailure, namesLoss } from "./named-loss.ts";
import type { RepairOptions, RepairReport } from "./repair-types.ts";

/** The volume to repair. */
export interface RepairParts {
  readonly member: Pick<Member, "dataset" | "objects"> & { readonly damage: DamageCalls };
  readonly check: (options: CheckOptions) => Promise<CheckReport>;
}

/** The keys that one transaction deletes. Even the longest keys stay far below its size limit. */
const DELETED_AT_ONCE = 32;

const NO_LOSS: SegmentLoss = { rowCount: 0, itemCount: 0, losses: [] };

const NOT_AS_CHECKED =
  "reads now fail in blocks that the check has not named, so nothing was discarded: check the path to the device, and run the repair again";

const STILL_READABLE =
  "the object was kept because it can be read now, perhaps only from the page cache: get it and put it again at once";

/** Checks a volume and discards the data that was lost in damaged blocks. It implements `Volume.repair`. */
export async function repairVolume(
  { member, check }: RepairParts,
  given: RepairOptions | undefined,
): Promise<RepairReport> {
  const checks = { dryRun: checkBoolean, onProgress: checkFunction, signal: checkSignal };
  const { dryRun = false, onProgress, signal } = optionsOf<RepairOptions>(given, checks);
  checkLive(signal, "the repair");
  const report = await check({ onProgress, signal });
  // This is the last point at which the repair can be cancelled. Once it has discarded data, the list of losses must
  // reach the caller.
  checkLive(signal, "the repair");
  const damage = report.findings.filter(({ severity }) => severity === "damage");
  const repair = new Repair(member, dryRun);
  await repair.segments(damage.filter(({ part }) => part === "segment"));
  await repair.objects(damage.filter(({ part }) => part === "object"));
  const { segmentsCount, items, removed: objects } = repair;
  const remaining = [
    ...repair.remaining,
    ...damage.filter(({ part }) => part !== "segment" && part !== "object"),
  ];
  if (report.damageCount > damage.length)
    remaining.push({
      severity: "damage",
      part: "device",
      message: `${report.damageCount - damage.length} more places are damaged than one check lists`,
      remedy: "run the repair again",
    });
  const isSound = remaining.length === 0 && !(dryRun && segmentsCount + objects.length > 0);
  return { isSound, segmentsCount, items, objects, remaining };
}

class Repair {
  segmentsCount = 0;
  readonly items: DatasetLoss[] = [];
  readonly removed: DamagedObject[] = [];
  readonly remaining: Finding[] = [];
  readonly #member: RepairParts["member"];
  readonly #isDry: boolean;

  constructor(member: RepairParts["member"], isDry: boolean) {
    this.#member = member;
    this.#isDry = isDry;
  }

  async segments(findings: readonly Finding[]): Promise<void> {
    const { damage } = this.#member;
    const segments = await damage.segmentsAt(findings.map(({ block }) => block ?? -1));
    for (const [index, finding] of findings.entries()) {
      const segment = segments[index];
      const listed = segment === undefined ? undefined : await damage.examine(segment);
      // Skip the finding if its block no longer belongs to a segment: the server may just have rewritten that segment.
      if (listed === undefined && !(await damage.isInSegment(finding.block ?? -1))) continue;
      if (segment === undefined) {
        // The damaged segment belongs to an unfinished receive, so the finding is reported as not repaired.
        this.remaining.push(finding);
        continue;
      }
      // The check has found damage, but the server may list no loss because it can read the whole segment from the page
      // cache. The segment is rewritten anyway, to save that last good copy.
      const loss = listed ?? NO_LOSS;
      let problem = loss.problem ?? (namesLoss(finding, loss) ? undefined : NOT_AS_CHECKED);
      if (!this.#isDry) problem ??= await damage.repair(segment, loss);
      if (problem !== undefined) this.remaining.push({ ...finding, remedy: problem });
      else {
        this.segmentsCount += 1;
        for (const lost of loss.losses) this.items.push(lost);
      }
    }
    if (this.#isDry) return;
    for (const loss of this.items)
      await this.#deleteAnew(loss).catch((error: unknown) => this.#notTold(loss, error));
  }

  async objects(findings: readonly Finding[]): Promise<void> {
    for (const finding of findings) {
      const { object } = finding;
      if (object === undefined) this.remaining.push(finding);
      else if (await this.#remove(finding, object)) this.removed.push(object);
    }
  }

  /**
   * Deletes each lost key again, unless it was written meanwhile. A replica learns only of changes after its base
   * snapshot, and could otherwise keep the lost value (V21 in docs/internals/protocols/damage.md).
   */
  async #deleteAnew({ dataset: name, keys, isLive }: DatasetLoss): Promise<void> {
    if (!isLive || keys.length === 0) return;
    const dataset = await this.#member.dataset(name);
    const { isReadOnly, isReceiving } = await dataset.info();
    if (isReadOnly || isReceiving) return;
    for (let from = 0; from < keys.length; from += DELETED_AT_ONCE)
      await dataset.transaction(async (transaction) => {
        // A collection accepts only the writes of transactions that have read its index definitions.
        if (portOf(dataset).holdsCollection) await transaction.get(COLLECTION_DEFINITIONS);
        for (const key of keys.slice(from, from + DELETED_AT_ONCE))
          if ((await transaction.get(key)) === undefined) transaction.delete(key);
      });
  }

  /** Adds a warning that replicas may miss the loss. The keys are already discarded, so throwing would lose the report. */
  #notTold({ dataset }: DatasetLoss, error: unknown): void {
    if (!(error instanceof HoldfastError)) throw error;
    this.remaining.push({
      severity: "warning",
      part: "segment",
      message: `replicas of "${dataset}" may not learn of its lost keys: ${error.message}`,
      remedy: "delete the listed keys, or write them again",
    });
  }

  /** Removes a damaged object. False if the object is gone, or does not fail as the finding says. */
  async #remove(finding: Finding, { store: storeName, name, start, end }: DamagedObject): Promise<boolean> {
    const store = await this.#member.objects(storeName, { create: false });
    const version = (await store.stat(name))?.version;
    if (version === undefined) return false;
    try {
      for await (const bytes of store.stream(name, { version, start, end })) void bytes;
      this.remaining.push({ ...finding, remedy: STILL_READABLE });
      return false;
    } catch (error) {
      if (
        !(error instanceof ObjectDamagedError) &&
        !(error instanceof DeviceError && error.code === "ERR_HOLDFAST_DEVICE_READ")
      )
        throw error;
      if (!namesFailure(finding, error)) {
        this.remaining.push({ ...finding, remedy: NOT_AS_CHECKED });
        return false;
      }
    }
    return this.#isDry || (await store.delete(name, { ifVersion: version }));
  }
}
