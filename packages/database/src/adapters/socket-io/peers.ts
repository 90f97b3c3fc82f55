/*
 * The other servers, by the keys of their items.
 *
 * A worker of an earlier release has a key for each namespace, and forgets a server that is silent in that namespace for 10 s. It sends
 * something every 5 s itself. So its messages are answered with heartbeats, which need no timer and end with the last such worker.
 */
import { nodeClock } from "@holdfast/platform-node";
import type { Envelope } from "./envelope.ts";

/**
 * The minimum interval between heartbeats. A worker of an earlier release sends every 5 s, so it gets a heartbeat at
 * least every 7 s.
 */
const HEARTBEAT_PAUSE_MS = 2000;

/** The keys that workers of an earlier release have for one namespace. */
interface HeartbeatGroup {
  readonly keys: Set<string>;
  nextHeartbeatMs: number;
}

/** An in-memory list of the other servers that have an item in the dataset. */
export class Peers {
  readonly #servers: Set<string> = new Set();
  readonly #groups: Map<string, HeartbeatGroup> = new Map();
  readonly #namespaces: Map<string, string> = new Map();

  get isEmpty(): boolean {
    return this.#servers.size + this.#namespaces.size === 0;
  }

  has(key: string): boolean {
    return this.#servers.has(key) || this.#namespaces.has(key);
  }

  /** The keys of the servers that must answer a request in this namespace. */
  keysIn(namespace: string): string[] {
    return [...this.#servers, ...(this.#groups.get(namespace)?.keys ?? [])];
  }

  add(key: string, { isOfServer, namespace }: Envelope): void {
    if (isOfServer) return void this.#servers.add(key);
    const group = this.#groups.get(namespace) ?? { keys: new Set(), nextHeartbeatMs: -Infinity };
    group.keys.add(key);
    this.#groups.set(namespace, group);
    this.#namespaces.set(key, namespace);
  }

  delete(key: string): void {
    this.#servers.delete(key);
    const namespace = this.#namespaces.get(key);
    if (namespace === undefined) return;
    this.#namespaces.delete(key);
    const keys = this.#groups.get(namespace)?.keys;
    keys?.delete(key);
    if (keys?.size === 0) this.#groups.delete(namespace);
  }

  /** True if the namespace has a worker of an earlier release, which forgets this server without heartbeats. */
  needHeartbeats(namespace: string): boolean {
    return this.#groups.has(namespace);
  }

  /** True if a heartbeat is due in the namespace. The caller sends it. */
  takeHeartbeat(namespace: string): boolean {
    const [group, nowMs] = [this.#groups.get(namespace), nodeClock.now()];
    if (group === undefined || nowMs < group.nextHeartbeatMs) return false;
    group.nextHeartbeatMs = nowMs + HEARTBEAT_PAUSE_MS;
    return true;
  }
}
