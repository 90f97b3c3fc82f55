/* How a command reaches a volume with `--connect`. The key comes from the environment, since other users can read a command line. */
import type { Logger } from "@holdfast/environment";
import {
  type Call,
  type CallOptions,
  Connection,
  type ConnectOptions,
  parseClientKey,
  RemoteVolume,
  settingsOf,
  type Welcome,
} from "@holdfast/remote";
import { readKeyFile } from "@holdfast/replication-jobs";
import { UsageError } from "@holdfast/text";
import { clientPorts, type VolumeCaller } from "@holdfast/volume-node";
import type { StoresVolume } from "../reach/stores-volume.ts";

/** Reads and writes through a member of any host. */
export class RemoteCaller implements VolumeCaller, StoresVolume {
  readonly via = "remote member" as const;
  readonly volume: RemoteVolume;
  readonly welcome: Welcome;
  readonly #connection: Connection;

  private constructor(connection: Connection, welcome: Welcome) {
    this.#connection = connection;
    this.volume = new RemoteVolume(connection, welcome.fsid);
    this.welcome = welcome;
  }

  /** @param ending - Its reason is thrown. */
  static async connect(
    address: string,
    { keyWarnings, ...options }: Omit<ConnectOptions, "key"> & { readonly keyWarnings: Pick<Logger, "warn"> },
    ending: AbortSignal,
  ): Promise<RemoteCaller> {
    const connection = new Connection(
      settingsOf(
        address,
        { ...options, key: await environmentKey(keyWarnings), signal: ending },
        clientPorts,
      ),
      clientPorts,
    );
    const welcome = await connection.open().catch((error: unknown) => {
      throw ending.aborted ? ending.reason : error;
    });
    return new RemoteCaller(connection, welcome);
  }

  call<Request, Reply>(call: Call<Request, Reply>, request: Request, options?: CallOptions): Promise<Reply> {
    return this.#connection.calls.call(call, request, options);
  }

  readonly status: StoresVolume["status"] = (options) => this.volume.status(options);
  readonly objects: StoresVolume["objects"] = (name, options) => this.volume.objects(name, options);
  readonly objectStores: StoresVolume["objectStores"] = (options) => this.volume.objectStores(options);
  readonly dropObjectStore: StoresVolume["dropObjectStore"] = (name, options) =>
    this.volume.dropObjectStore(name, options);

  close(): Promise<void> {
    return this.volume.close();
  }
}

async function environmentKey(log: Pick<Logger, "warn">): Promise<string | Uint8Array> {
  const { HOLDFAST_KEY: text = "", HOLDFAST_KEY_FILE: path = "" } = process.env;
  if ((text === "") === (path === ""))
    throw new UsageError(
      "a client needs its key in exactly one of the variables HOLDFAST_KEY_FILE (a path) and HOLDFAST_KEY (the text)",
    );
  const key = path === "" ? text : await readKeyFile(path, { log, maker: "holdfast client add" });
  parseClientKey(path === "" ? "HOLDFAST_KEY" : path, key);
  return key;
}
