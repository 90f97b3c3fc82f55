/*
 * `holdfast fence`: lists the quarantine, and records an operator's promise that a member can never write again.
 */
import { hostname, userInfo } from "node:os";
import { hexId, pathOperand, suggestedCommand } from "@holdfast/environment/internal";
import type { EndsChoice, EndsReport, UnconfirmedProcess } from "@holdfast/member/internal";
import { counted } from "@holdfast/monitoring";
import { isMemberAddress } from "@holdfast/remote";
import { formatBlocks, tableLines, UsageError } from "@holdfast/text";
import type { QuarantineStatus, StatusReply } from "@holdfast/volume";
import type { CommandAccess } from "@holdfast/volume-node";
import { withEnding } from "../ending.ts";
import { print, printWarning } from "../output/output.ts";
import { type ReachOptions, superForCommand, withAccess, withRunningMember } from "../reach/reach.ts";
import { type ProcessRow, processRows } from "./process-rows.ts";

/** The member to fence. */
export interface FenceCommand {
  readonly url: string;
  /** The ids of a process's members as `status` prints them, with commas between. If undefined, the quarantine is listed. */
  readonly rid: string | undefined;
  /** The operator has confirmed the promise. */
  readonly isConfirmed: boolean;
  /** Fence the member even if it is connected. */
  readonly isForced: boolean;
  /** The operator promises that the process has ended. */
  readonly hasEnded: boolean;
  readonly isJson: boolean;
}

/** Lists the quarantine, or fences a member. */
export async function runFence(command: FenceCommand, reach: ReachOptions): Promise<void> {
  if (command.rid === undefined) return await list(command, reach);
  const rids = [...new Set(command.rid.split(",").map(parseRid))];
  if (!command.isConfirmed) throw new UsageError(promiseOf(rids));
  for (const [index, rid] of rids.entries()) await fence(command, [rid, ...rids.slice(index + 1)], reach);
}

/** Several members to fence. */
export interface FenceManyCommand extends Pick<FenceCommand, "url" | "isConfirmed" | "hasEnded" | "isJson"> {
  /** Undefined means any host. */
  readonly hostName: string | undefined;
  /** List the members without fencing them. */
  readonly isListing: boolean;
}

/** Fences all members that show no sign of life, or those of one host, and lists them. */
export async function runFenceMany(command: FenceManyCommand, reach: ReachOptions): Promise<void> {
  const { url, hostName, isConfirmed, hasEnded, isJson } = command;
  if (isMemberAddress(url))
    throw new UsageError("--absent and --host need the volume itself, not a member's address");
  const choice: EndsChoice = hostName === undefined ? { type: "absent" } : { type: "host", hostName };
  if (!isConfirmed) return await showChosen(command);
  const { fenced, living, shortage } = await confirm(url, { choice, hasEnded }, reach);
  const blocks = fenced.reduce((sum, end) => sum + (end.isReleased ? end.blocks : 0), 0);
  await print(isJson, { url, blocks, fenced, living, hasRoom: shortage === undefined }, [
    `fenced ${counted(fenced.length, "member")}: ${formatBlocks(blocks)} came back`,
    ...processLines(fenced, ({ isReleased }) => (isReleased ? "" : WAITS_FOR_ROOM)),
    ...(living.length === 0 ? [] : ["alive, and not fenced:", ...processLines(living, () => "")]),
  ]);
  if (hostName !== undefined && fenced.length + living.length === 0)
    printWarning(isJson, `the volume records no unconfirmed member of the host "${hostName}"`);
}

interface OperatorPromise {
  readonly choice: EndsChoice;
  readonly laterRids?: readonly bigint[];
  readonly hasEnded: boolean;
}

/** Longest name that a record keeps. */
const OPERATOR_LENGTH_MAX = 100;

const WAITS_FOR_ROOM = "its blocks come back when there is room to replay its journal";

async function showChosen({ url, hostName, isListing, hasEnded, isJson }: FenceManyCommand): Promise<void> {
  const recorded = await (await import("./fence-ends.ts")).absentOn(url);
  const absent = recorded.filter((other) => (hostName ?? other.hostName) === other.hostName);
  if (isListing || !isJson)
    await print(isJson, { url, absent }, [
      `absent  ${counted(absent.length, "member")}`,
      ...absentLines(absent),
    ]);
  if (isListing) return;
  const choice = hostName === undefined ? ["--absent"] : ["--host", hostName];
  const again = suggestedCommand([
    "holdfast",
    "fence",
    pathOperand(url),
    ...choice,
    ...(hasEnded ? ["--ended"] : []),
    "--yes",
  ]);
  throw new UsageError(
    `by fencing ${counted(absent.length, "member")} you promise that none can ever write to this volume again: each process has ended, ` +
      "or its host is off or cut off from the device, and none of its writes is still in flight. If that is wrong, data will be " +
      `destroyed. Nothing was done; to promise it, run "${again}"`,
  );
}

function list({ url, isJson }: FenceCommand, reach: ReachOptions): Promise<void> {
  const show = async (access: CommandAccess): Promise<void> => {
    const status = await access.status();
    const { quarantinedBlocks, isQuarantineAlarming } = status;
    // Without a server, dead members are not evicted, and their blocks do not reach the quarantine.
    const recorded =
      access.via === "volume at rest" ? await (await import("./fence-ends.ts")).absentOn(url) : [];
    const listed = new Set(status.quarantine.map(({ rid }) => rid));
    const absent = recorded.filter(({ rid }) => !listed.has(rid));
    // Nor does a server evict a member of which nothing is needed.
    const away = status.members.filter(
      ({ rid, isAway }) => isAway && status.server !== 0n && !listed.has(rid),
    );
    await print(
      isJson,
      {
        url,
        quarantinedBlocks: Number(quarantinedBlocks),
        isQuarantineAlarming,
        quarantine: quarantineDocument(status),
        ...(absent.length === 0 ? {} : { absent }),
      },
      [
        ...quarantineLines(status),
        ...(absent.length === 0 ? [] : ["also absent", ...absentLines(absent)]),
        ...(away.length === 0 ? [] : ["also away, paused or dead, and not evicted yet"]),
        ...away.map(({ rid, name }) => `  ${hexId(rid)}  ${name}`),
      ],
    );
  };
  return withAccess(url, reach, show, "listing");
}

/** Fences the first of these members. */
async function fence(
  { url, isForced, hasEnded, isJson }: FenceCommand,
  [rid, ...laterRids]: readonly [bigint, ...bigint[]],
  reach: ReachOptions,
): Promise<void> {
  const hasExited = async (): Promise<boolean> =>
    !isMemberAddress(url) && (await (await import("./fence-ends.ts")).hasExitedOn(url, rid));
  const answered = await withRunningMember(url, reach, async (access) => ({
    ...(await access.fence({
      rid,
      force: isForced,
      hasEnded: hasEnded || (await hasExited()),
      operator: operator(),
    })),
    via: access.via,
  }));
  const { blocks, wasMember, via } =
    answered ??
    (await fenceAlone(url, { choice: { type: "member", rid, isForced }, hasEnded, laterRids }, reach));
  const outcome = wasMember && blocks === 0 ? WAITS_FOR_ROOM : `${formatBlocks(blocks)} came back`;
  await print(isJson, { url, rid, blocks, wasMember, via }, [
    `fenced ${hexId(rid)}: ${wasMember ? "evicted it; " : ""}${outcome}`,
  ]);
}

async function fenceAlone(
  url: string,
  promise: OperatorPromise,
  reach: ReachOptions,
): Promise<{ readonly blocks: number; readonly wasMember: boolean; readonly via: CommandAccess["via"] }> {
  const [end] = (await confirm(url, promise, reach)).fenced;
  return {
    blocks: end?.isReleased === true ? end.blocks : 0,
    wasMember: end?.wasMember === true,
    via: "own membership",
  };
}

async function confirm(url: string, promise: OperatorPromise, reach: ReachOptions): Promise<EndsReport> {
  const found = await superForCommand(url, reach);
  const { confirmOn } = await import("./fence-ends.ts");
  const report = await withEnding((signal) =>
    confirmOn({ ...reach, ...promise, url, found, operator: operator() }, signal),
  );
  if (report.shortage !== undefined)
    printWarning(reach.isJson, `no member can join yet: ${report.shortage.message}`);
  return report;
}

function absentLines(absent: readonly UnconfirmedProcess[]): readonly string[] {
  return processLines(absent, ({ isMember }) => (isMember ? "still a member" : "not confirmed dead"));
}

function processLines<T extends Omit<UnconfirmedProcess, "isMember" | "isVoting">>(
  processes: readonly T[],
  noteOf: (process: T) => string,
): readonly string[] {
  const rows = processRows(processes, noteOf).map((other) => [
    idsOf(other.rids),
    formatBlocks(other.blocks),
    other.hostName === "" ? "host unknown" : `host ${other.hostName}, process ${other.pid}`,
    other.name,
    noteOf(other),
  ]);
  return tableLines(rows).map((line) => `  ${line}`);
}

/** The owners of blocks in quarantine, with counts as JSON numbers. */
export function quarantineDocument({ quarantine }: Pick<StatusReply, "quarantine">): readonly object[] {
  return quarantine.map((owner) => ({ ...owner, sinceMs: Number(owner.sinceMs) }));
}

/** One line for each process that has blocks in quarantine. */
export function quarantineLines(status: StatusReply): readonly string[] {
  const { quarantine, quarantinedBlocks, totalBlocks, isQuarantineAlarming } = status;
  if (quarantinedBlocks === 0n) return ["quarantine  empty"];
  const sum = `${formatBlocks(quarantinedBlocks)} of ${formatBlocks(totalBlocks)}`;
  const alarm = isQuarantineAlarming ? ": more than a tenth, fence dead members" : "";
  return [`quarantine  ${sum}${alarm}`, ...processRows(quarantine, stateOf).map(ownerLine)];
}

function ownerLine(owner: ProcessRow<QuarantineStatus>): string {
  const { rids, blocks, name, sinceMs } = owner;
  const since = sinceMs === 0n ? "" : `, gone since ${new Date(Number(sinceMs)).toISOString()}`;
  return `  ${idsOf(rids)}  ${formatBlocks(blocks)}  ${name || namelessText(owner)}${since}, ${stateOf(owner)}`;
}

function stateOf({ isMember, evidence, problem, livesHere }: QuarantineStatus): string {
  const unconfirmed =
    livesHere === true ? "not confirmed dead: it lives on the server's host" : "not confirmed dead";
  const state = isMember ? "still a member" : evidence === "none" ? unconfirmed : `confirmed by ${evidence}`;
  return problem === "" ? state : `${state}; the fence agent: ${problem}`;
}

function idsOf(rids: readonly bigint[]): string {
  return rids.map(hexId).join(",");
}

/** The name is recorded at the join. An owner without a name either never joined or gave none. */
function namelessText({ hostName, pid, isMember }: QuarantineStatus): string {
  const what = isMember ? "a member without a name" : "a former server that recorded no name";
  return hostName === "" ? `${what} and no host` : `${what}, process ${pid} of the host ${hostName}`;
}

function promiseOf(rids: readonly bigint[]): string {
  return (
    `by fencing ${idsOf(rids)} you promise that it can never write to this volume again: its process has ended, or its host is off or ` +
    "cut off from the device, and none of its writes is still in flight. If that is wrong, data will be destroyed. " +
    "Nothing was done; add --yes to promise it"
  );
}

function parseRid(text: string): bigint {
  if (!/^(0x)?[0-9a-f]{1,16}$/i.test(text))
    throw new UsageError(
      `"${text}" is not a member id: give the 16 hexadecimal digits that "holdfast status" prints`,
    );
  return BigInt(text.startsWith("0x") ? text : `0x${text}`);
}

function operator(): string {
  let user = `user ${process.getuid?.() ?? ""}`;
  try {
    user = userInfo().username;
  } catch {
    // In a container a user id may have no name. The number is used instead.
  }
  return `${user}@${hostname()}`.slice(0, OPERATOR_LENGTH_MAX);
}
