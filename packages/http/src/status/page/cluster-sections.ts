/* The summary, errors, members, elections and locks. */
import {
  backupStateText,
  counted,
  durabilityText,
  formatLatency,
  formatRate,
  type LockParty,
  type MemberOverview,
  type MemberRates,
  namesText,
  type Overview,
  sizeText,
} from "@holdfast/monitoring";
import { formatDuration, formatSize, timeText } from "@holdfast/text";
import { type Markup, markup, shownName } from "./markup.ts";
import { bar, list } from "./pictures.ts";

/** A browser redraws the page each second. */
const MEMBERS_SHOWN_MAX = 100;

/** Of the holders of one lock, and of its waiters. */
const PARTIES_SHOWN_MAX = 4;

/** The banner of a volume without problems. A member that is not connected is then one whose process lives on the server's host. */
export function servedText({ members }: Overview): string {
  const names = members.filter((member) => !isConnected(member)).map(({ name }) => name);
  return names.length === 0
    ? "The volume is served, and all members are connected."
    : `The volume is served. ${namesText(names)} ${names.length === 1 ? "is" : "are"} paused or slow, which needs no action.`;
}

/** The figures at the top. */
export function summary({
  warnings,
  server,
  members,
  space,
  lastBackupMs,
  backup,
  recentErrors = [],
  timeMs,
  work = [],
}: Overview): Markup {
  const connected = members.filter(isConnected).length;
  const [newest] = recentErrors;
  const backupState = backup && backupStateText(backup);
  const tiles: readonly (readonly [string, string, string])[] = [
    [
      "Health",
      warnings.length === 0 ? "Healthy" : "Not healthy",
      [counted(warnings.length, "problem"), ...new Set(work.map(({ task }) => `unfinished ${task}`))].join(
        ", ",
      ),
    ],
    [
      "Size",
      formatSize(space.totalBytes - space.freeBytes),
      sizeText({ ...space, sizeBytes: space.totalBytes }),
    ],
    ["Processes", `${connected} of ${members.length}`, `connected; ${server.name} serves`],
    lastBackupMs === undefined
      ? ["Last backup", "None", backupState ?? "recorded"]
      : ["Last backup", ago(lastBackupMs, timeMs), backupState ?? timeText(lastBackupMs)],
    [
      "Recent errors",
      `${recentErrors.reduce((sum, { count }) => sum + count, 0)}`,
      newest === undefined ? "on this server" : `the last ${ago(newest.timeMs, timeMs)}`,
    ],
  ];
  return markup`<dl class="summary">${tiles.map(
    ([title, figure, note]) =>
      markup`<div><dt>${title}</dt><dd><b class="large"><bdi>${figure}</bdi></b> <small><bdi>${note}</bdi></small></dd></div>`,
  )}</dl>`;
}

/** What the server has logged as warnings and errors. */
export function errorsSection({ recentErrors = [], timeMs: nowMs }: Overview): Markup | undefined {
  if (recentErrors.length === 0) return undefined;
  const rows = recentErrors.map(
    ({ timeMs, event, message, count }) => markup`<li class="pair" data-key="${event} ${message}">
      <span>${message} <small><code>${event}</code>${count > 1 && `, ${count} times`}</small></span>
      <span>${ago(timeMs, nowMs)}</span>
    </li>`,
  );
  return list(rows, { of: "errors" });
}

/** Each member, with its share of the cluster's work. */
export function membersSection({ members }: Overview): Markup {
  const sumOf = (field: keyof MemberRates): number =>
    members.reduce((sum, { rates }) => sum + (rates?.[field] ?? 0), 0);
  const [reads, writes] = [sumOf("readsPerSecond"), sumOf("writesPerSecond")];
  const tiles = members.slice(0, MEMBERS_SHOWN_MAX).map(
    ({
      rid,
      name,
      role,
      state,
      rates,
      cachedBytes,
      ...member
    }) => markup`<li class="${role === "server" && "serving"}" data-key="${rid}">
      <div class="pair"><h3>${shownName(name)}</h3> <span class="badge ${state === "connected" ? "good" : "warning"}">${state}</span></div>
      <p><small><b>${role}</b> · <code>${rid}</code></small></p>
      ${member.durability === "relaxed" && markup`<p><small>durability: ${durabilityText(member)}</small></p>`}
      <p class="pair"><small>reads a second</small> <b>${formatRate(rates?.readsPerSecond)}</b></p>
      ${bar(["blue", (rates?.readsPerSecond ?? 0) / reads])}
      <p class="pair"><small>writes a second</small> <b>${formatRate(rates?.writesPerSecond)}</b></p>
      ${bar(["green", (rates?.writesPerSecond ?? 0) / writes])}
      <p class="pair"><small>mean write ${formatLatency(rates?.meanWriteMs)}</small> <small>cache ${formatSize(cachedBytes)}</small></p>
    </li>`,
  );
  const rest =
    members.length > tiles.length && `These are ${tiles.length} of ${members.length}; status.json has all.`;
  return markup`<p class="note">Bars show each member's share of all calls. ${rest}</p>
    ${list(tiles, { of: "members", first: 8, style: "members" })}`;
}

/** The servers that this member has met, on a line of time. */
export function electionsSection({ elections, server, timeMs }: Overview): Markup {
  const spanMs = timeMs - (elections.at(-1)?.metMs ?? timeMs);
  const reigns = elections.map((election, index) => ({
    election,
    style: index === 0 ? "blue" : index % 2 === 1 ? "grey" : "violet",
    lengthMs: (elections[index - 1]?.metMs ?? timeMs) - election.metMs,
  }));
  const rows = reigns.map(
    ({ election, style }) => markup`<li class="pair" data-key="${election.term}">
      <span class="swatch ${style}">${shownName(election.server)} <small>term ${election.term}</small></span>
      <span>${formatDuration(timeMs - election.metMs)} ago</span>
    </li>`,
  );
  return markup`<p class="note">When this member met each server. ${counted(server.votes, "vote")} needed;
      ${server.termsUsed} of ${server.termsMax} terms used.</p>
    <div class="thick">${bar(...reigns.toReversed().map(({ style, lengthMs }) => [style, lengthMs / spanMs] as const))}</div>
    ${list(rows, { of: "elections" })}`;
}

/** Each lock with its queue. */
export function locksSection({ locks }: Overview): Markup | undefined {
  if (locks.holdersCount + locks.waitersCount === 0) return undefined;
  const rows = locks.listed.map(
    ({ name, holders, waiters }) => markup`<li data-key="${name}">
      <h3>${shownName(name)}</h3>
      <ol class="queue">${queue(holders, "holds")}${queue(waiters, "waits")}</ol>
    </li>`,
  );
  const counts = `${counted(locks.holdersCount, "holder")} and ${counted(locks.waitersCount, "waiter")}`;
  if (rows.length === 0) return markup`<p class="note">${counts}.</p>`;
  return markup`<p class="note">${counts}; the longest wait comes first.</p>
    ${list(rows, { of: "locks", first: 3 })}`;
}

function queue(parties: readonly LockParty[], verb: "holds" | "waits"): Markup {
  const style = verb === "holds" ? "badge good" : "badge warning";
  const restCount = parties.length - PARTIES_SHOWN_MAX;
  const shown = parties
    .slice(0, PARTIES_SHOWN_MAX)
    .map(
      ({ member, mode, forMs }) =>
        markup`<li class="${style}"><b>${shownName(member)}</b> ${verb} ${formatDuration(forMs)}${mode === "shared" && ", shared"}</li>`,
    );
  return markup`${shown}${restCount > 0 && markup`<li class="${style}">and ${restCount} more</li>`}`;
}

function isConnected({ state }: MemberOverview): boolean {
  return state === "connected" || state === "slow";
}

/** The clocks of two hosts may differ. */
function ago(timeMs: number, nowMs: number): string {
  return `${formatDuration(Math.max(0, nowMs - timeMs))} ago`;
}
