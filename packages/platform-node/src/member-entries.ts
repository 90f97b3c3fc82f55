/* What members have beside a volume: sockets, signs (member-sign.ts), and the request to turn the signs into sockets. */
import { type BigIntStats, lstatSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { sleep } from "@holdfast/environment";
import { codeOf } from "@holdfast/environment/stable";
import { wallClockMs } from "@holdfast/environment/real-time";
import { currentHost } from "@holdfast/host";
import { nodeClock } from "./clock.ts";
import { LOOK_EVERY_MS } from "./lasting-socket.ts";
import { isAnswered, isListening } from "./listening.ts";
import { readSign } from "./member-sign.ts";
import { pathBehindSign } from "./signed-socket.ts";

/** The end of the name of each socket and sign. */
export const ENTRY_SUFFIX = ".sock";

/** A member that has not answered a request in this time is dead or paused. */
const ANSWER_MS = LOOK_EVERY_MS + 500;
const POLL_MS = 25;

/** A socket or a sign. Undefined when there is none, or none that this user may see. */
export async function entryAt(
  path: string,
  statLink?: (path: string) => Promise<BigIntStats>,
): Promise<BigIntStats | undefined> {
  try {
    const facts = statLink === undefined ? lstatSync(path, { bigint: true }) : await statLink(path);
    return facts.isSocket() || facts.isFile() ? facts : undefined;
  } catch {
    return undefined;
  }
}

/** Connects to the member of an entry, which wakes it. False if it is not there. */
export function knock(path: string, entry: BigIntStats): Promise<boolean> {
  return entry.isSocket() ? isAnswered(path) : isListening(pathBehindSign(path));
}

/** The entries of one volume in a local folder. A process that may not list or write the folder finds none, and asks for nothing. */
export class LocalEntries {
  readonly requestPath: string;
  readonly #folder: string;
  readonly #prefix: string;

  constructor(folder: string, prefix: string) {
    this.#folder = folder;
    this.#prefix = prefix;
    this.requestPath = join(folder, `${prefix}sockets-wanted`);
  }

  /** True if a process that needs sockets in the folder may be there. */
  async areSocketsWanted(): Promise<boolean> {
    // A member that listens under a name too has no need of the folder. Neither has a dead one, whose socket would otherwise be passed on
    // from each killed process to the next.
    for (const path of this.#paths("socket"))
      if (!(await isListening(pathBehindSign(path))) && (await isListening(path))) return true;
    return lstatSync(this.requestPath, { throwIfNoEntry: false }) !== undefined || this.#hasForeignSigns();
  }

  /** Has the members that this process cannot reach put their sockets into the folder, and waits for that. */
  async requestSockets(): Promise<void> {
    if (currentHost().sockets.place() === "apart") return;
    if (!this.#hasForeignSigns()) return;
    do {
      const ageMs = this.#request();
      // The request stays for a member that is paused. Its age spares later processes this wait.
      if (ageMs === undefined || Math.abs(ageMs) > ANSWER_MS) return;
      await sleep(nodeClock, POLL_MS);
    } while (this.#hasForeignSigns());
    this.dropRequest();
  }

  /** Removes the request if no sign is left to answer it. */
  dropRequest(): void {
    if (this.#paths("sign").length === 0) unlessRefused(() => rmSync(this.requestPath, { force: true }));
  }

  /** Returns the age of the request. */
  #request(): number | undefined {
    unlessRefused(() => writeFileSync(this.requestPath, "", { flag: "wx" }));
    return unlessRefused(() => wallClockMs() - lstatSync(this.requestPath).mtimeMs);
  }

  #hasForeignSigns(): boolean {
    const signs = this.#paths("sign");
    if (signs.length === 0) return false;
    const { sockets } = currentHost();
    const realm = sockets.realm();
    return (
      sockets.place() === "folder" ||
      signs.map(readSign).some((sign) => typeof sign === "object" && sign.realm !== realm)
    );
  }

  #paths(kind: "socket" | "sign"): readonly string[] {
    return (unlessRefused(() => readdirSync(this.#folder, { withFileTypes: true })) ?? [])
      .filter(({ name }) => name.startsWith(this.#prefix) && name.endsWith(ENTRY_SUFFIX))
      .filter((entry) => (kind === "socket" ? entry.isSocket() : entry.isFile()))
      .map(({ name }) => join(this.#folder, name));
  }
}

function unlessRefused<T>(call: () => T): T | undefined {
  try {
    return call();
  } catch (error) {
    if (codeOf(error) === undefined) throw error;
    return undefined;
  }
}
