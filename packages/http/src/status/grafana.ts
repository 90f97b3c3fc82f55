/* A Grafana dashboard of the metrics. Each member that is scraped gives the same figures, so queries take their maximum and never their sum. */

type Panel = readonly [title: string, unit: string, queriesByLegend: Readonly<Record<string, string>>];

const DATASOURCE = { type: "prometheus", uid: "${datasource}" };
const COLUMNS = 24;

const FIGURES: readonly Panel[] = [
  ["Served", "bool_yes_no", { served: level("up") }],
  ["Warnings", "none", { warnings: level("warnings") }],
  ["Members", "none", { members: `sum(${level("members", "state")})` }],
  ["Term", "none", { term: level("term") }],
  [
    "Left for new data",
    "bytes",
    {
      left: `${level("volume_free_bytes")} - ${level("volume_reserved_bytes")} + ${level("volume_growth_bytes")}`,
    },
  ],
  ["Longest wait for a lock", "s", { wait: level("lock_longest_wait_seconds") }],
];

const CHARTS: readonly Panel[] = [
  [
    "Calls",
    "ops",
    { "{{call}}": rate("call_duration_seconds_count", "call"), "cached read": rate("cached_reads_total") },
  ],
  ["Median latency", "s", { "{{call}}": quantile(0.5) }],
  ["99th percentile of latency", "s", { "{{call}}": quantile(0.99) }],
  ["Failed calls", "ops", { "{{call}}": rate("call_failures_total", "call") }],
  ["Reads by member", "ops", { "{{member}}": `topk(10, ${rate("member_reads_total", "member, rid")})` }],
  ["Writes by member", "ops", { "{{member}}": `topk(10, ${rate("member_writes_total", "member, rid")})` }],
  ["Members by state", "none", { "{{state}}": level("members", "state") }],
  ["Changes of server in ten minutes", "none", { changes: `max(changes(${series("term")}[10m]))` }],
  ["Named locks", "none", { holders: level("lock_holders"), waiters: level("lock_waiters") }],
  ["Space by use", "bytes", { "{{use}}": level("volume_used_bytes", "use") }],
  [
    "Space by owner",
    "bytes",
    {
      "{{dataset}}": level("dataset_used_bytes", "dataset"),
      "store {{store}}": level("store_used_bytes", "store"),
    },
  ],
  ["Segments", "none", { "level {{level}}": level("segments", "level") }],
  [
    "Replication lag",
    "s",
    {
      "{{dataset}} {{replication}}": `time() - ${level("replication_snapshot_timestamp_seconds", "dataset, replication")}`,
    },
  ],
  [
    "Caches of objects",
    "binBps",
    {
      "{{store}} fetched": rate("cache_fetched_bytes_total", "store"),
      "{{store}} evicted": rate("cache_evicted_bytes_total", "store"),
    },
  ],
  [
    "Memory for reading",
    "bytes",
    { "{{member}}": `topk(10, ${level("member_cache_bytes", "member, rid")})` },
  ],
];

/** The JSON that Grafana imports. */
export function grafanaDashboard(): object {
  return {
    uid: "holdfast",
    title: "Holdfast",
    schemaVersion: 38,
    refresh: "30s",
    time: { from: "now-1h", to: "now" },
    graphTooltip: 1,
    templating: {
      list: [
        { name: "datasource", label: "Data source", type: "datasource", query: "prometheus" },
        {
          name: "volume",
          label: "Volume",
          type: "query",
          datasource: DATASOURCE,
          query: "label_values(holdfast_up, volume)",
          refresh: 2,
        },
      ],
    },
    panels: [
      ...panelsOf(FIGURES, { type: "stat", firstId: 1, top: 0, w: 4, h: 4 }),
      ...panelsOf(CHARTS, { type: "timeseries", firstId: 101, top: 4, w: 8, h: 8 }),
    ],
  };
}

function panelsOf(
  panels: readonly Panel[],
  {
    type,
    firstId,
    top,
    w,
    h,
  }: { type: "stat" | "timeseries"; firstId: number; top: number; w: number; h: number },
): readonly object[] {
  return panels.map(([title, unit, queries], index) => ({
    id: firstId + index,
    type,
    title,
    datasource: DATASOURCE,
    gridPos: { x: (index * w) % COLUMNS, y: top + h * Math.floor((index * w) / COLUMNS), w, h },
    fieldConfig: { defaults: { unit, min: 0 }, overrides: [] },
    options: type === "stat" ? { colorMode: "none" } : {},
    targets: Object.entries(queries).map(([legendFormat, expr], place) => ({
      refId: String.fromCodePoint(65 + place),
      expr,
      legendFormat,
      // Otherwise a figure would show its last value during an outage.
      instant: type === "stat",
    })),
  }));
}

function series(name: string): string {
  return `holdfast_${name}{volume="$volume"}`;
}

function level(name: string, labels = "volume"): string {
  return `max by (${labels}) (${series(name)})`;
}

function rate(name: string, labels = "volume"): string {
  return `max by (${labels}) (rate(${series(name)}[$__rate_interval]))`;
}

function quantile(share: number): string {
  return `histogram_quantile(${share}, ${rate("call_duration_seconds_bucket", "call, le")})`;
}
