/*
 * Three hosts reach a small disk but not each other, for a long time. One server must stay and go on taking writes, and the space must
 * stay level. Needs nbdkit, and the right to make network namespaces.
 *
 *     npm run soak -- partition --minutes 15
 */
import { execFile } from "node:child_process";
import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs, promisify } from "node:util";
import { type Child, start } from "@holdfast/processes";
import {
  canMakeNamespaces,
  FaultyDisk,
  hasNbdkit,
  type NamespaceHost,
  NamespaceNetwork,
  until,
} from "../index.ts";
import { makeVolume } from "holdfast";
import { COMMAND } from "@holdfast/demo/member-process";

const VOLUME_BYTES = 64n << 20n;

/** A write and a look at the space come so often, in milliseconds. */
const ROUND_MS = 30_000;

/** A command that takes longer, in milliseconds, fails the trial. */
const COMMAND_MS = 120_000;

/** After the first round, which evicts the members that are cut off, the free space may shrink by so many blocks. */
const LEVEL_BLOCKS = 256;

interface Space {
  readonly freeBlocks: number;
  readonly quarantinedBlocks: number;
}

/** `holdfast run` on one host, and the commands of that host. */
class Host {
  /** How often each event was logged. */
  readonly counts: Map<string, number> = new Map();
  readonly #place: NamespaceHost;
  readonly #url: string;
  readonly #env: NodeJS.ProcessEnv;
  #child: Child | undefined;

  /** @param folder - For sockets: commands must not find the member of another host. */
  constructor(place: NamespaceHost, { url, folder }: { readonly url: string; readonly folder: string }) {
    this.#place = place;
    this.#url = url;
    this.#env = { ...process.env, TMPDIR: folder, XDG_RUNTIME_DIR: folder };
  }

  /** Starts the member, and resolves when it has joined. */
  async start(): Promise<void> {
    const words = this.#words("run", ["--listen", `tls://${this.#place.address}:7000`]);
    const child = start(["ip", ...words], { env: this.#env, stdio: ["ignore", "pipe", "pipe"] });
    this.#child = child;
    const { stdout, stderr } = child.process;
    if (stdout === null || stderr === null) throw new Error("the member has no output");
    createInterface({ input: stderr }).on("line", (line) => {
      const event = /"event":"([^"]+)"/.exec(line)?.[1];
      if (event !== undefined) this.counts.set(event, (this.counts.get(event) ?? 0) + 1);
    });
    let isMember = false;
    stdout.once("data", () => (isMember = true));
    await until(`the member at ${this.#place.address} joins`, () => isMember || undefined);
  }

  /** Ends the member, if it still runs. */
  async stop(signal: NodeJS.Signals): Promise<void> {
    await this.#child?.stop(signal);
  }

  async command(name: string, ...rest: readonly string[]): Promise<string> {
    const options = { env: this.#env, timeout: COMMAND_MS };
    return (await promisify(execFile)("ip", this.#words(name, rest), options)).stdout.trim();
  }

  async space(): Promise<Space> {
    // The command is this project's, and its JSON is a released interface.
    return JSON.parse(await this.command("status", "--json")) as Space;
  }

  #words(name: string, rest: readonly string[]): readonly string[] {
    return [...this.#place.prefix.slice(1), process.execPath, COMMAND, name, this.#url, ...rest];
  }
}

const { values } = parseArgs({ options: { minutes: { type: "string", default: "15" } } });
const minutes = Number(values.minutes);
if (!(minutes > 0)) throw new RangeError("--minutes must be a number above 0");
if (!hasNbdkit() || !canMakeNamespaces())
  throw new Error("this trial needs nbdkit, and the right to make network namespaces");

const undo: (() => Promise<unknown>)[] = [];
const interrupted = new AbortController();
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => interrupted.abort());
try {
  const problems = await play();
  for (const problem of problems) console.log(`FAILED: ${problem}`);
  process.exitCode = problems.length === 0 ? 0 : 1;
} finally {
  for (const step of undo.toReversed()) await step();
}

/** Returns what went wrong. */
async function play(): Promise<readonly string[]> {
  const { network, hosts } = await startHosts();
  const count = (event: string): number =>
    hosts.reduce((sum, { counts }) => sum + (counts.get(event) ?? 0), 0);
  const server = async (): Promise<Host> => await until("a member serves", () => hosts.find(isServer));
  console.log(`before the partition: ${textOf(await (await server()).space())}`);
  const wonBefore = count("election.won");
  for (const place of network.hosts) await network.cut(place);

  const spaces: Space[] = [];
  const beganMs = performance.now();
  for (let leftMs = minutes * 60_000; leftMs > 0; leftMs = beganMs + minutes * 60_000 - performance.now()) {
    await sleep(Math.min(leftMs, ROUND_MS), undefined, { signal: interrupted.signal });
    const host = await server();
    await host.command("put", "round", String(spaces.length + 1));
    const space = await host.space();
    spaces.push(space);
    const seconds = Math.round((performance.now() - beganMs) / 1000);
    console.log(`${seconds} s: ${count("election.won") - wonBefore} elections, ${textOf(space)}`);
  }
  const elections = count("election.won") - wonBefore;

  await network.healAll();
  const last = await server();
  const others = hosts.filter((host) => host !== last);
  for (const host of others) await host.stop("SIGTERM");
  for (const host of others) await host.start();
  const reads = await Promise.all(hosts.map((host) => host.command("get", "round")));
  const waiting = hosts.filter(({ counts }) => counts.has("election.server-stays")).length;
  console.log(
    `${minutes} minutes apart: ${elections} elections, ${spaces.length} writes, ${waiting} voters said why they wait`,
  );
  console.log(`after the partition: ${textOf(await last.space())}`);
  const lostBlocks = (spaces[0]?.freeBlocks ?? 0) - (spaces.at(-1)?.freeBlocks ?? 0);
  return [
    ...(elections > 0 ? ["the server did not stay"] : []),
    ...(waiting < others.length ? ["a voter did not say why it waits"] : []),
    ...(lostBlocks > LEVEL_BLOCKS ? [`the free space shrank by ${lostBlocks} blocks`] : []),
    ...(reads.some((read) => read !== String(spaces.length)) ? [`the hosts read ${reads.join(", ")}`] : []),
  ];
}

async function startHosts(): Promise<{
  readonly network: NamespaceNetwork;
  readonly hosts: readonly Host[];
}> {
  const root = await mkdtemp(join(tmpdir(), "holdfast-partition-"));
  undo.push(() => rm(root, { recursive: true }));
  const path = join(root, "volume.hf");
  await makeVolume(path, { sizeBytes: VOLUME_BYTES });
  const disk = await FaultyDisk.start(path);
  undo.push(() => disk.stop());
  const network = await NamespaceNetwork.make(3);
  undo.push(() => network.remove());
  const hosts: Host[] = [];
  for (const place of network.hosts) {
    const folder = join(root, String(hosts.length));
    await mkdir(folder, { mode: 0o700 });
    const host = new Host(place, { url: disk.url, folder });
    hosts.push(host);
    undo.push(() => host.stop("SIGKILL"));
    await host.start();
  }
  return { network, hosts };
}

function isServer({ counts }: Host): boolean {
  return (counts.get("election.won") ?? 0) > (counts.get("server.ended") ?? 0);
}

function textOf({ freeBlocks, quarantinedBlocks }: Space): string {
  return `${freeBlocks} blocks free, ${quarantinedBlocks} in quarantine`;
}
