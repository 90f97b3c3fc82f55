/* Answers the requests of one status handler. Each answer comes in a bounded time, with a server or without. */
import type { IncomingMessage, ServerResponse } from "node:http";
import {
  codeOf,
  defer,
  deviceTroubleOf,
  hexId,
  HoldfastError,
  type Logger,
  type SignalOptions,
  signalWithin,
} from "@holdfast/environment/internal";
import { type Overview, readsOfDataset, reused } from "@holdfast/monitoring";
import type { Volume } from "@holdfast/volume-node";
import { checkHost } from "../host-check.ts";
import { HttpRefusal } from "../refusal.ts";
import { type RequestTarget, targetOf } from "../request-target.ts";
import { isAdmitted, type StatusAccess } from "./access.ts";
import { grafanaDashboard } from "./grafana.ts";
import { openOverview } from "./open-overview.ts";
import { CONTENT_SECURITY_POLICY, outagePage } from "./page/frame.ts";
import { statusPage } from "./page/page.ts";
import { queuePage } from "./page/queue-page.ts";
import { prometheusText } from "./prometheus.ts";
import { type QueueQuery, queueQueryOf, type QueueView, viewQueue } from "./queue-view.ts";

/** The part of a volume that a status handler uses. */
export interface ShownVolume extends Pick<Volume, "fsid" | "hasEnded"> {
  overview(options?: SignalOptions): ReturnType<Volume["overview"]>;
  statfs(options?: SignalOptions): ReturnType<Volume["statfs"]>;
  /** Tells the probes whether the database has lost the address of its backup. */
  status?(options?: SignalOptions): ReturnType<Volume["status"]>;
  /** Opens a dataset. Only the status page of a job queue needs this method. */
  dataset?(name: string, options?: SignalOptions): ReturnType<Volume["dataset"]>;
}

/** How to serve the status. */
export interface StatusHandlerOptions extends StatusAccess {
  /** The prefix of all paths, such as "/holdfast". It may be left out if a framework removes it, as `app.use` of Express does. */
  readonly basePath?: string | undefined;
  /** Host names to answer for beside IP addresses and "localhost"; "*" allows all. The probes answer for every name. */
  readonly allowedHosts?: readonly string[] | undefined;
  /** True shows the data, results and stack traces of jobs to those whom `token` or `authorize` admits. Default false. */
  readonly showJobData?: boolean | undefined;
  /** The logger to which the status handler reports failures, as warnings. */
  readonly log?: Logger | undefined;
}

/** The options that a handle which rejoins its volume, such as a database, adds. */
interface SiteOptions extends StatusHandlerOptions {
  /** Returns the disk's error, if the disk is failing requests. */
  readonly diskFailure: () => unknown;
}

type Answer = readonly [status: number, type: string, text: string];

const PATHS: ReadonlySet<string> = new Set([
  "",
  "healthz",
  "readyz",
  "status.json",
  "metrics",
  "grafana.json",
]);

const TEXT = "text/plain; charset=utf-8";
const HTML = "text/html; charset=utf-8";
const JSON_TYPE = "application/json";

/** How long a request for an overview waits for the server. It is longer than a fail-over. */
const OVERVIEW_WAIT_MS = 3000;

/** How long the readiness probe waits for the server. It is shorter than the time-out of one second that probes commonly have. */
const READY_WAIT_MS = 900;

/** The most requests that may wait for the server at the same time. */
const WAITING_MAX = 256;

const SUPERSEDED = "Another database has taken over the backup, so this one has ended.";
const REPLACED = "Another database has changed the backup and has ended, so this one must be started anew.";
const ENDED = "This process is no longer a member of the volume.";

/** Answers the HTTP requests of one status handler: the status page, the metrics and the probes. */
export class StatusSite {
  readonly #volume: () => ShownVolume | undefined;
  readonly #basePath: string;
  readonly #options: SiteOptions;
  readonly #probe = reused(
    () =>
      this.#ask(READY_WAIT_MS, async (volume, signal) => {
        if (volume.status === undefined) return void (await volume.statfs({ signal }));
        return (await volume.status({ signal })).backup?.stop;
      }),
    () => 0,
  );
  readonly #look = reused(
    () => this.#ask(OVERVIEW_WAIT_MS, (volume, signal) => volume.overview({ signal })),
    () => 0,
  );
  #waitingCount = 0;
  #fsid: bigint | undefined;

  constructor(volume: () => ShownVolume | undefined, options: SiteOptions) {
    this.#volume = volume;
    this.#basePath = options.basePath?.replace(/\/$/, "") ?? "";
    this.#options = options;
  }

  /**
   * Requests a status overview ahead of the first HTTP request, because members count their calls only from the first
   * overview on.
   */
  async beginCounting(): Promise<void> {
    await this.#look();
  }

  /** True if a request is for a path that does not begin with `basePath`. */
  isOutside(request: IncomingMessage): boolean {
    return (
      request.url?.startsWith("/") === true && pathsBelow(this.#basePath, targetOf(request)).length === 0
    );
  }

  async respond(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const [status, type, text] = await this.#route(request).catch((error: unknown): Answer => {
      const refusal = this.#refusalFor(error);
      return [refusal.status, TEXT, `${refusal.message}\n`];
    });
    response.writeHead(status, {
      "Content-Type": type,
      "Content-Length": Buffer.byteLength(text),
      "Cache-Control": "no-store",
      "Content-Security-Policy": CONTENT_SECURITY_POLICY,
      "Referrer-Policy": "no-referrer",
      "X-Content-Type-Options": "nosniff",
      ...(status === 405 && { Allow: "GET, HEAD" }),
    });
    response.end(request.method === "HEAD" ? undefined : text);
  }

  async #route(request: IncomingMessage): Promise<Answer> {
    const target = targetOf(request);
    if (request.method !== "GET" && request.method !== "HEAD")
      throw new HttpRefusal(405, "this server is read-only");
    const { path, token } =
      routeOf(pathsBelow(this.#basePath, target), this.#options.token !== undefined) ?? {};
    if (path === "healthz") {
      if (this.#volume()?.hasEnded === true) return [503, TEXT, `${ENDED}\n`];
      if (this.#waitingCount < WAITING_MAX && (await this.#wait(this.#probe)) === "replaced")
        return [503, TEXT, `${REPLACED}\n`];
      // The liveness probe passes even while the disk fails, because restarting the process would not mend the disk.
      return [200, TEXT, `${this.#diskRefusal()?.message ?? "ok"}\n`];
    }
    if (path === "readyz") {
      const probed = await this.#wait(this.#probe);
      // A failing disk fails the readiness probe even if the server has answered, because this member cannot write.
      const refusal = this.#diskRefusal() ?? probed;
      if (refusal instanceof HttpRefusal) throw refusal;
      if (refusal === "lost" || refusal === "replaced") throw new HttpRefusal(503, SUPERSEDED);
      return [200, TEXT, "ok\n"];
    }
    checkHost(target.authority, this.#options.allowedHosts ?? []);
    if (path === undefined)
      throw new HttpRefusal(404, "there are /, /metrics, /healthz, /readyz, /status.json and /grafana.json");
    if (path === "grafana.json")
      return [200, JSON_TYPE, `${JSON.stringify(grafanaDashboard(), undefined, 2)}\n`];
    const isOpen = !(await isAdmitted(request, token, this.#options));
    if (path === "" && target.query.has("queue")) {
      const shows = isOpen ? "counts" : this.#options.showJobData === true ? "data" : "jobs";
      const query = { ...queueQueryOf(target.query), shows } as const;
      return pageOf(await this.#wait(() => this.#lookAtQueue(query)), queuePage);
    }
    const whole = await this.#wait(this.#look);
    const look = isOpen && !(whole instanceof HttpRefusal) ? openOverview(whole) : whole;
    if (path === "") return pageOf(look, (overview) => statusPage(overview, { isOpen }));
    return path === "status.json" ? answerWithJson(look) : metricsOf(look, this.#fsid);
  }

  #lookAtQueue(query: QueueQuery): Promise<QueueView | HttpRefusal> {
    return this.#ask(OVERVIEW_WAIT_MS, (volume, signal) =>
      viewQueue(async (name) => {
        if (volume.dataset === undefined)
          throw new HttpRefusal(501, "This handler has no access to datasets.");
        return readsOfDataset(await volume.dataset(name, { signal }), signal);
      }, query),
    );
  }

  async #wait<T>(ask: () => Promise<T>): Promise<T> {
    if (this.#waitingCount >= WAITING_MAX)
      throw new HttpRefusal(503, `this server answers at most ${WAITING_MAX} requests at a time`);
    this.#waitingCount += 1;
    using _ = defer(() => (this.#waitingCount -= 1));
    return await ask();
  }

  /** Resolves with the server's answer, or with the reason why there is none. */
  async #ask<T>(
    waitMs: number,
    ask: (volume: ShownVolume, signal: AbortSignal) => Promise<T>,
  ): Promise<T | HttpRefusal> {
    let volume: ShownVolume | undefined;
    try {
      volume = this.#volume();
      if (volume === undefined)
        return (
          this.#diskRefusal() ??
          new HttpRefusal(
            503,
            "This process is not a member at the moment: it is joining or leaving the volume.",
          )
        );
      this.#fsid = volume.fsid;
      if (volume.hasEnded) return new HttpRefusal(503, ENDED);
      const signal = signalWithin(waitMs);
      return await ask(volume, signal).catch((error: unknown) => {
        if (!signal.aborted) throw error;
        return this.#diskRefusal() ?? new HttpRefusal(503, "No server answers this member.");
      });
    } catch (error) {
      return volume?.hasEnded === true ? new HttpRefusal(503, ENDED) : this.#refusalFor(error);
    }
  }

  /**
   * The HTTP 503 error to answer with while the disk fails. It shows only error codes, because the message of the
   * disk's error names the device.
   */
  #diskRefusal(): HttpRefusal | undefined {
    const failure = deviceTroubleOf(this.#options.diskFailure());
    if (failure === undefined) return undefined;
    const codes = [failure.code, codeOf(failure.cause)].filter((code) => code !== undefined);
    return new HttpRefusal(503, `The disk fails (${codes.join(", ")}), so this process cannot write.`);
  }

  /**
   * Turns an error into an HTTP error response, and logs an unexpected one. The client gets only its code, because
   * messages of errors name devices.
   */
  #refusalFor(error: unknown): HttpRefusal {
    if (error instanceof HttpRefusal) return error;
    this.#options.log?.warn({ event: "http.failed", err: error }, "a request failed");
    return new HttpRefusal(
      500,
      `The status cannot be read${error instanceof HoldfastError ? ` (${error.code})` : ""}: see the member's log.`,
    );
  }
}

/**
 * The possible request paths relative to `basePath`. There may be several, because `basePath` may begin at any segment
 * of the prefix that a framework has removed (`mount`), or after that prefix.
 */
function pathsBelow(basePath: string, { mount, path }: RequestTarget): readonly string[] {
  const whole = `${mount}/${path}`;
  return Array.from(`${mount}/`.matchAll(/\//g), ({ index }) => index)
    .filter(
      (index) => `${whole}/`.startsWith(`${basePath}/`, index) && index + basePath.length >= mount.length,
    )
    .map((index) => whole.slice(index + basePath.length + 1));
}

/** The known path among `paths`. A token stands before it, so that relative links keep it. */
function routeOf(paths: readonly string[], hasToken: boolean): { path: string; token?: string } | undefined {
  const plain = paths.find((path) => PATHS.has(path));
  if (plain !== undefined) return { path: plain };
  for (const whole of hasToken ? paths : []) {
    const [, token, path = ""] = /^([^/]{16,})(?:\/(.*))?$/.exec(whole) ?? [];
    if (token !== undefined && PATHS.has(path)) return { path, token };
  }
  return undefined;
}

function pageOf<T>(look: T | HttpRefusal, draw: (look: T) => string): Answer {
  return look instanceof HttpRefusal
    ? [look.status, HTML, outagePage(look.message)]
    : [200, HTML, draw(look)];
}

function answerWithJson(look: Overview | HttpRefusal): Answer {
  const [status, document] =
    look instanceof HttpRefusal ? [look.status, { error: look.message }] : [200, look];
  return [status, JSON_TYPE, `${JSON.stringify(document)}\n`];
}

function metricsOf(look: Overview | HttpRefusal, fsid: bigint | undefined): Answer {
  const text = prometheusText(
    fsid === undefined ? undefined : hexId(fsid),
    look instanceof HttpRefusal ? undefined : look,
  );
  return [200, "text/plain; version=0.0.4; charset=utf-8", text];
}
