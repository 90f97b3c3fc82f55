/*
 * What all status pages share. A page is one document, made whole by the member. Its script only fetches it again, so it works at any path
 * and without scripts, and loads nothing else.
 */
import { createHash } from "node:crypto";
import { timeText } from "@holdfast/text";
import { keepCurrent } from "../browser/keep-current.ts";
import { patch } from "../browser/patch.ts";
import { type Content, type Markup, markup } from "./markup.ts";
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
  "form-action 'self'",
  "frame-ancestors 'none'",
].join("; ");

/** What a visitor reads in place of the text that a program has given. */
export const OPEN_NOTE: Markup = markup`This page shows only figures. Jobs, messages and the names of locks, processes and stores need the address that <code>holdfast run</code> prints, or the option <code>token</code> or <code>authorize</code> of <code>createStatusHandler</code>.`;

/** The page of a member that has no figures. */
export function outagePage(reason: string): string {
  return pageOf({ name: "status", tone: "bad", state: reason, facts: false, main: false });
}

/** A section of a page. `width` is its class in the style sheet. */
export function card({
  id,
  title,
  width,
  content,
}: Readonly<Record<"id" | "title" | "width" | "content", Content>>): Markup {
  return markup`<section id="${id}" class="${width}" tabindex="-1" aria-labelledby="${id}-title"><h2 id="${id}-title">${title}</h2>${content}</section>`;
}

/** A time in UTC. */
export function time(timeMs: number): Markup {
  return markup`<time>${timeText(timeMs).replace("T", " ").replace("Z", " UTC")}</time>`;
}

/** A whole document. The script takes one without a {@link time} in its `facts` for an outage. */
export function pageOf({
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
    <button type="button" hidden>Pause updates</button>
  </header>
  <p id="state" role="status" class="${tone}">${state}</p>
  <main>${main}</main>
</body>
</html>
`.source;
}

/** Names an inline script or style in a content security policy. */
export function hashOf(text: string): string {
  return `'sha256-${createHash("sha256").update(text).digest("base64")}'`;
}
