/*
 * A caller with timeouts: each wait ends when it takes too long, or when a signal asks the command to end.
 *
 * The interrupted call may or may not take effect.
 */
import { defer, hexId, signalWithin, unlessAborted } from "@holdfast/environment/internal";
import { fullnessWarnings } from "@holdfast/monitoring";
import { type Call, type CallOptions, describeDatasets, readStatus } from "@holdfast/remote";
import type { VolumeCaller } from "@holdfast/volume-node";
import { type LongWait, longWaitText, type StatusReply } from "@holdfast/volume/internal";
import { UnavailableError } from "../exit-codes.ts";
import { probeServer } from "./probe-server.ts";

/** A server that runs answers within this time. */
const STATUS_LIMIT_MS = 3000;

/** How a command reports a long wait of the server. */
export interface WaitVoice {
  readonly url: string;
  readonly tell: (message: string) => void;
}

/** Adds limits to another caller. */
export class PatientCaller implements VolumeCaller {
  readonly #inner: VolumeCaller;
  readonly #waitMs: number;
  readonly #signal: AbortSignal;
  readonly #voice: WaitVoice | undefined;
  /** The member whose wait was reported last. */
  #toldRid: bigint | undefined;

  /** @param signal - Its reason is thrown. */
  constructor(inner: VolumeCaller, waitMs: number, signal: AbortSignal, voice?: WaitVoice) {
    this.#voice = voice;
    this.#inner = inner;
    this.#waitMs = waitMs;
    this.#signal = signal;
  }

  get via(): VolumeCaller["via"] {
    return this.#inner.via;
  }

  /** Each step of a scan, a count or a deletion is a call, and has the whole time. */
  call<Request, Reply>(call: Call<Request, Reply>, request: Request, options?: CallOptions): Promise<Reply> {
    const work = (): Promise<Reply> => this.#inner.call(call, request, options);
    return call.isLong === true ? this.whileServed(work) : this.#wait(work(), this.#signal);
  }

  /** Waits for work that may take any time, as long as a server answers beside it. Its signal aborts when the wait ends. */
  async whileServed<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const over = new AbortController();
    const ask = async (): Promise<void> => {
      // Every key may list datasets, but few may see the status.
      if (this.via === "remote member")
        await this.call(describeDatasets, { name: undefined, recursive: true });
      else this.#tell((await this.call(readStatus, {})).longWait);
    };
    using _ = defer(() => over.abort());
    return await unlessAborted(
      Promise.race([work(over.signal), probeServer(ask, over.signal)]),
      this.#signal,
      () => this.#signal.reason,
    );
  }

  /** Closes the volume cleanly, even when a signal asked to end. */
  close(): Promise<void> {
    return this.#wait(this.#inner.close());
  }

  /** If the command is a member itself, its log reports the wait. */
  #tell(wait: LongWait | undefined): void {
    if (wait === undefined || this.via !== "local member" || wait.rid === this.#toldRid) return;
    this.#toldRid = wait.rid;
    this.#voice?.tell(longWaitText(wait, this.#voice.url));
  }

  /** The error of a wait that took too long. A server that answers may know the reason. */
  async #unavailable(): Promise<UnavailableError> {
    const status = unlessAborted(
      this.#inner.call(readStatus, {}),
      signalWithin(Math.min(this.#waitMs, STATUS_LIMIT_MS)),
      () => undefined,
    );
    // Without a status, the error is the one of a missing server.
    const reason = await status.then(
      (known) => obstacleIn(known, this.#voice?.url),
      () => undefined,
    );
    return new UnavailableError(this.#waitMs, reason, reason === undefined ? "server" : "lock");
  }

  #wait<T>(work: Promise<T>, signal?: AbortSignal): Promise<T> {
    const patient = new Promise<T>((resolve, reject) => {
      const timer = setTimeout(() => void this.#unavailable().then(reject, reject), this.#waitMs);
      work.then(resolve, reject).finally(() => clearTimeout(timer));
    });
    return unlessAborted(patient, signal, () => signal?.reason);
  }
}

/** The reason why locks are not granted, according to a status. */
function obstacleIn(status: StatusReply, url: string | undefined): string | undefined {
  if (status.longWait !== undefined) return longWaitText(status.longWait, url);
  const evicted = status.members.find(({ isEvicted }) => isEvicted);
  const [full] = fullnessWarnings(status, url);
  if (evicted === undefined || full === undefined) return undefined;
  return `the journal of the evicted member ${hexId(evicted.rid)} waits for room. ${full.slice(0, -1)}`;
}
