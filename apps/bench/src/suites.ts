import { measureClients } from "./clients/clients-suite.ts";
import type { Row } from "./contest.ts";
import { measureFailover } from "./failover/failover-suite.ts";
import { measureFeatures } from "./features/features-suite.ts";
import { measureFunctions } from "./functions/functions-suite.ts";
import { measureLarge } from "./large/large-suite.ts";
import { measureLevel } from "./level/level-suite.ts";
import { measureLight, measureRelaxed } from "./light/light-suite.ts";
import { measureMixes } from "./mixes/mixes-suite.ts";
import { measureOpen } from "./open/open-suite.ts";
import { measureQueue } from "./queue/queue-suite.ts";
import { measureRelease } from "./release/release-suite.ts";
import { measureReports } from "./reports/reports-suite.ts";
import { measureShop } from "./shop/shop-suite.ts";
import type { Sizes } from "./sizes.ts";

/** Names of the suites. */
export type SuiteName =
  | "queue"
  | "level"
  | "large"
  | "failover"
  | "clients"
  | "open"
  | "reports"
  | "release"
  | "features"
  | "mixes"
  | "functions"
  | "shop"
  | "light"
  | "relaxed";

/** Each suite by its name, in the order in which `all` runs them. */
export const SUITES: Readonly<Record<SuiteName, (sizes: Sizes) => Promise<readonly Row[]>>> = {
  queue: ({ queue, runs }) => measureQueue(queue, runs),
  level: ({ level, runs }) => measureLevel(level, runs),
  failover: ({ failover }) => measureFailover(failover),
  large: ({ large }) => measureLarge(large),
  clients: ({ clients }) => measureClients(clients),
  open: ({ open }) => measureOpen(open),
  reports: ({ reports }) => measureReports(reports),
  release: ({ release }) => measureRelease(release),
  features: ({ features }) => measureFeatures(features),
  mixes: ({ mixes }) => measureMixes(mixes),
  functions: ({ functions }) => measureFunctions(functions),
  shop: ({ shop }) => measureShop(shop),
  light: ({ light }) => measureLight(light),
  relaxed: ({ relaxed }) => measureRelaxed(relaxed),
};

/** The names in order. */
export const SUITE_NAMES: readonly SuiteName[] = [
  "queue",
  "level",
  "large",
  "failover",
  "clients",
  "open",
  "reports",
  "release",
  "features",
  "mixes",
  "functions",
  "shop",
  "light",
  "relaxed",
];
