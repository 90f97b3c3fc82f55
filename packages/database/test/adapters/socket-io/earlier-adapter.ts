/* Stands for the adapter of the release that counted servers by heartbeats: its keys, records and base class, without binary values. */
import {
  ClusterAdapterWithHeartbeat,
  type ClusterMessage,
  type ClusterResponse,
  MessageType,
} from "socket.io-adapter";
import type { Database } from "../../../src/index.ts";
import type { AdapterFactory } from "../../../src/adapters/socket-io.ts";

/** The heartbeats come sooner than in that release, and no server is forgotten on a busy machine. */
const TIMES = { heartbeatInterval: 300, heartbeatTimeout: 300_000 };

/** Makes such adapters. */
export interface Earlier {
  readonly factory: AdapterFactory;
  /** The heartbeats that the present release has sent. */
  readonly heartbeatsCount: number;
}

/** It works until the handle closes. */
export async function earlierAdapter(db: Database): Promise<Earlier> {
  const dataset = await db.dataset<Envelope>("socket.io", { encoding: "structured" });
  const adapters: Set<EarlierAdapter> = new Set();

  class EarlierAdapter extends ClusterAdapterWithHeartbeat {
    constructor(namespace: unknown) {
      super(namespace, TIMES);
      adapters.add(this);
    }

    receive(uid: string, envelope: Envelope | undefined): void {
      const nsp: string = this.nsp.name;
      if (envelope === undefined) this.onMessage({ type: MessageType.ADAPTER_CLOSE, uid, nsp });
      else if (envelope.namespace === nsp && (envelope.to ?? this.uid) === this.uid)
        this.onMessage(JSON.parse(envelope.json));
    }

    override async close(): Promise<void> {
      if (!adapters.delete(this)) return;
      super.close();
      await dataset.delete(this.uid);
    }

    protected async doPublish(message: ClusterMessage | ClusterResponse, to?: string): Promise<string> {
      const envelope = {
        to,
        namespace: message.nsp,
        json: JSON.stringify(message),
        mark: "mark",
        binaries: [],
      };
      if (adapters.has(this)) await dataset.put(this.uid, envelope, { ephemeral: true });
      return "";
    }

    protected async doPublishResponse(requester: string, response: ClusterResponse): Promise<void> {
      await this.doPublish(response, requester);
    }
  }

  const earlier = {
    heartbeatsCount: 0,
    factory: function makeAdapter(namespace: unknown) {
      return new EarlierAdapter(namespace);
    },
  };
  const watcher = dataset.watch();
  await watcher.ready;
  void (async () => {
    for await (const { key, value } of watcher) {
      if (value?.isOfServer && JSON.parse(value.json).type === MessageType.HEARTBEAT)
        earlier.heartbeatsCount += 1;
      for (const adapter of adapters) adapter.receive(key, value);
    }
  })();
  return earlier;
}

interface Envelope {
  readonly to: string | undefined;
  readonly namespace: string;
  readonly json: string;
  readonly isOfServer?: true;
}
