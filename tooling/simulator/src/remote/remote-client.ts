/* One client without the disk, in a process of its own. Calls go into it as messages, as they go into members. */
import { HoldfastError, utf8 } from "@holdfast/environment";
import type { AnyDataset } from "@holdfast/datasets";
import { connect, type ClientPorts, type RemoteVolume } from "@holdfast/remote";
import type { TextItems } from "../scenario/cluster.ts";
import type { Counters } from "../scenario/counters.ts";
import { type CallEnd, describeError } from "../scenario/fleet.ts";
import type { Violation } from "../scenario/violation.ts";
import type { SimulatedNetwork } from "../world/network.ts";
import type { SimulatedProcess } from "../world/process.ts";
import { clientPortsOf } from "./remote-ports.ts";

/** What a client works with. */
export interface RemoteClientOptions {
  readonly network: SimulatedNetwork;
  readonly counters: Counters;
  readonly onViolation: (violation: Violation) => void;
}

/** What a client has once it is connected. */
export interface Connected extends TextItems {
  readonly volume: RemoteVolume;
  readonly dataset: AnyDataset;
}

/** From shorter than an election to longer than an eviction. */
const LEASES_MS = [400, 1200, 4000];

/** The shorter one lets calls expire during a fault. */
const CONNECT_TIMEOUTS_MS = [1000, 15_000];

/** One client. */
export class RemoteClient {
  readonly process: SimulatedProcess;
  readonly ports: ClientPorts;
  readonly #options: RemoteClientOptions;
  #volume: RemoteVolume | undefined;
  #connected: Connected | undefined;

  constructor(process: SimulatedProcess, options: RemoteClientOptions) {
    this.process = process;
    this.ports = clientPortsOf(process, options.network);
    this.#options = options;
  }

  /** Tries once to connect and to open the dataset. True if the client is ready for calls. */
  async connect(addresses: readonly string[], key: string): Promise<boolean> {
    const random = this.process.random.fork("options");
    const options = {
      key,
      lockLeaseMs: random.pick(LEASES_MS) ?? 0,
      connectTimeoutMs: random.pick(CONNECT_TIMEOUTS_MS) ?? 0,
      onNewSession: () => this.#options.counters.add("remote session replaced"),
    };
    await this.#inside(async () => {
      this.#volume ??= await connect(addresses, options, this.ports);
      this.#connected = connectedOf(this.#volume, await this.#volume.dataset());
    });
    return this.#connected !== undefined;
  }

  call<T>(action: (connected: Connected) => Promise<T> | T): Promise<CallEnd<T>> {
    const connected = this.#connected;
    return connected === undefined
      ? Promise.resolve({ type: "died" })
      : this.#inside(async () => action(connected));
  }

  async close(): Promise<void> {
    await this.#inside(async () => this.#volume?.close());
  }

  #inside<T>(action: () => Promise<T>): Promise<CallEnd<T>> {
    return new Promise((resolve) => {
      this.process.post("message", () => {
        action().then(
          (value) => resolve({ type: "value", value }),
          (error: unknown) => {
            this.#judge(error);
            resolve({ type: "error", error });
          },
        );
      });
    });
  }

  /** Runs with clients damage nothing. */
  #judge(error: unknown): void {
    const { counters, onViolation } = this.#options;
    if (
      error instanceof HoldfastError &&
      error.code !== "ERR_HOLDFAST_INTERNAL" &&
      error.category !== "corruption"
    )
      counters.add(`remote ${error.code}`);
    else onViolation({ type: "failure", message: `${this.process.name}: ${describeError(error)}` });
  }
}

/** The text of a value. */
export function textOf(value: Uint8Array | undefined): string | undefined {
  return value === undefined ? undefined : utf8.decode(value);
}

function connectedOf(volume: RemoteVolume, dataset: AnyDataset): Connected {
  return {
    volume,
    dataset,
    put: (key, value) => dataset.put(key, value),
    del: (key) => dataset.delete(key),
    transact: (writes) =>
      dataset.batch(writes.map(({ key, value }) => (value === undefined ? { key } : { key, value }))),
    get: async (key) => textOf(await dataset.get(key)),
    readTogether: (keys) =>
      dataset.transaction(async (transaction) => {
        const values: (string | undefined)[] = [];
        for (const key of keys) values.push(textOf(await transaction.get(key)));
        return values;
      }),
    async scan() {
      const found = new Map<string, string>();
      for await (const { key, value } of dataset.scan()) found.set(utf8.decode(key), utf8.decode(value));
      return found;
    },
  };
}
