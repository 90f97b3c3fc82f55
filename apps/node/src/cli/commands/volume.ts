/*
 * Commands on the volume as a whole: mkfs, status.
 */
import { devicePath, warnOfMount } from "@holdfast/block-device/internal";
import { hexId } from "@holdfast/environment/internal";
import {
  durabilityOf,
  durabilityText,
  fullnessWarnings,
  givenLabel,
  healthOf,
  hungWarnings,
  isUnfinishedCopy,
  readContents,
  textOf,
} from "@holdfast/monitoring";
import { describeDatasets, measureSpace } from "@holdfast/remote";
import { formatBlocks, formatSize } from "@holdfast/text";
import { copyOnWriteOf, defaultName, makeVolumeBy, noticeLog } from "@holdfast/volume-node";
import { longWaitText, type MemberStatus, type StatusReply } from "@holdfast/volume/internal";
import { sourceOfAccess } from "../reach/queue-source.ts";
import { interruptible } from "../ending.ts";
import { healthLines } from "../output/health-text.ts";
import { print, printWarning } from "../output/output.ts";
import { Progress } from "../output/progress.ts";
import { servedDocument, servedLines } from "../output/served-text.ts";
import { type ReachOptions, withReadAccess } from "../reach/reach.ts";
import { holderLines } from "./df.ts";
import { quarantineDocument, quarantineLines } from "./fence.ts";

/** The input of `mkfs`. */
export interface MkfsCommand {
  readonly url: string;
  readonly sizeBytes: bigint | undefined;
  readonly label: string;
  readonly votes: number;
  readonly isForced: boolean;
  readonly isJson: boolean;
}

/** Formats a file or a device. */
export async function runMkfs(command: MkfsCommand): Promise<void> {
  const { url, sizeBytes, label, votes, isForced, isJson } = command;
  const progress = new Progress({ mayRedraw: true });
  const made = await interruptible((signal) =>
    makeVolumeBy(url, {
      signal,
      ...(sizeBytes === undefined ? {} : { sizeBytes }),
      label,
      votes,
      force: isForced,
      onProgress: (share) => {
        const percent = Math.round(share * 100);
        progress.show(`mkfs: ${percent} of 100 (${percent} %)`);
      },
    }),
  ).finally(() => progress.end());
  const bytes = made.blockCount * 4096n;
  const path = devicePath(url);
  const copies = path === undefined ? undefined : await copyOnWriteOf(path);
  await print(
    isJson,
    { url, fsid: made.fsid, label, votes, sizeBytes: Number(bytes), terms: made.termsMax },
    [
      `made volume ${hexId(made.fsid)} on ${url}: ${formatSize(bytes)}, ${made.termsMax} terms, ${votes} ${votes === 1 ? "vote" : "votes"}`,
      ...(copies?.isCopied === false ? [copies.text] : []),
    ],
  );
  if (copies?.isCopied === true) printWarning(isJson, copies.text);
  const notices = noticeLog(url, (message) => printWarning(isJson, message));
  await warnOfMount(url, notices);
}

/** The input of `status`. */
export interface StatusCommand {
  readonly url: string;
  readonly showsSpace: boolean;
  /** Also show details for the operator of a cluster, such as terms and votes. */
  readonly showsDetails: boolean;
}

const UNFINISHED =
  'The volume holds an unfinished restore or first copy: wait for its "holdfast replicate", or run that command again.';

/** Prints the status of the volume. */
export async function runStatus(
  { url, showsSpace, showsDetails }: StatusCommand,
  reach: ReachOptions,
): Promise<void> {
  await withReadAccess(url, reach, async (access, _signal, { fsid, label }) => {
    const status = await access.status();
    const space = showsSpace ? await access.call(measureSpace, { isExact: false }) : undefined;
    const warnings = warningsOf(status, url);
    const source = sourceOfAccess(access);
    const { infos } = await access.call(describeDatasets, { name: undefined, recursive: true });
    const { problems, ...contents } = await readContents({
      ...source,
      datasets: () => Promise.resolve(infos),
    });
    const isUnfinished = infos.some((info) => info.name === "main" && isUnfinishedCopy(info));
    const whole = healthOf(status, url, {
      ...contents,
      problems: isUnfinished ? [UNFINISHED, ...problems] : problems,
    });
    // This command does not count as one of the user's processes.
    const health = { ...whole, processes: whole.processes.filter((process) => !isOwn(process)) };
    const members = status.members.filter((member) => !isOwn(member));
    const name = givenLabel(label) === "" ? "" : ` "${label}"`;
    const state = { ...numbers(status), ...health, warnings };
    await print(reach.isJson, { url, fsid, label, ...state, space, via: access.via }, [
      ...healthLines(health, Date.now()),
      "",
      `volume    ${hexId(fsid)}${name} on ${url}, format ${status.formatVersion}`,
      ...(showsDetails ? detailLines(status) : []),
      ...warnings.map((message) => `warning   ${message}`),
      ...(showsDetails ? servedLines(status.served) : []),
      `members   ${members.length}`,
      ...members.map(
        (member) =>
          `  ${hexId(member.rid)}  ${member.name}${member.isVoter ? "" : ", no voter"}${stateOf(member)}`,
      ),
      ...(space === undefined ? [] : ["", ...holderLines(space)]),
    ]);
  });
}

function detailLines(status: StatusReply): readonly string[] {
  const server = status.members.find(({ rid }) => rid === status.server);
  return [
    `server    ${serverText(status, server)}`,
    `terms     ${termsText(status)}`,
    `votes     ${votesText(status)}`,
    `space     ${formatBlocks(status.freeBlocks)} free of ${formatBlocks(status.totalBlocks)}, ${formatBlocks(status.quarantinedBlocks)} in quarantine`,
    `kept      ${formatBlocks(status.reservedBlocks)} of the free space, only for deletions and compaction`,
    `used      ${usesText(status)}`,
    ...(status.quarantinedBlocks === 0n ? [] : quarantineLines(status)),
    `segments  ${segmentsText(status)}`,
  ];
}

function warningsOf(status: StatusReply, url: string): readonly string[] {
  const { damage, longWait, slowDeviceMs } = status;
  const slow = `The device is slow: a request of the server takes ${slowDeviceMs} ms, so calls and a fail-over take longer.`;
  return [
    ...(damage?.messages ?? []),
    ...fullnessWarnings(status, url),
    ...(longWait === undefined ? [] : [longWaitText(longWait, url)]),
    ...(slowDeviceMs === undefined ? [] : [slow]),
    ...hungWarnings(status).map(textOf),
  ];
}

function serverText({ server, term, release }: StatusReply, member: MemberStatus | undefined): string {
  if (server === 0n)
    return `none, no process has the volume open; the last one was Holdfast ${release}, from election ${term}`;
  return `${hexId(server)} ${member?.name ?? ""} since election ${term}, Holdfast ${release}${isOwn(member) ? OWN : ""}`;
}

/** A command that elects itself uses up a term each time. */
const OWN = ', this command itself, since no other member serves: keep a member running ("holdfast run")';

function isOwn(server: { readonly name: string } | undefined): boolean {
  return server?.name === defaultName();
}

/** How far the terms are used up; with advice from 95 % on, since up to 88 % are normal before a bank is prepared. */
function termsText({
  server,
  termsUsed,
  termsMax,
}: Pick<StatusReply, "server" | "termsUsed" | "termsMax">): string {
  const isPlenty = server === 0n || 100 * termsUsed < 95 * termsMax;
  const advice = isPlenty
    ? "; each election of a server uses one"
    : "; fence the servers that died, or stop all members for a moment";
  return `${termsUsed} of ${termsMax} used (${Math.floor((100 * termsUsed) / termsMax)} %)${advice}`;
}

function stateOf(member: MemberStatus): string {
  const durability = member.relaxed === undefined ? "" : `, ${durabilityText(durabilityOf(member))}`;
  return `${durability}${membershipOf(member)}${member.livesHere === true ? "; its process is paused or slow" : ""}`;
}

function membershipOf({ isEvicted, isAway, isConnected }: MemberStatus): string {
  if (isEvicted) return ", evicted: its locks wait until its journal is replayed";
  if (isAway) return ", away: evicted as soon as something that it holds is needed";
  return isConnected ? "" : ", not connected";
}

/** The number of voters that must agree, and whether enough are connected. */
function votesText({ votes, members, server }: Pick<StatusReply, "votes" | "members" | "server">): string {
  const voters = members.filter(
    ({ isVoter, isConnected, livesHere }) => isVoter && (isConnected || livesHere === true),
  ).length;
  if (voters >= votes || server === 0n) return String(votes);
  return `${votes}, and ${voters === 1 ? "1 voter is" : `${voters} voters are`} connected: if this server stops, no other can be elected; start more members`;
}

function segmentsText({ levels, snapshotSegments }: StatusReply): string {
  const parts = levels.map((count, level) => `level ${level}: ${count}`);
  if (snapshotSegments > 0) parts.push(`set aside: ${snapshotSegments}`);
  return parts.join(", ") || "none";
}

/** The use of the space that is neither free nor in quarantine. */
function usesText({
  itemBlocks,
  snapshotBlocks,
  stagedBlocks,
  objectBlocks,
  journalBlocks,
  grantedBlocks,
  metadataBlocks,
}: StatusReply): string {
  return [
    `items ${formatBlocks(itemBlocks - snapshotBlocks - stagedBlocks)}`,
    ...(snapshotBlocks > 0n ? [`set aside for snapshots ${formatBlocks(snapshotBlocks)}`] : []),
    ...(stagedBlocks > 0n ? [`staged ${formatBlocks(stagedBlocks)}`] : []),
    ...(objectBlocks > 0n ? [`objects ${formatBlocks(objectBlocks)}`] : []),
    `journals ${formatBlocks(journalBlocks)}`,
    `given to members ${formatBlocks(grantedBlocks)}`,
    `metadata ${formatBlocks(metadataBlocks)}`,
  ].join(", ");
}

/** Counts as numbers; identities stay bigint and are printed as hexadecimal. */
function numbers(status: StatusReply): object {
  return {
    ...status,
    term: Number(status.term),
    freeBlocks: Number(status.freeBlocks),
    reservedBlocks: Number(status.reservedBlocks),
    itemBlocks: Number(status.itemBlocks),
    snapshotBlocks: Number(status.snapshotBlocks),
    stagedBlocks: Number(status.stagedBlocks),
    objectBlocks: Number(status.objectBlocks),
    journalBlocks: Number(status.journalBlocks),
    grantedBlocks: Number(status.grantedBlocks),
    metadataBlocks: Number(status.metadataBlocks),
    quarantinedBlocks: Number(status.quarantinedBlocks),
    quarantine: quarantineDocument(status),
    damage: status.damage,
    served: servedDocument(status.served),
    totalBlocks: Number(status.totalBlocks),
    manifestVersion: Number(status.manifestVersion),
  };
}
