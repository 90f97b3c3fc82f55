/* Tells which moments of a bucket can be restored. A sender may add and prune files meanwhile, so a loss counts only if two listings show it. */
import { type History, isoTime, type Link, type Moment, type Piece } from "../format/names.ts";
import type { BucketAccess } from "../format/piece-file.ts";
import { branchId, branchTest } from "../history/branches.ts";
import { Chains, firstKeptNumber, listAll, momentsOf } from "../history/chains.ts";
import { lastInherited, lineageOf } from "../history/lineage.ts";
import { surveyAddress } from "../history/survey.ts";

/** Consecutive moments, of which all or none can be restored. */
export interface MomentRange {
  readonly isRestorable: boolean;
  /** The times of the moments in this range, oldest first. Never empty. */
  readonly timesMs: number[];
}

/** The moments of one history, or of one branch. */
export interface HistoryMoments {
  readonly id: string;
  /** A restore reads the "main" history, an "ancestor" for earlier times, and any "other" only on request. */
  readonly role: "main" | "ancestor" | "other";
  readonly link: Omit<Link, "after"> | undefined;
  readonly ranges: readonly MomentRange[];
  /** A message for each missing or damaged file. */
  readonly problems: readonly string[];
}

/** What reading has shown about the pieces of one listing. */
export interface Findings {
  readonly intact: readonly Piece[];
  readonly problems: readonly string[];
  readonly lacksObjects: (moment: Moment) => boolean;
}

/** Finds out which of the listed files of one history are damaged. */
export type Examine = (pieces: readonly Piece[]) => Promise<Findings>;

/** The histories of a bucket, oldest first. By default it reads no file, and takes each listed piece as intact. */
export async function listMoments(
  access: BucketAccess,
  examine: Examine = (intact) => Promise.resolve({ intact, problems: [], lacksObjects: () => false }),
): Promise<readonly HistoryMoments[]> {
  const { histories, main } = await surveyAddress(access);
  if (main === undefined) return [];
  const lineage = lineageOf(main.history, histories);
  const listed: HistoryMoments[] = [];
  for (const history of histories) {
    const role = history === main.history ? "main" : lineage.includes(history) ? "ancestor" : "other";
    const lookNow = async (): Promise<Look> =>
      await look(await listAll(access, history), examine, lastInherited(history, lineage));
    const first = await lookNow();
    const final = first.problems.size === 0 ? first : await lookNow();
    const problems = [...final.problems].filter((problem) => first.problems.has(problem));
    for (const [id, ranges] of linesOf(history, first, final))
      listed.push(
        id === history.id
          ? { id, role, link: history.link, ranges, problems }
          : { id, role: "other", link: { kind: "leaves", parent: history.id }, ranges, problems: [] },
      );
  }
  return listed;
}

/** The time of the newest moment that a restore can give without the choice of a history. */
export function newestRestorableMs(histories: readonly HistoryMoments[]): number | undefined {
  const ranges = histories.flatMap((history) => (history.role === "other" ? [] : history.ranges));
  return ranges.findLast(({ isRestorable }) => isRestorable)?.timesMs.at(-1);
}

/**
 * The ranges of restorable and unrestorable moments, by the id of the history or of its branch (the moments of a
 * superseded database).
 */
function linesOf(history: History, first: Look, final: Look): ReadonlyMap<string, readonly MomentRange[]> {
  const lines = new Map<string, MomentRange[]>([[history.id, []]]);
  for (const moment of final.moments) {
    const id = final.isOnBranch(moment) ? branchId(history, moment) : history.id;
    const ranges = lines.getOrInsert(id, []);
    const [isRestorable, last] = [final.gives(moment), ranges.at(-1)];
    const isBeingPruned = !isRestorable && first.gives(moment);
    if (isBeingPruned) continue;
    if (last?.isRestorable === isRestorable && (!isRestorable || final.hasStepTo(moment)))
      last.timesMs.push(moment.timeMs);
    else ranges.push({ isRestorable, timesMs: [moment.timeMs] });
  }
  return lines;
}

/** The moments and problems that one listing of a history shows. */
interface Look {
  readonly moments: readonly Moment[];
  readonly problems: ReadonlySet<string>;
  gives(moment: Moment): boolean;
  isOnBranch(moment: Moment): boolean;
  /** True if a step leads to the moment. If only a base leads to it, earlier moments may be gone without a trace. */
  hasStepTo(moment: Moment): boolean;
}

async function look(listed: readonly Piece[], examine: Examine, lastNumber: number): Promise<Look> {
  const first = firstKeptNumber(listed);
  const pieces = listed.filter(({ from, to }) => (from ?? to).number >= first);
  const { intact, problems, lacksObjects } = await examine(pieces);
  const [moments, chains] = [momentsOf(pieces), new Chains(intact)];
  const stored = new Set(pieces.map(({ to }) => to.name));
  const stepped = new Set(pieces.filter(({ level }) => level === "0").map(({ to }) => to.name));
  const isOnBranch = branchTest(
    pieces.filter(({ to }) => to.number <= lastNumber),
    lastNumber,
  );
  const missing = moments
    .filter(({ name }) => !stored.has(name))
    .map(
      ({ name, timeMs }) =>
        `the file of the moment ${isoTime(timeMs)} is missing; its name begins with ${name}`,
    );
  return {
    moments,
    problems: new Set([...problems, ...missing]),
    gives: (moment) => chains.reaches(moment) && !lacksObjects(moment),
    isOnBranch: (moment) => moment.number > lastNumber || isOnBranch(moment),
    hasStepTo: ({ name }) => stepped.has(name),
  };
}
