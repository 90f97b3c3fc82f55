/*
 * Hosts on one machine: network namespaces, each with one address, joined by a bridge that stands in a namespace of its
 * own. So nothing outside them is touched, and nobody is told of a cut: a host is cut off by its port of the bridge that
 * goes down, and one way between two hosts by a neighbour entry that leads to an Ethernet address which nobody has.
 */
import { execFile, spawnSync } from "node:child_process";
import { promisify } from "node:util";

const run = promisify(execFile);

/** Most hosts of one network: the last byte of an address. */
const HOSTS_MAX = 200;

/** One host. */
export interface NamespaceHost {
  /** Its name, for `ip netns exec`. */
  readonly namespace: string;
  /** Its IPv4 address. */
  readonly address: string;
  /** Words to put before a command, so that it runs there. */
  readonly prefix: readonly string[];
}

/** An Ethernet address of no host: locally administered, and none that Linux draws. */
const NOBODY = "02:00:00:00:00:01";

let networksCount = 0;

/** True if this process may make network namespaces here. */
export function canMakeNamespaces(): boolean {
  const name = `hf-probe-${process.pid}`;
  const made = spawnSync("ip", ["netns", "add", name]);
  if (made.status !== 0) return false;
  const inside = spawnSync("ip", ["netns", "exec", name, "ip", "link", "set", "lo", "up"]);
  spawnSync("ip", ["netns", "delete", name]);
  return inside.status === 0;
}

/** A network of hosts that can be cut off one by one, or from one another. */
export class NamespaceNetwork {
  /** The namespace of the bridge, which is named `switch` there. */
  readonly bridge: string;
  readonly #tag: string;
  readonly #hosts: NamespaceHost[] = [];

  private constructor(tag: string) {
    this.#tag = tag;
    this.bridge = `${tag}-sw`;
  }

  /** In the order of their addresses, which begin at 10.77.0.1. */
  get hosts(): readonly NamespaceHost[] {
    return this.#hosts;
  }

  /**
   * Makes the hosts; {@link remove} takes them away again.
   *
   * @throws RangeError when there are too many; the error of `ip` when this process may not.
   */
  static async make(hostCount: number): Promise<NamespaceNetwork> {
    if (hostCount < 1 || hostCount > HOSTS_MAX) throw new RangeError(`a network has 1 to ${HOSTS_MAX} hosts`);
    networksCount += 1;
    const network = new NamespaceNetwork(`hf${process.pid}n${networksCount}`);
    try {
      await run("ip", ["netns", "add", network.bridge]);
      await network.#inBridge("link", "add", "switch", "type", "bridge");
      await network.#inBridge("link", "set", "switch", "up");
      while (network.hosts.length < hostCount) await network.add();
      return network;
    } catch (error) {
      await network.remove();
      throw error;
    }
  }

  /** Makes one more host. @throws RangeError when there are too many. */
  async add(): Promise<NamespaceHost> {
    const number = this.#hosts.length + 1;
    if (number > HOSTS_MAX) throw new RangeError(`a network has 1 to ${HOSTS_MAX} hosts`);
    const namespace = `${this.#tag}-${number}`;
    const host = { namespace, address: `10.77.0.${number}`, prefix: ["ip", "netns", "exec", namespace] };
    this.#hosts.push(host);
    await this.#build(host);
    return host;
  }

  /** Gives a host a new network stack. The sockets of its killed processes would otherwise still send what they hold. */
  async renew(host: NamespaceHost): Promise<void> {
    await this.#inBridge("link", "delete", `port${this.#numberOf(host)}`);
    await run("ip", ["netns", "delete", host.namespace]);
    await this.#build(host);
  }

  /** Cuts a host off from all others; its connections stay open and say nothing. */
  async cut(host: NamespaceHost): Promise<void> {
    await this.#switchPort(host, "down");
  }

  /** Joins it again. */
  async heal(host: NamespaceHost): Promise<void> {
    await this.#switchPort(host, "up");
  }

  /** What `from` sends to `to` is lost from now on; the other way stays. */
  async cutOneWay(from: NamespaceHost, to: NamespaceHost): Promise<void> {
    await cutWays([{ from, to }]);
  }

  /** From now on, `one` and each of the others hear nothing of each other. */
  async separate(one: NamespaceHost, ...others: readonly NamespaceHost[]): Promise<void> {
    await cutWays(
      others.flatMap((other) => [
        { from: one, to: other },
        { from: other, to: one },
      ]),
    );
  }

  /** Undoes every cut. */
  async healAll(): Promise<void> {
    for (const host of this.hosts) {
      await this.#switchPort(host, "up");
      // Learned entries go too, and are learned again.
      for (const state of ["permanent", "all"])
        await run("ip", ["-n", host.namespace, "neighbour", "flush", "dev", "eth0", "nud", state]);
    }
  }

  /** Takes everything away; the processes inside must have ended. */
  async remove(): Promise<void> {
    for (const name of [...this.hosts.map(({ namespace }) => namespace), this.bridge])
      await run("ip", ["netns", "delete", name]).catch(() => undefined);
  }

  async #build(host: NamespaceHost): Promise<void> {
    const { namespace, address } = host;
    const number = this.#numberOf(host);
    const port = `port${number}`;
    // It stays when the host is renewed, so the neighbour entries of the others stay right.
    const ethernet = `02:77:00:00:00:${number.toString(16).padStart(2, "0")}`;
    await run("ip", ["netns", "add", namespace]);
    const peer = ["name", "eth0", "address", ethernet, "netns", namespace];
    await this.#inBridge("link", "add", port, "type", "veth", "peer", ...peer);
    await this.#inBridge("link", "set", port, "master", "switch", "up");
    await run("ip", ["-n", namespace, "address", "add", `${address}/24`, "dev", "eth0"]);
    await run("ip", ["-n", namespace, "link", "set", "eth0", "up"]);
    await run("ip", ["-n", namespace, "link", "set", "lo", "up"]);
  }

  async #switchPort(host: NamespaceHost, state: "up" | "down"): Promise<void> {
    await this.#inBridge("link", "set", `port${this.#numberOf(host)}`, state);
  }

  async #inBridge(...words: string[]): Promise<void> {
    await run("ip", ["-n", this.bridge, ...words]);
  }

  #numberOf(host: NamespaceHost): number {
    if (!this.#hosts.includes(host)) throw new RangeError(`${host.namespace} belongs to another network`);
    return this.#hosts.indexOf(host) + 1;
  }
}

/** All commands are started before the first one gets its order. A host that is cut off before the others would be evicted as a minority. */
async function cutWays(ways: readonly Record<"from" | "to", NamespaceHost>[]): Promise<void> {
  const started = ways.map(({ from, to }) => ({
    to,
    command: run("ip", ["-n", from.namespace, "-batch", "-"]),
  }));
  for (const { to, command } of started)
    command.child.stdin?.end(`neighbour replace ${to.address} lladdr ${NOBODY} dev eth0 nud permanent\n`);
  await Promise.all(started.map(({ command }) => command));
}
