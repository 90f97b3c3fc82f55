/* The status page of a whole volume. */
import type { Overview } from "@holdfast/monitoring";
import { callsSection } from "./call-sections.ts";
import {
  electionsSection,
  errorsSection,
  locksSection,
  membersSection,
  servedText,
  summary,
} from "./cluster-sections.ts";
import { card, OPEN_NOTE, pageOf, time } from "./frame.ts";
import { type Markup, markup } from "./markup.ts";
import { queuesSection } from "./queue-section.ts";
import {
  cachesSection,
  levelsSection,
  ownersSection,
  replicationSection,
  spaceSection,
} from "./storage-sections.ts";
import { workSection } from "./work-section.ts";

type Section = readonly [
  id: string,
  title: string,
  width: "whole" | "half" | "third",
  draw: (overview: Overview) => Markup | undefined,
];

/** A card that draws nothing is left out. */
const SECTIONS: readonly Section[] = [
  ["work", "Migrations and builds", "whole", workSection],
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
  ["work", "Migrations and builds", "whole", workSection],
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

/** The page of a cluster that answers. `isOpen` says that the overview lacks the program's text. */
export function statusPage(
  overview: Overview,
  { isOpen = false }: { readonly isOpen?: boolean } = {},
): string {
  const { label, location, fsid, warnings, server, timeMs } = overview;
  const cards = (overview.isFolder === true ? FOLDER_SECTIONS : SECTIONS).map(([id, title, width, draw]) => ({
    id,
    title,
    width,
    content: draw(overview),
  }));
  // An empty card keeps its place, so that the others keep their nodes, and with them the focus.
  const sections = cards.map(({ id, title, width, content }) =>
    content === undefined ? markup`<section hidden></section>` : card({ id, title, width, content }),
  );
  const links = cards.map(
    ({ id, title, content }) => content !== undefined && markup`<a href="#${id}">${title}</a>`,
  );
  return pageOf({
    name: [label, location].filter(Boolean).join(" · ") || fsid,
    tone: warnings.length === 0 ? "good" : "warning",
    state: warnings.join(" ") || servedText(overview),
    facts: markup`Volume <code>${fsid}</code> · release ${server.release} · figures of ${time(timeMs)}`,
    main: markup`${summary(overview)}${isOpen && markup`<p><small>${OPEN_NOTE}</small></p>`}
      <nav aria-label="Sections">${links}</nav>${sections}`,
  });
}
