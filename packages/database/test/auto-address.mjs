/* Runs in a network namespace of its own. Changes the network step by step, and prints where `auto` listens after each step. */
import { execFileSync } from "node:child_process";
import { networkInterfaces } from "node:os";
import { openVolume } from "@holdfast/volume-node";
import { open } from "../dist/index.js";

const [url] = process.argv.slice(2);
const seen = {};

function ip(...lines) {
  execFileSync("ip", ["-batch", "-"], { input: lines.join("\n") });
}

function link(name, ...addresses) {
  ip(`link add ${name} type veth peer name ${name}p`, `link set ${name} up`, `link set ${name}p up`);
  ip(...addresses.map((address) => `address add ${address} dev ${name}`));
}

/** The kernel reports the carrier of a new link a moment later. */
async function untilUp(name) {
  while (networkInterfaces()[name] === undefined) await new Promise((resolve) => setTimeout(resolve, 10));
}

async function addressOf(listen) {
  try {
    const volume = await openVolume(url, { listen, name: "asked" });
    const { members } = await volume.status();
    await volume.close();
    return members.find(({ name }) => name === "asked").address;
  } catch (error) {
    return `${error.code}: ${error.message}`;
  }
}

ip("link set lo up");
seen.withoutNetwork = await addressOf("auto");
await (await open(":memory:", { volume: { listen: "auto" } })).close();

link("docker0", "172.17.0.1/16");
link("eth0", "169.254.3.3/16", "10.1.0.5/24");
link("eth1", "10.2.0.5/24");
await Promise.all(["docker0", "eth0", "eth1"].map(untilUp));
seen.twoNetworks = await addressOf("auto:7000");

ip("route add default via 10.1.0.1 metric 200", "route add default via 10.2.0.1 metric 100");
seen.defaultRoute = await addressOf("auto:7000");

const server = await openVolume(url, { listen: "tls://10.1.0.5:0" });
seen.besideServer = await addressOf("auto");
await server.close();

ip("link delete eth0", "link delete eth1");
link("eth2", "fd00::1:5/64 nodad", "fd00::9/64 nodad preferred_lft 0");
await untilUp("eth2");
seen.onlyIpv6 = await addressOf("auto:7000");

console.log(JSON.stringify(seen));
