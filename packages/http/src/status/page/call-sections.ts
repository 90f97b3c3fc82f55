/* Rates and latencies: one card for each kind of call, since their scales lie far apart. */
import { CALL_KINDS, type CallKind } from "@holdfast/item-store";
import {
  CALL_TITLES,
  formatLatency,
  formatRate,
  formatShare,
  type Overview,
  type Rates,
} from "@holdfast/monitoring";
import { formatDuration } from "@holdfast/text";
import { type Markup, markup } from "./markup.ts";
import { chart, spanMsOf } from "./pictures.ts";

/** The calls of all members. */
export function callsSection(overview: Overview): Markup {
  return markup`<p class="note">All members together, in the last ${formatDuration(spanMsOf(overview))}.
      Latencies have a logarithmic scale. An upright line marks a new server.</p>
    <div class="calls">${cachedCard(overview)}${CALL_KINDS.map((kind) => callCard(overview, kind))}</div>`;
}

function cachedCard(overview: Overview): Markup {
  const share = formatShare(overview.rates && hitShare(overview.rates));
  return markup`<div>
    ${rate(overview, "Cached reads", (rates) => rates.cachedReadsPerSecond)}
    <p class="keys"><span class="key solid">share of all reads <b>${share}</b></span></p>
    ${chart(overview, { title: "Share of cached reads", format: formatShare, lines: [{ style: "solid", valueOf: hitShare }] })}
  </div>`;
}

function callCard(overview: Overview, kind: CallKind): Markup {
  const { medianMs, p99Ms, failuresPerSecond = 0 } = overview.rates?.[kind] ?? {};
  const latencies = chart(overview, {
    title: `Latency of ${CALL_TITLES[kind].toLowerCase()}`,
    format: formatLatency,
    isLogarithmic: true,
    lines: [
      { style: "dashed", valueOf: (rates) => rates[kind].p99Ms },
      { style: "solid", valueOf: (rates) => rates[kind].medianMs },
    ],
  });
  return markup`<div>
    ${rate(overview, CALL_TITLES[kind], (rates) => rates[kind].perSecond)}
    <p class="keys">
      <span class="key solid">median <b>${formatLatency(medianMs)}</b></span>
      <span class="key dashed">99 % <b>${formatLatency(p99Ms)}</b></span>
      ${failuresPerSecond > 0 && markup`<span class="failures">${formatRate(failuresPerSecond)}/s fail</span>`}
    </p>
    ${latencies}
  </div>`;
}

function rate(overview: Overview, title: string, valueOf: (rates: Rates) => number): Markup {
  return markup`<div class="pair">
      <h3>${title}</h3>
      <p><b class="large">${formatRate(overview.rates && valueOf(overview.rates))}</b> <small>a second</small></p>
    </div>
    ${chart(overview, { title: `${title} a second`, format: formatRate, lines: [{ style: "area", valueOf }] })}`;
}

function hitShare({ cachedReadsPerSecond, read }: Rates): number | undefined {
  const all = cachedReadsPerSecond + read.perSecond;
  return all === 0 ? undefined : cachedReadsPerSecond / all;
}
