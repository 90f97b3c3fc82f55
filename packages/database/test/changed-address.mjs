/* Runs in a network namespace of its own. Takes the address of running members away, and prints what they do. */
import { execFileSync, fork } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { openVolume } from "@holdfast/volume-node";

const [url, scene, timesText] = process.argv.slice(2);
const times = JSON.parse(timesText);
const lines = [];
const keep = (facts) => void lines.push(facts);
const log = { debug() {}, info: keep, warn: keep, error: keep };

function ip(...commands) {
  execFileSync("ip", ["-batch", "-"], { input: commands.join("\n") });
}

async function until(condition) {
  while (!(await condition())) await sleep(50);
}

async function link(name, address) {
  ip(`link add ${name} type veth peer name ${name}p`, `link set ${name} up`, `link set ${name}p up`);
  ip(`address add ${address}/24 dev ${name}`);
  await until(() => networkInterfaces()[name]);
}

async function addressesOf(volume) {
  return (await volume.status()).members.map(({ address }) => address);
}

function untilAt(volume, host) {
  return until(async () => (await addressesOf(volume)).every((address) => address.includes(host)));
}

const REMOVE = "address del 10.1.0.5/24 dev eth0";
const ADD = "address add 10.1.0.6/24 dev eth0";

const scenes = {
  async failOver() {
    const first = await openVolume(url, { ...times, listen: "auto:7000" });
    const second = await openVolume(url, { ...times, listen: "auto:7001" });
    await link("eth1", "10.2.0.5");
    ip("route add default via 10.2.0.1", REMOVE, ADD);
    await untilAt(second, "10.1.0.6");
    await first.close();
    await (await second.dataset()).put("key", "value");
    return await addressesOf(second).finally(() => second.close());
  },
  async thread() {
    const first = await openVolume(url, { ...times, listen: "auto", usesServerThread: true, log });
    ip(REMOVE, ADD);
    await untilAt(first, "10.1.0.6");
    // Only another process makes the server move to its thread.
    const second = fork(import.meta.filename, [url, "guest", timesText]);
    const servers = () => lines.filter(({ event }) => event === "server.opened");
    await until(() => servers().length > 1);
    const { address } = servers()[1];
    second.disconnect();
    await once(second, "exit");
    await first.close();
    return address;
  },
  async explicit() {
    const volume = await openVolume(url, { ...times, listen: "tls://10.1.0.5:7000" });
    ip(REMOVE, ADD);
    const [{ code, message }] = await once(process, "warning");
    return { code, message, addresses: await addressesOf(volume).finally(() => volume.close()) };
  },
  async movedName() {
    const nameIs = (address) => writeFileSync(`${url}.hosts`, `${address} moving.test\n`);
    nameIs("10.1.0.5");
    execFileSync("mount", ["--bind", `${url}.hosts`, "/etc/hosts"]);
    const first = await openVolume(url, { ...times, listen: "auto:7000" });
    const second = await openVolume(url, { ...times, listen: "tls://moving.test:7001" });
    nameIs("10.1.0.6");
    const [{ code, message }] = await once(process, "warning");
    ip(ADD);
    await until(() => execFileSync("ss", ["-Hltn"]).includes("10.1.0.6:7001"));
    await first.close();
    await (await second.dataset()).put("key", "value");
    return { code, message, addresses: await addressesOf(second).finally(() => second.close()) };
  },
  async otherInterface() {
    const volume = await openVolume(url, { ...times, listen: "auto:7000", log });
    await link("eth1", "10.2.0.5");
    ip(REMOVE);
    await untilAt(volume, "10.2.0.5");
    ip(ADD);
    await untilAt(volume, "10.1.0.6");
    await volume.close();
    return lines
      .filter(({ event }) => /^address\.(?:lost|regained)/.test(event))
      .map(({ event, address }) => `${event} ${address}`);
  },
};

if (scene === "guest") {
  const [volume] = await Promise.all([
    openVolume(url, { ...times, listen: "auto" }),
    once(process, "disconnect"),
  ]);
  await volume.close();
} else {
  ip("link set lo up");
  await link("eth0", "10.1.0.5");
  console.log(JSON.stringify(await scenes[scene]()));
}
