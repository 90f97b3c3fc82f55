export { type ByteRange, parseRangeSpec, type RangeSpec, rangeWithin } from "./byte-ranges.ts";
export { reusedMemory } from "./chunk-memory.ts";
export { listenHttp, parseHttpAddress } from "./listener.ts";
export { checkHostName, checkPublicUrl } from "./object-handler.ts";
export { type Labels, type Metric, metricsText, type Sample } from "./status/metrics-text.ts";
export { statusPage } from "./status/page/page.ts";
export { prometheusText } from "./status/prometheus.ts";
export { StatusSite } from "./status/status-site.ts";
