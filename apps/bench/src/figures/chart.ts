/* The chart of the README. It has its own background, so it reads the same in a light and in a dark theme. */
import { figureOf, headlineOf, productOf } from "./results.ts";

/** The title of each panel, and its mix. */
const PANELS = [
  ["95 % gets, 5 % puts", "95/5"],
  ["only puts", "only puts"],
  ["only puts, one at a time", "only puts, one at a time"],
  ["transactions over two keys", "transactions over two keys"],
] as const;

const [PANEL_WIDTH, PANEL_HEIGHT, HEAD_HEIGHT] = [380, 124, 36];
const [LABEL_WIDTH, BAR_WIDTH_MAX, LINE_HEIGHT] = [124, 190, 22];

type Bar = readonly [label: string, rate: number, colour: string];

/** The chart as SVG. */
export function chart(): string {
  const [width, height] = [2 * PANEL_WIDTH, HEAD_HEIGHT + 2 * PANEL_HEIGHT];
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" viewBox="0 0 ${width} ${height}" font-family="sans-serif" font-size="13" fill="#1f2328">`,
    `<rect width="${width}" height="${height}" rx="8" fill="#f6f8fa"/>`,
    '<text x="16" y="24">Calls a second of four processes on the same keys. Each panel has its own scale.</text>',
    ...PANELS.flatMap(([title, mix], index) => [
      `<g transform="translate(${(index % 2) * PANEL_WIDTH} ${HEAD_HEIGHT + Math.floor(index / 2) * PANEL_HEIGHT})">`,
      `<text x="16" y="16" font-weight="bold">${title}</text>`,
      ...drawn(barsOf(mix)),
      "</g>",
    ]),
    "</svg>\n",
  ].join("\n");
}

/** The peers are shown warm. */
function barsOf(mix: string): readonly Bar[] {
  const { ours, peers } = headlineOf("usual", `rate, warm: ${mix}`);
  return [
    ["Holdfast, young", headlineOf("usual", `rate, young: ${mix}`).ours, "#54aeff"],
    ["Holdfast, warm", ours, "#0969da"],
    ...Object.entries(peers).map(([peer, rate]): Bar => [productOf(peer), rate, "#8c959f"]),
  ];
}

function drawn(bars: readonly Bar[]): readonly string[] {
  const greatest = bars.reduce((most, [, rate]) => Math.max(most, rate), 0);
  return bars.flatMap(([label, rate, colour], index) => {
    const [y, width] = [26 + index * LINE_HEIGHT, Math.round((BAR_WIDTH_MAX * rate) / greatest)];
    return [
      `<text x="16" y="${y + 12}">${label}</text>`,
      `<rect x="${LABEL_WIDTH}" y="${y}" width="${width}" height="15" fill="${colour}"/>`,
      `<text x="${LABEL_WIDTH + width + 6}" y="${y + 12}">${figureOf(rate)}</text>`,
    ];
  });
}
