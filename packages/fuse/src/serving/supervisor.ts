/*
 * A backend in a child process, which is replaced whenever it ends.
 *
 * A call stays here until it is answered, and an opening until it is closed. Each new process gets all of them. If its predecessor had already replied to a
 * read, the kernel refuses the second reply. So a take-over needs nothing from the kernel, not even FUSE_NOTIFY_RESEND of Linux 6.9.
 */
import { defer, doublingPause, type Logger, onAbort } from "@holdfast/environment/internal";
import { clearTimeout, monotonicMs, setTimeout, type Timer } from "@holdfast/environment/real-time";
import type { Backend, Call, Results } from "../backend.ts";
import { ErrnoRefusal } from "../errno.ts";
import type { Answer } from "./messages.ts";
import { notStarted, type ProcessEnd, type ProcessOptions, ServingProcess } from "./serving-process.ts";

/** Pauses between processes that fail. A killed process is replaced at once. */
const PAUSE_MS = { first: 20, most: 5000 };

/** After a process has run for this long, pauses start short again. */
const CALM_MS = 10_000;

/** A call fails when so many processes have failed while it waited: it crashes them, or they cannot start. */
const FAILURES_MAX = 4;

/** Number of calls whose answer nobody awaits. */
const UNAWAITED = 0;

/** What a supervisor needs. */
export interface SupervisorOptions extends ProcessOptions {
  readonly log: Logger;
}

interface Pending {
  readonly call: Call;
  readonly outcome: PromiseWithResolvers<unknown>;
  failureCount: number;
}

/** Keeps one serving process running. */
export class Supervisor implements Backend {
  readonly #options: SupervisorOptions;
  readonly #pending: Map<number, Pending> = new Map();
  readonly #openings: Map<number, Call> = new Map();
  readonly #started: PromiseWithResolvers<void> = Promise.withResolvers();
  #state: "starting" | "serving" | "replacing" | "stopped" = "starting";
  #process: ServingProcess | undefined;
  #pause: Timer | undefined;
  #failureCount = 0;
  #lastId = UNAWAITED;

  constructor(options: SupervisorOptions) {
    this.#options = options;
    void this.#runProcess();
  }

  /** Resolves when the first process serves; rejects with its error if it ends before. */
  get started(): Promise<void> {
    return this.#started.promise;
  }

  get servingPid(): number | undefined {
    return this.#serving?.pid;
  }

  get #serving(): ServingProcess | undefined {
    return this.#state === "serving" ? this.#process : undefined;
  }

  async call<C extends Call>(call: C, signal: AbortSignal): Promise<Results[C["type"]]> {
    if (this.#state === "stopped") throw new ErrnoRefusal("ENOTCONN");
    const id = ++this.#lastId;
    const outcome = Promise.withResolvers<unknown>();
    this.#pending.set(id, { call, outcome, failureCount: 0 });
    if (call.type === "open") this.#openings.set(call.file, call);
    if (call.type === "close") this.#openings.delete(call.file);
    this.#serving?.send({ type: "call", id, call });
    using _watch = defer(
      onAbort(signal, () => {
        this.#serving?.send({ type: "cancel", id });
        outcome.reject(signal.reason);
      }),
    );
    using _ = defer(() => this.#pending.delete(id));
    // The other end is a LocalBackend, which has checked the result.
    return (await outcome.promise) as Results[C["type"]];
  }

  async stop(): Promise<void> {
    this.#state = "stopped";
    clearTimeout(this.#pause);
    for (const { outcome } of this.#pending.values()) outcome.reject(new ErrnoRefusal("ENOTCONN"));
    await this.#process?.stop();
  }

  async #runProcess(): Promise<void> {
    const startedMs = monotonicMs();
    let end: ProcessEnd;
    try {
      this.#process = new ServingProcess(this.#options, {
        ready: () => this.#handOver(),
        answered: (answer) => this.#settle(answer),
      });
      end = await this.#process.ended;
    } catch (cause) {
      // Without memory for a process, spawn throws instead of reporting an event.
      end = notStarted(cause);
    }
    if (this.#state === "stopped") return;
    if (this.#state === "starting") return this.#started.reject(end.error);
    if (monotonicMs() - startedMs > CALM_MS) this.#failureCount = 0;
    this.#replace(end);
  }

  #handOver(): void {
    if (this.#state === "stopped") return;
    this.#state = "serving";
    // Idle files too: their versions must be held again before somebody replaces them.
    for (const call of this.#openings.values()) this.#serving?.send({ type: "call", id: UNAWAITED, call });
    for (const [id, { call }] of this.#pending) this.#serving?.send({ type: "call", id, call });
    this.#options.log.info(
      {
        event: "mount.serving",
        servingPid: this.servingPid,
        openCount: this.#openings.size,
        waitingCount: this.#pending.size,
      },
      "a process serves the mount",
    );
    this.#started.resolve();
  }

  #settle(answer: Answer): void {
    const outcome = this.#pending.get(answer.id)?.outcome;
    if (answer.type === "result") outcome?.resolve(answer.result);
    else outcome?.reject(new ErrnoRefusal(answer.errno));
  }

  #replace({ error, isFromOutside }: ProcessEnd): void {
    this.#state = "replacing";
    const pauseMs = isFromOutside ? 0 : doublingPause(++this.#failureCount, PAUSE_MS.first, PAUSE_MS.most);
    this.#options.log.warn(
      {
        event: "mount.process-ended",
        formerPid: this.#process?.pid,
        code: error.code,
        reason: error.message,
        pauseMs,
      },
      "the serving process ended, and another one takes over",
    );
    this.#pause = setTimeout(() => void this.#runProcess(), pauseMs);
    if (isFromOutside || error.category === "retry") return;
    for (const pending of this.#pending.values())
      if (++pending.failureCount >= FAILURES_MAX) pending.outcome.reject(new ErrnoRefusal("EIO"));
  }
}
