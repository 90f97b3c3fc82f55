/*
 * Two hosts with kernels of their own, under qemu. A run talks to them over a second network card, which no cut reaches.
 */
import { randomUUID } from "node:crypto";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import {
  bootGuest,
  type Guest,
  GUEST_TOOLS,
  makeHostImage,
  type StoragePlace,
  type StorageServer,
} from "@holdfast/file-systems";
import type { Hub, Tap } from "./hub.ts";
import type { Lab } from "./lab.ts";
import type { Channel } from "./channel.ts";
import type { Fault, Host, Site } from "./site.ts";
import { WORKER_PROGRAM } from "./worker-program.ts";

const NAMES = ["guest1", "guest2"];

/** A guest's memory, in MiB. Its files take 150 of them. */
export const MEBIBYTES = 900;

/** Emulated processors are that much slower. */
export const TIMING_FACTOR = 5;

const WORKER_PATH = "/app/worker.mjs";

/** The programs that guests need, with their Debian packages. */
export const GUEST_PROGRAMS: Readonly<Record<string, string>> = { ...GUEST_TOOLS, "apt-get": "apt" };

/** What a site of guests has of its own. */
export interface GuestStorage extends Pick<Host, "url" | "options">, Pick<Site, "fence"> {
  /** It is not started yet. */
  readonly server: StorageServer;
  /** The file that it serves, which is not made yet. */
  readonly path: string;
  /** Commands of this machine that the guests need. */
  readonly commands: readonly string[];
  /** Gives a guest the disk after each boot. */
  attach(guest: Guest): Promise<void>;
}

/** Where the storage server of a site runs. */
export function storagePlace(lab: Lab, { storage }: Hub): StoragePlace {
  return { enter: storage.prefix, address: storage.address, folder: lab.directory };
}

/** Starts the storage, and makes the guests' image. */
export async function startGuestSite(lab: Lab, hub: Hub, storage: GuestStorage): Promise<Site> {
  const { server, path } = storage;
  const image = join(lab.directory, "image");
  makeHostImage(image, { commands: storage.commands, files: workerFiles() }, console.error);
  await lab.run(["truncate", "--size=1G", path]);
  lab.defer(() => server.kill());
  await server.start();
  const hosts: Host[] = [];
  for (const name of NAMES) {
    const tap = await hub.addTap();
    await lab.run([...tap.prefix, "ip", "link", "set", "lo", "up"]);
    const host = new GuestHost({ name, image, tap }, storage);
    lab.defer(() => host.losePower());
    hosts.push(host);
  }
  const copy = (from: string, to: string): Promise<string> => lab.run(["cp", "--sparse=always", from, to]);
  return {
    hosts,
    url: path,
    timingFactor: TIMING_FACTOR,
    fence: storage.fence,
    faults: faultsOf(server),
    async remember() {
      await copy(path, `${path}.copy`);
      return async () => void (await copy(`${path}.copy`, path));
    },
  };
}

interface GuestPlace {
  readonly name: string;
  readonly image: string;
  readonly tap: Tap;
}

class GuestHost implements Host {
  readonly name: string;
  readonly address: string;
  readonly url: string;
  readonly options: Readonly<Record<string, unknown>>;
  readonly #place: GuestPlace;
  readonly #storage: GuestStorage;
  readonly #machineId = randomUUID().replaceAll("-", "");
  #booting: Promise<Guest> | undefined;
  #guest: Guest | undefined;

  constructor(place: GuestPlace, storage: GuestStorage) {
    this.name = place.name;
    this.address = place.tap.address;
    this.url = storage.url;
    this.options = storage.options ?? {};
    this.#place = place;
    this.#storage = storage;
  }

  async boot(): Promise<void> {
    const { image, tap } = this.#place;
    const cable = { enter: tap.prefix, tap: tap.name, address: tap.address, hostName: this.name };
    this.#booting = bootGuest(image, MEBIBYTES, cable);
    const guest = await this.#booting;
    this.#guest = guest;
    await guest.shell(`echo ${this.#machineId} >/etc/machine-id`);
    await this.#storage.attach(guest);
  }

  startWorker(): Promise<Channel> {
    if (this.#guest === undefined) throw new Error(`${this.name} is off`);
    const { stdin, stdout } = this.#guest.run("sh", ["-c", `exec node ${WORKER_PATH} 2>&1`]);
    return Promise.resolve({ input: stdin, output: stdout });
  }

  async losePower(): Promise<void> {
    // An interrupted run may end during a boot, whose caller gets its error.
    await Promise.allSettled([this.#booting]);
    await this.#guest?.close();
    this.#guest = undefined;
  }

  freeze(): void {
    this.#guest?.freeze();
  }

  thaw(): void {
    this.#guest?.thaw();
  }
}

/** The worker, and the one package that it imports besides Holdfast. */
function workerFiles(): Readonly<Record<string, string>> {
  const manifest = fileURLToPath(import.meta.resolve("@holdfast/real-faults/package.json"));
  const installed = "/app/node_modules/@holdfast/real-faults";
  return {
    [WORKER_PATH]: WORKER_PROGRAM,
    [`${installed}/package.json`]: manifest,
    [`${installed}/dist/contend`]: join(dirname(manifest), "dist/contend"),
  };
}

function faultsOf(server: StorageServer): readonly Fault[] {
  const stall: Fault["begin"] = () => {
    server.stall();
    return Promise.resolve(() => Promise.resolve(server.resume()));
  };
  const restart: Fault["begin"] = async () => {
    await server.kill();
    return () => server.start();
  };
  return [
    { kind: "the storage stalls", begin: stall },
    { kind: "the storage restarts", begin: restart },
  ];
}
