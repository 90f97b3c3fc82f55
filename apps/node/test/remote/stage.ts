/* A volume in memory, and members and clients of it in the test's process. */
import { once } from "node:events";
import { type AddressInfo, connect as dial, createServer, type Socket } from "node:net";
import { removeMemoryDevice } from "@holdfast/block-device";
import { SILENT_LOGGER } from "@holdfast/environment";
import { afterAll, onTestFinished } from "vitest";
import {
  type AllowedClient,
  type ClientService,
  connect,
  type ConnectOptions,
  makeClientKey,
  makeVolume,
  openVolume,
  type RemoteVolume,
  type Volume,
} from "../../src/index.ts";
import { introduce } from "../../src/remote/calls/volume-calls.ts";
import { Link } from "../../src/remote/client/link.ts";
import { parseClientKey } from "../../src/remote/key.ts";

export const KEY: string = makeClientKey("app");
export const EVERYTHING: AllowedClient = { key: KEY, write: ["*", "store:*", "lock:*"] };

/** A volume for the tests of one file. */
export async function volumeOfFile(name: string): Promise<{ url: string; volume: Volume }> {
  const url = `memory:${name}?size=256M`;
  await makeVolume(url);
  const volume = await openVolume(url, { pollMaxUs: 0 });
  afterAll(async () => {
    await volume.close();
    removeMemoryDevice(name);
  });
  return { url, volume };
}

export async function serve(
  volume: Volume,
  clients: readonly AllowedClient[] = [EVERYTHING],
): Promise<ClientService> {
  const service = await volume.serveClients({ listen: "tls://127.0.0.1:0", clients });
  onTestFinished(async () => {
    await service.setClients([]);
    await service.close();
  });
  return service;
}

export async function clientOf(
  members: readonly { address: string }[],
  options: Partial<ConnectOptions> = {},
): Promise<RemoteVolume> {
  const client = await connect(
    members.map(({ address }) => address),
    { key: KEY, ...options },
  );
  onTestFinished(() => client.close());
  return client;
}

export async function all<T>(items: AsyncIterable<T>): Promise<T[]> {
  const list: T[] = [];
  for await (const item of items) list.push(item);
  return list;
}

export function codeOf(call: Promise<unknown>): Promise<string> {
  return call.then(
    () => "done",
    (error: Error & { code?: string }) => error.code?.replace("ERR_HOLDFAST_", "") ?? error.name,
  );
}

/** The network between clients and a member. */
export interface Wire {
  readonly address: string;
  /** Where further connections lead. */
  target: { readonly address: string };
  /** The present connections lose what the member says. */
  deafen(): void;
  /** Breaks the present connections. */
  cut(): void;
  /** Also refuses further ones, as a dead member does. */
  end(): void;
}

export async function wireTo(target: Wire["target"]): Promise<Wire> {
  const pairs: (readonly [Socket, Socket])[] = [];
  const server = createServer({ noDelay: true }, (near) => {
    const far = dial({ host: "127.0.0.1", port: Number(new URL(wire.target.address).port), noDelay: true });
    near.on("error", () => far.destroy()).pipe(far);
    far.on("error", () => near.destroy()).pipe(near);
    pairs.push([near, far]);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const wire: Wire = {
    address: `tls://127.0.0.1:${(server.address() as AddressInfo).port}`,
    target,
    deafen: () => pairs.forEach(([near, far]) => far.unpipe(near)),
    cut: () =>
      pairs
        .splice(0)
        .flat()
        .forEach((socket) => socket.destroy()),
    end() {
      server.close();
      wire.cut();
    },
  };
  onTestFinished(() => wire.end());
  return wire;
}

/** A bare session, without the checks and the queue of the library. */
export async function linkTo({ address }: Wire["target"]): Promise<Link> {
  const link = new Link({ address, key: parseClientKey("key", KEY), log: SILENT_LOGGER, onChange: () => {} });
  onTestFinished(() => link.leave());
  await link.send(introduce.command, introduce.request.encode({ id: 1n })).reply;
  return link;
}
