/* Bars, charts and lists. Sizes are attributes of SVG, because the page's policy forbids style attributes. */
import type { Overview, Rates } from "@holdfast/monitoring";
import { formatDuration } from "@holdfast/text";
import { type Content, type Markup, markup, shownName } from "./markup.ts";

/** One line of a chart. */
export interface Line {
  /** Its class in the style sheet. */
  readonly style: "area" | "solid" | "dashed";
  readonly valueOf: (rates: Rates) => number | undefined;
}

/** A chart over time. */
export interface Chart {
  readonly title: string;
  readonly format: (value: number) => string;
  /** By powers of ten, so that one slow call does not flatten the rest. Otherwise the scale starts at zero. */
  readonly isLogarithmic?: boolean;
  readonly lines: readonly Line[];
}

/** One entry of a list with bars. */
export interface BarRow {
  readonly name: string;
  readonly note?: Content;
  readonly figure: string;
  readonly share: number;
}

/** A chart spans at least this time, even with a shorter history. */
const SPAN_MIN_MS = 20_000;

/** The time that charts show. */
export function spanMsOf({ history, timeMs }: Overview): number {
  return Math.max(SPAN_MIN_MS, timeMs - (history[0]?.fromMs ?? timeMs));
}

/** A chart. Lines break where nothing was measured, and an upright line marks each new server. */
export function chart(overview: Overview, { title, format, lines, isLogarithmic = false }: Chart): Markup {
  const { history, timeMs, elections } = overview;
  const spanMs = spanMsOf(overview);
  const values = lines.flatMap(({ valueOf }) => history.flatMap((rates) => valueOf(rates) ?? []));
  const [least, most] = [Math.min(...values), Math.max(0, ...values)];
  const { bottom, top, shareOf } =
    isLogarithmic && most > 0 ? decadesAround({ least, most }) : fromZero(most);
  const x = (ms: number): number => Math.round(1000 - (1000 * (timeMs - ms)) / spanMs);
  const y = (value: number): number => Math.round(100 - 100 * shareOf(value));
  const paths = lines.map(({ style, valueOf }) => {
    const runs = runsOf(history, valueOf).map((run) => ({
      left: x(run[0]?.[0] ?? 0),
      path: `M${run.map(([ms, value]) => `${x(ms)},${y(value)}`).join(" ")}`,
    }));
    const shade = style === "area" && runs.map(({ path, left }) => `${path}V100H${left}Z`);
    return markup`${shade && markup`<path class="shade" d="${shade}"/>`}<path class="${style}" d="${runs.map(({ path }) => path)}"/>`;
  });
  // The oldest entry is the server that this member found, and no change.
  const changes = elections.slice(0, -1).filter(({ metMs }) => x(metMs) >= 0);
  const range = values.length === 0 ? "nothing measured" : `from ${format(least)} to ${format(most)}`;
  return markup`<div class="chart" role="img" aria-label="${title} in the last ${formatDuration(spanMs)}: ${range}">
    <svg viewBox="0 0 1000 100" preserveAspectRatio="none" aria-hidden="true">
      ${paths}<path class="change" d="${changes.map(({ metMs }) => `M${x(metMs)},0V100`)}"/>
    </svg>
    <div class="scale"><span>${top > 0 && format(top)}</span><span>${bottom > 0 ? format(bottom) : 0}</span></div>
  </div>`;
}

/** A bar of parts, each with its class and its share of the whole. The figures stand beside it as text. */
export function bar(...parts: readonly (readonly [style: string, share: number])[]): Markup {
  let left = 0;
  const rectangles = parts.map(([style, share]) => {
    const [x, width] = [left, 100 * Math.min(1, Math.max(0, share || 0))];
    left += width;
    return markup`<rect class="${style}" x="${x.toFixed(2)}%" width="${width.toFixed(2)}%" height="100%"/>`;
  });
  return markup`<svg class="bar" aria-hidden="true">${rectangles}</svg>`;
}

/** An entry for {@link list}. */
export function barRow({ name, note = false, figure, share }: BarRow): Markup {
  return markup`<li data-key="${name}">
    <p class="pair"><span>${shownName(name)} <small>${note}</small></span> <b>${figure}</b></p>
    ${bar(["blue", share])}
  </li>`;
}

/** Shows the first entries of a list, and the others on request. */
export function list(
  entries: readonly Markup[],
  {
    of,
    first = 5,
    style = "rows",
  }: { readonly of: string; readonly first?: number; readonly style?: string },
): Markup {
  if (entries.length === 0) return markup`<p class="empty">No ${of}.</p>`;
  const rest = entries.slice(first);
  return markup`<div>
    <ul class="${style}">${entries.slice(0, first)}</ul>
    ${rest.length > 0 && markup`<details><summary>More ${of} (${rest.length})</summary><ul class="${style}">${rest}</ul></details>`}
  </div>`;
}

interface Scale {
  readonly bottom: number;
  readonly top: number;
  readonly shareOf: (value: number) => number;
}

function fromZero(top: number): Scale {
  return { bottom: 0, top, shareOf: (value) => value / (top || 1) };
}

function decadesAround({ least, most }: { readonly least: number; readonly most: number }): Scale {
  const low = Math.floor(exponentOf(least));
  const high = Math.max(low + 1, Math.ceil(exponentOf(most)));
  return { bottom: 10 ** low, top: 10 ** high, shareOf: (value) => (exponentOf(value) - low) / (high - low) };
}

/** Zero has none, so the scale ends at a thousandth. */
function exponentOf(value: number): number {
  return Math.log10(Math.max(value, 0.001));
}

function runsOf(history: readonly Rates[], valueOf: Line["valueOf"]): [ms: number, value: number][][] {
  const runs: [number, number][][] = [];
  for (const rates of history) {
    const value = valueOf(rates);
    if (value === undefined) continue;
    if (runs.at(-1)?.at(-1)?.[0] !== rates.fromMs) runs.push([[rates.fromMs, value]]);
    runs.at(-1)?.push([rates.toMs, value]);
  }
  return runs;
}
