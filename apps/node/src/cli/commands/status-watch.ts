/* `holdfast status --watch`. After its first frame it survives the loss of members and servers, and reports when it gets no answer. */
import { HoldfastError, sleep, visible } from "@holdfast/environment";
import { healthOf, type Overview, readContents } from "@holdfast/monitoring";
import { nodeClock } from "@holdfast/platform-node";
import { takeOverview } from "@holdfast/remote";
import { formatBlocks, parseCount, timeText } from "@holdfast/text";
import { type CommandAccess, defaultName } from "@holdfast/volume-node";
import { withEnding } from "../ending.ts";
import { type Health, healthLines } from "../output/health-text.ts";
import { toJson, writeOut } from "../output/output.ts";
import { overviewLines } from "../output/overview-text.ts";
import { redrawn } from "../output/screen.ts";
import { sourceOfAccess } from "../reach/queue-source.ts";
import { type ReachOptions, withReadAccess } from "../reach/reach.ts";

/** One sample, shown as a line of JSON or as a screen. */
type Frame =
  | ({ readonly state: "served" } & Overview)
  | { readonly state: "at rest"; readonly timeMs: number; readonly message: string; readonly health: Health }
  | { readonly state: "unanswered"; readonly timeMs: number; readonly message: string };

/** Longer than a fail-over. After this time a notice that no server answers replaces the figures. */
const ANSWER_WAIT_MS = 3000;

/** Errors after which another attempt may succeed. */
const RETRYABLE: ReadonlySet<string> = new Set(["retry", "fenced"]);

/** Shows the volume until a signal arrives or the reader closes the output. */
export function watchStatus(
  { url, every, showsDetails }: Pick<WatchSettings, "url" | "showsDetails"> & { readonly every: string },
  reach: ReachOptions,
): Promise<void> {
  const everyMs = 1000 * parseCount("--every", every.replace(/(?<=\d)s$/, ""), { least: 1, most: 60 });
  return withEnding((ending) => new StatusWatch({ url, everyMs, showsDetails, reach, ending }).run());
}

interface WatchSettings {
  readonly url: string;
  readonly everyMs: number;
  readonly showsDetails: boolean;
  readonly reach: ReachOptions;
  readonly ending: AbortSignal;
}

class StatusWatch {
  readonly #settings: WatchSettings;
  #hasReader = true;
  #hasAnswered = false;
  #wasAlone = false;

  constructor(settings: WatchSettings) {
    this.#settings = settings;
  }

  async run(): Promise<void> {
    const { url, reach, ending } = this.#settings;
    do {
      try {
        await withReadAccess(url, reach, (access) => this.#follow(access));
      } catch (error) {
        ending.throwIfAborted();
        if (!this.#hasAnswered || !(error instanceof HoldfastError && RETRYABLE.has(error.category)))
          throw error;
        await this.#show(unanswered(`no answer (${error.code}); trying again`));
      }
    } while (await this.#pause());
  }

  /** Also ends when this command has become the only member: watching must not keep a volume open. */
  async #follow(access: CommandAccess): Promise<void> {
    do {
      const frame = await this.#next(access);
      this.#hasAnswered = true;
      await this.#show(frame);
      const isAlone =
        access.via === "own membership" && frame.state === "served" && frame.members.length === 1;
      // Only once: on a volume that cannot be read at rest, each return would use up a term.
      const leaves = isAlone && !this.#wasAlone;
      this.#wasAlone = isAlone;
      if (leaves) return;
    } while (await this.#pause());
  }

  async #next(access: CommandAccess): Promise<Frame> {
    const looking = look(access, this.#settings.url);
    const waiting = new AbortController();
    const late = sleep(nodeClock, ANSWER_WAIT_MS, waiting.signal);
    const early = await Promise.race([looking, late]).finally(() => waiting.abort());
    if (early === undefined) await this.#show(unanswered("no server answers; waiting"));
    return await looking;
  }

  async #show(frame: Frame): Promise<void> {
    const { url, reach } = this.#settings;
    this.#hasReader &&= await writeOut(
      reach.isJson
        ? `${toJson({ url, ...frame, history: undefined, health: undefined })}\n`
        : formatFrame(this.#settings, frame),
    );
  }

  /** False if the reader is gone. */
  async #pause(): Promise<boolean> {
    const { everyMs, ending } = this.#settings;
    if (this.#hasReader) await sleep(nodeClock, everyMs, ending).catch(() => ending.throwIfAborted());
    return this.#hasReader;
  }
}

async function look(access: CommandAccess, url: string): Promise<Frame> {
  // An overview would make this command the server.
  const resting = access.via === "volume at rest" ? await access.status() : undefined;
  if (resting?.server === 0n) {
    const [free, total] = [resting.freeBlocks, resting.totalBlocks].map(formatBlocks);
    return {
      state: "at rest",
      timeMs: Date.now(),
      message: `no process has the volume open; ${free} free of ${total}`,
      health: healthOf(resting, url, await readContents(sourceOfAccess(access))),
    };
  }
  const overview: Overview = JSON.parse((await access.call(takeOverview, {})).json);
  return { state: "served", ...overview };
}

function unanswered(message: string): Frame {
  return { state: "unanswered", timeMs: Date.now(), message };
}

function formatFrame({ url, showsDetails }: WatchSettings, frame: Frame): string {
  const lines = [`${timeText(frame.timeMs)}  ${url}`, ...linesOf(frame, { showsDetails })].map(visible);
  return process.stdout.isTTY && process.env["TERM"] !== "dumb"
    ? redrawn(lines, process.stdout.rows)
    : `${lines.join("\n")}\n\n`;
}

function linesOf(frame: Frame, options: Pick<WatchSettings, "showsDetails">): readonly string[] {
  switch (frame.state) {
    case "served": {
      // This command does not count as one of the user's processes.
      const shown = { ...frame, members: frame.members.filter(({ name }) => name !== defaultName()) };
      return [...healthLines(healthIn(shown), frame.timeMs), "", ...overviewLines(shown, options)];
    }
    case "at rest":
      return [...healthLines(frame.health, frame.timeMs), "", frame.message];
    case "unanswered":
      return [frame.message];
  }
}

function healthIn({
  warnings,
  space,
  members,
  lastBackupMs,
  backup,
  recentErrors = [],
  work = [],
}: Overview): Health {
  return {
    problems: warnings,
    sizeBytes: space.totalBytes,
    usedBytes: space.totalBytes - space.freeBytes,
    roomBytes: space.roomBytes,
    limitBytes: space.limitBytes,
    processes: members.map(({ state, ...member }) => ({
      ...member,
      isConnected: state === "connected" || state === "slow",
    })),
    lastBackupMs,
    backup,
    recentErrors,
    work,
  };
}
