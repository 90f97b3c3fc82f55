/* The text format of Prometheus. */

/** A label with an empty value is left out. */
export type Labels = Readonly<Record<string, string>>;

/** One figure. It is left out if it is undefined. */
export type Sample = readonly [labels: Labels, value: number | undefined, suffix?: string];

/** A name that ends in `_total` is a counter. Others are gauges, unless they say otherwise. */
export type Metric = readonly [
  name: string,
  help: string,
  samples: number | readonly Sample[],
  type?: "histogram",
];

/** Writes metrics. Each name gets the prefix `holdfast_`, and each series the `common` labels. */
export function metricsText(metrics: readonly Metric[], common: Labels): string {
  return metrics.map((metric) => formatMetric(metric, common)).join("");
}

function formatMetric([short, help, samples, type]: Metric, common: Labels): string {
  const name = `holdfast_${short}`;
  let text = `# HELP ${name} ${help}\n# TYPE ${name} ${type ?? (name.endsWith("_total") ? "counter" : "gauge")}\n`;
  const list: readonly Sample[] = typeof samples === "number" ? [[{}, samples]] : samples;
  for (const [labels, value, suffix = ""] of list)
    if (value !== undefined) text += `${name}${suffix}${labelsText({ ...common, ...labels })} ${value}\n`;
  return text;
}

function labelsText(labels: Labels): string {
  const pairs = Object.entries(labels)
    .filter(([, value]) => value !== "")
    .map(([name, value]) => `${name}="${value.replaceAll(/["\\]/g, "\\$&").replaceAll("\n", "\\n")}"`);
  return pairs.length === 0 ? "" : `{${pairs.join(",")}}`;
}
