/*
 * Three hosts on one RBD image, each with its own qemu-nbd and one member.
 */
import { createInterface } from "node:readline";
import { BRIDGE_URL, CephCluster, Hub, type Lab, Machine } from "@holdfast/clusters";
import { makeVolume } from "holdfast";
import { programPath } from "../programs.ts";
import type { Order, Role } from "./host-process.ts";
import { timeOf } from "./loads.ts";

const HOST_COUNT = 3;

/** A running host. */
export interface Host {
  readonly machine: Machine;
  ask<T>(order: Order): Promise<T>;
}

/** The hosts, by what they do. */
export interface Roles {
  readonly server: Host;
  readonly first: Host;
  readonly second: Host;
}

/** Ceph and its hosts. Their lab removes them. */
export class Hosts {
  readonly #lab: Lab;
  readonly #ceph: CephCluster;
  readonly #hosts: Map<Machine, Host> = new Map();

  private constructor(lab: Lab, ceph: CephCluster) {
    this.#lab = lab;
    this.#ceph = ceph;
  }

  static async start(lab: Lab): Promise<Hosts> {
    const hub = await Hub.make(lab);
    const ceph = await CephCluster.start(lab, hub);
    await makeVolume(await ceph.startOutsideBridge(), {});
    const hosts = new Hosts(lab, ceph);
    while (hosts.#hosts.size < HOST_COUNT) await hosts.#boot(await Machine.add(lab, hub));
    return hosts;
  }

  /** Waits until one host serves, and the dead are evicted. */
  roles(): Promise<Roles> {
    const hosts = [...this.#hosts.values()];
    return this.#lab.until("the members agree on a server", async () => {
      const roles = await Promise.all(hosts.map((host) => host.ask<Role>({ kind: "role" })));
      const server = hosts.find((_, index) => roles[index]?.isServing);
      const [first, second] = hosts.filter((host) => host !== server);
      const isWhole = roles.every(({ memberCount }) => memberCount === HOST_COUNT);
      return isWhole && server && first && second && { server, first, second };
    });
  }

  /** Milliseconds from a loss of power of the server's host until another host has written a key that it had written last. */
  async failOver(): Promise<number> {
    const { server, first } = await this.roles();
    await server.ask({ kind: "put", key: "held", value: "before" });
    const waitMs = await timeOf(async () => {
      await server.machine.losePower();
      await first.ask({ kind: "put", key: "held", value: "after" });
    });
    await this.#boot(server.machine);
    return waitMs;
  }

  async #boot(machine: Machine): Promise<void> {
    await machine.boot();
    await this.#ceph.startBridge(machine);
    const program = programPath("ceph/host-process.js");
    const member = machine.start([process.execPath, program, BRIDGE_URL, `tls://${machine.address}:7000`]);
    const { input, output } = member.channel;
    const lines = createInterface({ input: output, signal: this.#lab.signal })[Symbol.asyncIterator]();
    const ask = async <T>(order: Order): Promise<T> => {
      input.write(`${JSON.stringify(order)}\n`);
      const { done, value } = await lines.next();
      if (done) {
        await this.#lab.until("the member ends", () => member.assertRunning() ?? false);
        throw new Error("the member ended without an answer");
      }
      // Both ends are this package's.
      return JSON.parse(value) as T;
    };
    await ask({ kind: "role" });
    this.#hosts.set(machine, { machine, ask });
  }
}
