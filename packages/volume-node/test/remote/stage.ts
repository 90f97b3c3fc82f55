/* A volume in memory, and members and clients of it in the test's process. */
import { once } from "node:events";
import { type AddressInfo, connect as dial, createServer, type Socket } from "node:net";
import { removeMemoryDevice } from "@holdfast/block-device";
import { SILENT_LOGGER } from "@holdfast/environment";
import {
  type AllowedClient,
  type ClientService,
  connect as connectWith,
  type ConnectOptions,
  introduce,
  keyedRoute,
  Link,
  parseClientKey,
  type RemoteVolume,
} from "@holdfast/remote";
import { afterAll, onTestFinished } from "vitest";
import { clientPorts } from "../../src/access/client-ports.ts";
import { makeClientKey, makeVolume, type Volume } from "../../src/index.ts";
import { openPatientVolume } from "../patient-volume.ts";

export const KEY: string = makeClientKey("app");
export const EVERYTHING: AllowedClient = { key: KEY, write: ["*", "store:*", "lock:*"] };

const ATTEMPTS_MAX = 5;

/** A volume for the tests of one file. */
export async function volumeOfFile(name: string, size = "256M"): Promise<{ url: string; volume: Volume }> {
  const url = `memory:${name}?size=${size}`;
  await makeVolume(url);
  const volume = await openPatientVolume(url, { pollMaxUs: 0 });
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

export function connect(address: string | readonly string[], options: ConnectOptions): Promise<RemoteVolume> {
  return connectWith(address, options, clientPorts);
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

/** For `expect.poll`. The limit only ends a test that has failed. */
export const PATIENTLY = { interval: 5, timeout: 40_000 };

/**
 * Plays a story that the product has `limitMs` for. A failure counts at once unless the machine has used up that time; then the story is
 * played again. A product that is wrong fails each time.
 */
export async function givenTime<T>(limitMs: number, story: (attempt: number) => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    const startMs = performance.now();
    try {
      return await story(attempt);
    } catch (error) {
      if (performance.now() - startMs < limitMs || attempt === ATTEMPTS_MAX) throw error;
    }
  }
}

/** The network between clients and a member. */
export interface Wire {
  readonly address: string;
  /** Where further connections lead. */
  target: { readonly address: string };
  /** The present connections lose what the member says. */
  deafen(): void;
  /** The client finds its connections broken and further ones refused. The member notices nothing. */
  strand(): void;
  /** Breaks the present connections. */
  cut(): void;
  /** Also refuses further ones, as a dead member does. */
  end(): void;
}

/** @param delayMs - How long the first bytes of a client are on their way. */
export async function wireTo(target: Wire["target"], delayMs = 0): Promise<Wire> {
  const pairs: (readonly [Socket, Socket])[] = [];
  const server = createServer({ noDelay: true }, (near) => {
    const far = dial({ host: "127.0.0.1", port: Number(new URL(wire.target.address).port), noDelay: true });
    near.on("error", () => far.destroy());
    if (delayMs === 0) near.pipe(far);
    else setTimeout(() => near.pipe(far), delayMs);
    far.on("error", () => near.destroy()).pipe(near);
    pairs.push([near, far]);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const wire: Wire = {
    address: `tls://127.0.0.1:${(server.address() as AddressInfo).port}`,
    target,
    deafen: () => pairs.forEach(([near, far]) => far.unpipe(near)),
    strand() {
      server.close();
      for (const [near, far] of pairs) {
        near.unpipe(far).removeAllListeners("error").destroy();
        far.unpipe(near).resume();
      }
    },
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
export async function linkTo({ address }: Wire["target"], session = 1): Promise<Link> {
  const link = new Link(
    {
      address,
      route: keyedRoute(address, parseClientKey("key", KEY), clientPorts),
      log: SILENT_LOGGER,
      onChange: () => {},
    },
    clientPorts,
  );
  onTestFinished(() => link.leave());
  await link.ask(introduce, { id: 1n, session });
  return link;
}
