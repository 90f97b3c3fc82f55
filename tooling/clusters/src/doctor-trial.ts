/*
 * `holdfast doctor` on two hosts with real faults. It must find each fault, and nothing where there is none.
 *
 *     npm run soak -- doctor [healthy | caches | port | ceph]
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { COMMAND } from "@holdfast/demo/member-process";
import { LoopDevice } from "@holdfast/real-faults";
import { makeVolume } from "holdfast";
import { BRIDGE_URL, CephCluster, IMAGE } from "./ceph/ceph-cluster.ts";
import { Hub } from "./hub.ts";
import { interruption } from "./interruption.ts";
import { Lab } from "./lab.ts";
import { Machine } from "./machine.ts";

const NBD_PORT = 10809;

/** The bytes of blocks 80 to 111, which alone a doctor may write. */
const CARDS = { start: 80 * 4096, end: 112 * 4096 } as const;

interface Stage {
  readonly lab: Lab;
  readonly hub: Hub;
  readonly hosts: readonly [Machine, Machine];
}

interface Examination {
  readonly title: string;
  readonly url: string;
  readonly fence?: string;
  readonly finds?: RegExp;
}

const PARTS: Readonly<Record<string, (stage: Stage) => Promise<void>>> = {
  async healthy(stage) {
    const url = await startStorage(stage);
    await examine(stage, { title: "a healthy disk", url });
    for (const host of stage.hosts) {
      const member = host.start([process.execPath, COMMAND, "run", url, "--listen", "auto:7000"]);
      await stage.lab.untilListening(member, host.prefix, 7000);
    }
    await stage.lab.run([...stage.hosts[1].prefix, process.execPath, COMMAND, "put", url, "ada", "1815"]);
    await examine(stage, { title: "the same with a member on each host, at the same port", url });
  },

  async caches(stage) {
    const { lab, hosts } = stage;
    const path = await makeImage(lab);
    const before = await readFile(path);
    for (const host of hosts) {
      const loop = await LoopDevice.attach(path);
      lab.defer(() => loop.detach());
      const server = host.start(["nbdkit", "--foreground", "--ipaddr", "127.0.0.1", "file", loop.path]);
      await lab.untilListening(server, host.prefix, NBD_PORT);
    }
    const url = "nbd://127.0.0.1/";
    await examine(stage, {
      title: "a cache on each host",
      url,
      finds: /^PROBLEM +sharing .*\n.*separate caches/m,
    });
    const after = await readFile(path);
    before.copy(after, CARDS.start, CARDS.start, CARDS.end);
    if (!after.equals(before)) throw new Error("doctor has changed other blocks than its own");
  },

  async port(stage) {
    const url = await startStorage(stage);
    const rule = "table inet wall { chain in { type filter hook input priority 0; tcp dport 7000 drop; }; }";
    await stage.lab.run([...stage.hosts[1].prefix, "nft", rule]);
    const finds = new RegExp(
      `^PROBLEM +network .* cannot reach .* at tls://${stage.hosts[1].address}:7000`,
      "m",
    );
    await examine(stage, { title: "a closed port", url, finds });
  },

  async ceph(stage) {
    const ceph = await CephCluster.start(stage.lab, stage.hub);
    await makeVolume(await ceph.startOutsideBridge());
    await ceph.run("rbd", "feature", "enable", IMAGE, "exclusive-lock", "object-map", "fast-diff");
    for (const host of stage.hosts) await ceph.startBridge(host);
    const finds = /^PROBLEM +disk .*exclusive lock/m;
    await examine(stage, { title: "an RBD image with the default features", url: BRIDGE_URL, finds });
    await ceph.run("rbd", "feature", "disable", IMAGE, "fast-diff", "object-map", "exclusive-lock");
    const { fence } = ceph;
    await examine(stage, { title: "the same after the remedy, with its fence", url: BRIDGE_URL, fence });
    await ceph.run("rbd", "create", `${IMAGE}-other`, "--size=64M");
    await examine(stage, {
      title: "the fence of another image",
      url: BRIDGE_URL,
      fence: fence.replace(IMAGE, `${IMAGE}-other`),
      finds: /^PROBLEM +fence .*does not hold the volume/m,
    });
  },
};

const asked = process.argv.slice(2);
const strange = asked.find((name) => !Object.hasOwn(PARTS, name));
if (strange !== undefined)
  throw new RangeError(`the parts are ${Object.keys(PARTS).join(", ")}, not ${strange}`);
const signal = interruption();
for (const [name, part] of Object.entries(PARTS)) {
  if (asked.length > 0 && !asked.includes(name)) continue;
  await Lab.with(signal, async (lab) => {
    const hub = await Hub.make(lab);
    const hosts = [await Machine.add(lab, hub), await Machine.add(lab, hub)] as const;
    for (const host of hosts) await host.boot();
    await part({ lab, hub, hosts });
  });
}
console.log("doctor found each fault, and no other");

/** Prints the reports of both hosts. @throws Error unless each has exactly the expected problem, or is all "ok". */
async function examine({ hosts }: Stage, { title, url, fence = "none", finds }: Examination): Promise<void> {
  const words = ["doctor", url, "--listen", "auto:7000", "--fence", fence, "--wait", "15"];
  const beganMs = performance.now();
  const reports = await Promise.all(
    hosts.map((host) => text(host.start([process.execPath, COMMAND, ...words]).channel.output)),
  );
  console.log(`# ${title} (${Math.round((performance.now() - beganMs) / 1000)} s)\n${reports.join("\n")}`);
  const expected =
    finds === undefined ? [/^result +no problem found on 2 hosts$/m] : [finds, /^result +1 problem$/m];
  if (!reports.every((report) => expected.every((pattern) => pattern.test(report))))
    throw new Error(`doctor is wrong about ${title}`);
}

async function makeImage(lab: Lab): Promise<string> {
  const path = join(lab.directory, "volume.hf");
  await makeVolume(path, { sizeBytes: 64 << 20 });
  return path;
}

/** One NBD server for both hosts. Returns its URL. */
async function startStorage({ lab, hub: { storage } }: Stage): Promise<string> {
  const words = ["nbdkit", "--foreground", "--ipaddr", storage.address, "file", await makeImage(lab)];
  await lab.untilListening(lab.start("nbdkit", [...storage.prefix, ...words]), storage.prefix, NBD_PORT);
  return `nbd://${storage.address}/`;
}
