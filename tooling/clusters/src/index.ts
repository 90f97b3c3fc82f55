export { BRIDGE_URL, CEPH_PROGRAMS, CephCluster, IMAGE, OSDS } from "./ceph/ceph-cluster.ts";
export { Hub } from "./hub.ts";
export { Lab } from "./lab.ts";
export { Machine } from "./machine.ts";
export type { Channel } from "./channel.ts";
export type { Fault, Host, Site, SitePlan } from "./site.ts";
export { interruption } from "./interruption.ts";
export { obstacleTo } from "./needs.ts";
