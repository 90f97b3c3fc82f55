/*
 * Serializes the changes of a served endpoint. A client that abandons a call cannot know when it ends here. So the
 * changes of one dataset run one at a time, in the order of their arrival. A newer change cancels the older one, whose
 * client may be gone without this end having noticed.
 */
import type { DatasetReceiver, DatasetVersion, TransferStep } from "@holdfast/environment";
import { type Aborter, defer, makeAborter, onAbort } from "@holdfast/environment/stable";
import { ReplicationError } from "../replication-error.ts";
import type { EndpointCall } from "./endpoint-messages.ts";

/** The changes of one served endpoint. */
export class ServedChanges {
  readonly #endpoint: DatasetReceiver;
  /**
   * Calls that change a dataset run one after another. For each such queue, this has the latest call: how to abort it,
   * and when it is over.
   */
  readonly #newest: Map<string, { readonly aborter: Aborter | undefined; readonly over: Promise<unknown> }> =
    new Map();
  /** For each dataset path, the guid of the snapshot that the most recent incoming stream was to create. */
  readonly #lastGuids: Map<string, string> = new Map();

  constructor(endpoint: DatasetReceiver) {
    this.#endpoint = endpoint;
  }

  /** Does the work of a call. A call that changes a dataset first waits for the previous such call. */
  async run<T>(
    call: EndpointCall,
    signal: AbortSignal | undefined,
    work: (signal: AbortSignal | undefined) => Promise<T>,
  ): Promise<T> {
    const queue = queueOf(call);
    if (queue === undefined) return work(signal);
    const older = this.#newest.get(queue);
    const aborter = makeAborter();
    using _watch = defer(onAbort(signal, () => aborter.abort(signal?.reason)));
    const result = (async () => {
      older?.aborter?.abort(
        new Error(
          `a newer ${call.call === "receive" ? "stream" : "change"} for the same dataset has arrived`,
        ),
      );
      await older?.over;
      if (call.call === "receive") await this.#checkPlan(call.path, call.step, aborter.signal);
      if (aborter.signal.aborted) throw aborter.signal.reason;
      if (call.call === "receive" && call.step.objects === undefined)
        this.#lastGuids.set(call.path, call.step.to.guid);
      return work(aborter.signal);
    })();
    // Creating a placeholder is never cancelled by a newer call: the clients of two children may create the same one,
    // and both need it.
    const own = {
      aborter: call.call === "createPlaceholder" ? undefined : aborter,
      over: result.catch(() => undefined),
    };
    this.#newest.set(queue, own);
    using _ = defer(() => {
      if (this.#newest.get(queue) === own) this.#newest.delete(queue);
    });
    return await result;
  }

  /**
   * Refuses an incoming stream that was planned from an outdated state: the client may have planned it while the
   * previous stream was still being committed. After the refusal the client plans anew.
   */
  async #checkPlan(path: string, { from, to, objects }: TransferStep, signal: AbortSignal): Promise<void> {
    const lastGuid = this.#lastGuids.get(path);
    if (objects !== undefined || lastGuid === undefined || lastGuid === from?.guid) return;
    const state = await this.#endpoint.dataset(path, signal);
    const newest = state?.versions
      .filter(({ kind }) => kind === "snapshot")
      .reduce<DatasetVersion | undefined>(
        (a, b) => (a !== undefined && a.order > b.order ? a : b),
        undefined,
      );
    if (newest?.guid !== lastGuid) return;
    if (to.guid !== lastGuid && !(await this.#endpoint.traits(signal)).baseIsNewest) return;
    throw new ReplicationError(
      "ERR_HOLDFAST_REPLICATION_PEER",
      `${this.#endpoint.nameOf(path)} has received ${newest.name} since this stream was planned`,
      { guid: lastGuid },
    );
  }
}

/**
 * The name of a call's queue, or undefined if it needs none. Each job's holds have their own queue, because a dataset
 * may be a source while it receives a long stream.
 */
function queueOf(call: EndpointCall): string | undefined {
  if (call.call === "protect" || call.call === "settle" || call.call === "forget")
    return JSON.stringify([call.path, call.job]);
  if (call.call === "receive" || call.call === "discardPartial" || call.call === "createPlaceholder")
    return JSON.stringify([call.path]);
  return call.call === "volume" && call.method === "rollBack"
    ? JSON.stringify([call.values["path"]])
    : undefined;
}
