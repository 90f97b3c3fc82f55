/*
 * Three hosts as namespaces on one RBD image. Each host runs its own qemu-nbd, so Ceph sees three clients with three addresses.
 */
import { BRIDGE_URL, CEPH_PROGRAMS, CephCluster, IMAGE, OSDS } from "../ceph/ceph-cluster.ts";
import type { Hub } from "../hub.ts";
import type { Lab } from "../lab.ts";
import { Machine } from "../machine.ts";
import type { Fault, Host, Site, SitePlan } from "../site.ts";
import { WORKER_PROGRAM } from "../worker-program.ts";

const HOST_COUNT = 3;

/** Ceph with three OSDs. */
export const CEPH: SitePlan = { programs: CEPH_PROGRAMS, start };

async function start(lab: Lab, hub: Hub): Promise<Site> {
  const ceph = await CephCluster.start(lab, hub);
  const hosts: Host[] = [];
  while (hosts.length < HOST_COUNT) hosts.push(hostOf(await Machine.add(lab, hub), ceph));
  return {
    hosts,
    url: await ceph.startOutsideBridge(),
    timingFactor: 1,
    sharesFiles: true,
    fence: "ceph",
    faults: faultsOf(ceph),
    async remember() {
      await ceph.run("rbd", "snap", "create", `${IMAGE}@remembered`);
      return async () => void (await ceph.run("rbd", "snap", "rollback", `${IMAGE}@remembered`));
    },
  };
}

function hostOf(machine: Machine, ceph: CephCluster): Host {
  return {
    name: machine.name,
    address: machine.address,
    url: BRIDGE_URL,
    options: { fence: ceph.fence },
    boot: () => machine.boot().then(() => ceph.startBridge(machine)),
    startWorker: () => Promise.resolve(machine.start([process.execPath, WORKER_PROGRAM]).channel),
    losePower: () => machine.losePower(),
    freeze: () => machine.freeze(),
    thaw: () => machine.thaw(),
  };
}

function faultsOf(ceph: CephCluster): readonly Fault[] {
  const stall = (osds: readonly number[]): ReturnType<Fault["begin"]> => {
    for (const osd of osds) ceph.osd(osd).freeze();
    return Promise.resolve(() => Promise.resolve(osds.forEach((osd) => ceph.osd(osd).thaw())));
  };
  const restart = async (osds: readonly number[]): ReturnType<Fault["begin"]> => {
    await Promise.all(osds.map((osd) => ceph.osd(osd).kill()));
    return () => Promise.resolve(osds.forEach((osd) => ceph.startOsd(osd)));
  };
  return [
    { kind: "one OSD stalls", begin: (pick) => stall([pick(OSDS.length)]) },
    { kind: "all OSDs stall", begin: () => stall(OSDS) },
    { kind: "one OSD restarts", begin: (pick) => restart([pick(OSDS.length)]) },
    { kind: "all OSDs restart", begin: () => restart(OSDS) },
  ];
}
