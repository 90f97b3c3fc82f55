/*
 * The status page: one document, made whole by the member. Its script only fetches it again, so it works at any path and without scripts, and
 * loads nothing else.
 */
import { createHash } from "node:crypto";
import { timeText } from "../../../text/text-table.ts";
import { keepCurrent } from "../browser/keep-current.ts";
import { patch } from "../browser/patch.ts";
import type { Overview } from "../../../volume/monitoring/overview.ts";
import { callsSection } from "./call-sections.ts";
import {
  electionsSection,
  errorsSection,
  locksSection,
  membersSection,
  summary,
} from "./cluster-sections.ts";
import { type Content, type Markup, markup } from "./markup.ts";
import { queuesSection } from "./queue-section.ts";
import {
  cachesSection,
  levelsSection,
  ownersSection,
  replicationSection,
  spaceSection,
} from "./storage-sections.ts";
import { STYLE } from "./style.ts";

// A browser hashes the script after it has normalised the ends of lines.
const SCRIPT = `(${String(keepCurrent)})(${String(patch)})`.replaceAll("\r\n", "\n");

/** Allows the page's own script and style, and nothing else. */
export const CONTENT_SECURITY_POLICY: string = [
  "default-src 'none'",
  `script-src ${hashOf(SCRIPT)}`,
  `style-src ${hashOf(STYLE)}`,
  "connect-src 'self'",
  "img-src data:",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join("; ");

type Section = readonly [
  id: string,
  title: string,
  width: "whole" | "half" | "third",
  draw: (overview: Overview) => Markup | undefined,
];

/** A card that draws nothing is left out. */
const SECTIONS: readonly Section[] = [
  ["errors", "Recent errors", "whole", errorsSection],
  ["queues", "Queues", "whole", queuesSection],
  ["members", "Members", "whole", membersSection],
  ["calls", "Rates and latencies", "whole", callsSection],
  ["locks", "Locks", "half", locksSection],
  ["elections", "Elections", "half", electionsSection],
  ["space", "Space", "half", spaceSection],
  ["owners", "Space by owner", "half", ownersSection],
  ["levels", "Levels", "third", levelsSection],
  ["replication", "Replication lag", "third", replicationSection],
  ["caches", "Caches", "third", cachesSection],
];

/** A program's author looks for its data first, and for the machinery last. */
const FOLDER_SECTIONS: readonly Section[] = [
  ["errors", "Recent errors", "whole", errorsSection],
  ["owners", "Datasets and stores", "half", ownersSection],
  ["space", "Space", "half", spaceSection],
  ["queues", "Queues", "whole", queuesSection],
  ["calls", "Rates and latencies", "whole", callsSection],
  ["members", "Processes", "whole", membersSection],
  ["locks", "Locks", "half", locksSection],
  ["elections", "Elections", "half", electionsSection],
  ["replication", "Replication lag", "third", replicationSection],
  ["caches", "Caches", "third", cachesSection],
  ["levels", "Levels", "third", levelsSection],
];

/** The page of a cluster that answers. */
export function statusPage(overview: Overview): string {
  const { label, location, fsid, warnings, server, timeMs } = overview;
  const cards = (overview.isFolder === true ? FOLDER_SECTIONS : SECTIONS).map(([id, title, width, draw]) => ({
    id,
    title,
    width,
    content: draw(overview),
  }));
  // An empty card keeps its place, so that the others keep their nodes, and with them the focus.
  const sections = cards.map(({ id, title, width, content }) =>
    content === undefined
      ? markup`<section hidden></section>`
      : markup`<section id="${id}" class="${width}" tabindex="-1" aria-labelledby="${id}-title"><h2 id="${id}-title">${title}</h2>${content}</section>`,
  );
  const links = cards.map(
    ({ id, title, content }) => content !== undefined && markup`<a href="#${id}">${title}</a>`,
  );
  return pageOf({
    name: [label, location].filter(Boolean).join(" · ") || fsid,
    tone: warnings.length === 0 ? "good" : "warning",
    state: warnings.join(" ") || "The volume is served, and all members are connected.",
    facts: markup`Volume <code>${fsid}</code> · release ${server.release} · figures of <time>${timeText(timeMs).replace("T", " ").replace("Z", " UTC")}</time>`,
    main: markup`${summary(overview)}
      <nav aria-label="Sections">${links}</nav>${sections}`,
  });
}

/** The page of a member that has no figures. */
export function outagePage(reason: string): string {
  return pageOf({ name: "status", tone: "bad", state: reason, facts: false, main: false });
}

function pageOf({
  name,
  tone,
  state,
  facts,
  main,
}: Readonly<Record<"name" | "tone" | "state" | "facts" | "main", Content>>): string {
  return markup`<!doctype html>
<html lang="en">
<head>
  <meta charset="utf-8">
  <meta name="viewport" content="width=device-width, initial-scale=1">
  <title>${name} · Holdfast</title>
  <link rel="icon" href="data:,">
  <style>${{ source: STYLE }}</style>
  <script type="module">${{ source: SCRIPT }}</script>
</head>
<body>
  <header>
    <div id="heading"><h1><span>Holdfast</span> <bdi>${name}</bdi></h1><p class="note">${facts}</p></div>
    <button type="button" hidden>Pause</button>
  </header>
  <p id="state" role="status" class="${tone}">${state}</p>
  <main>${main}</main>
</body>
</html>
`.source;
}

function hashOf(text: string): string {
  return `'sha256-${createHash("sha256").update(text).digest("base64")}'`;
}
