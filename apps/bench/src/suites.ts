import { measureBackup } from "./backup/backup-suite.ts";
import { measureBatches } from "./batches/batches-suite.ts";
import { measureCache } from "./cache/cache-suite.ts";
import { measureClients } from "./clients/clients-suite.ts";
import { measureCollections } from "./collections/collections-suite.ts";
import { measureContention } from "./contention/contention-suite.ts";
import type { Row } from "./contest.ts";
import { measureFailover } from "./failover/failover-suite.ts";
import { measureFeatures } from "./features/features-suite.ts";
import { measureFunctions } from "./functions/functions-suite.ts";
import { measureHosts } from "./hosts/hosts-suite.ts";
import { measureItems } from "./items/items-suite.ts";
import { measureLarge } from "./large/large-suite.ts";
import { measureLevel } from "./level/level-suite.ts";
import { measureLight, measureRelaxed } from "./light/light-suite.ts";
import { measureReads } from "./items/reads-suite.ts";
import { measureLoad } from "./load/load-suite.ts";
import { measureLocks } from "./locks/locks-suite.ts";
import { measureMessaging } from "./messaging/messaging-suite.ts";
import { measureMixes } from "./mixes/mixes-suite.ts";
import { measureObjects } from "./objects/objects-suite.ts";
import { measureOpen } from "./open/open-suite.ts";
import { measureBacklog } from "./queue/backlog-suite.ts";
import { measureKept } from "./queue/kept-suite.ts";
import { measureQueue } from "./queue/queue-suite.ts";
import { measureRelease } from "./release/release-suite.ts";
import { measureReplication } from "./replication/replication-suite.ts";
import { measureReports } from "./reports/reports-suite.ts";
import { measureSessions } from "./sessions/sessions-suite.ts";
import { measureSegments } from "./segments/segments-suite.ts";
import { measureShop } from "./shop/shop-suite.ts";
import type { Sizes } from "./sizes.ts";
import { measureSnapshots } from "./snapshots/snapshots-suite.ts";
import { measureStart } from "./start/start-suite.ts";
import { measureStreams } from "./streams/streams-suite.ts";

/** Names of the suites. */
export type SuiteName =
  | "messaging"
  | "streams"
  | "locks"
  | "contention"
  | "queue"
  | "backlog"
  | "kept"
  | "items"
  | "reads"
  | "level"
  | "segments"
  | "objects"
  | "large"
  | "snapshots"
  | "failover"
  | "sessions"
  | "clients"
  | "hosts"
  | "start"
  | "open"
  | "load"
  | "batches"
  | "collections"
  | "reports"
  | "release"
  | "features"
  | "mixes"
  | "functions"
  | "shop"
  | "light"
  | "relaxed"
  | "backup"
  | "cache"
  | "replication";

/** Each suite by its name, in the order in which `all` runs them. */
export const SUITES: Readonly<Record<SuiteName, (sizes: Sizes) => Promise<readonly Row[]>>> = {
  messaging: ({ messaging }) => measureMessaging(messaging),
  streams: ({ streams }) => measureStreams(streams),
  locks: ({ locks, runs }) => measureLocks(locks, runs),
  contention: ({ contention, runs }) => measureContention(contention, runs),
  queue: ({ queue, runs }) => measureQueue(queue, runs),
  backlog: ({ backlog, runs }) => measureBacklog(backlog, runs),
  kept: ({ backlog, runs }) => measureKept(backlog, runs),
  items: ({ items, runs }) => measureItems(items, runs),
  reads: ({ reads, runs }) => measureReads(reads, runs),
  level: ({ level, runs }) => measureLevel(level, runs),
  objects: ({ objects, runs }) => measureObjects(objects, runs),
  failover: ({ failover }) => measureFailover(failover),
  large: ({ large }) => measureLarge(large),
  snapshots: ({ snapshots, runs }) => measureSnapshots(snapshots, runs),
  sessions: ({ sessions }) => measureSessions(sessions),
  clients: ({ clients }) => measureClients(clients),
  hosts: ({ hosts }) => measureHosts(hosts),
  start: ({ start }) => measureStart(start),
  open: ({ open }) => measureOpen(open),
  load: ({ load }) => measureLoad(load),
  batches: ({ batches }) => measureBatches(batches),
  collections: ({ collections }) => measureCollections(collections),
  reports: ({ reports }) => measureReports(reports),
  release: ({ release }) => measureRelease(release),
  features: ({ features }) => measureFeatures(features),
  mixes: ({ mixes }) => measureMixes(mixes),
  functions: ({ functions }) => measureFunctions(functions),
  shop: ({ shop }) => measureShop(shop),
  light: ({ light }) => measureLight(light),
  relaxed: ({ relaxed }) => measureRelaxed(relaxed),
  backup: ({ backup }) => measureBackup(backup),
  cache: ({ cache }) => measureCache(cache),
  segments: ({ segments, runs }) => measureSegments(segments, runs),
  replication: ({ replication }) => measureReplication(replication),
};

/** The names in order. */
export const SUITE_NAMES: readonly SuiteName[] = [
  "messaging",
  "streams",
  "locks",
  "contention",
  "queue",
  "backlog",
  "kept",
  "items",
  "reads",
  "level",
  "segments",
  "objects",
  "large",
  "snapshots",
  "failover",
  "sessions",
  "clients",
  "hosts",
  "start",
  "open",
  "load",
  "batches",
  "collections",
  "reports",
  "release",
  "features",
  "mixes",
  "functions",
  "shop",
  "light",
  "relaxed",
  "backup",
  "cache",
  "replication",
];
