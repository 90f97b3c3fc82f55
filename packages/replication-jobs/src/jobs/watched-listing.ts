import type { DatasetEndpoint, DatasetState } from "@holdfast/environment";

/** An endpoint, and its last listing of datasets. */
export interface WatchedListing<T extends DatasetEndpoint> {
  readonly endpoint: T;
  /** By path, as they were when they were last listed. */
  readonly states: ReadonlyMap<string, DatasetState>;
  /** Has the next listing repeat the last one. */
  reuse(): void;
}

/**
 * Keeps the listing of a side's datasets, because listing takes minutes if there are many snapshots.
 *
 * @param tell - Maps the actual state of a dataset to the state that the listing reports.
 */
export function watchListing<T extends DatasetEndpoint>(
  endpoint: T,
  tell: (state: DatasetState) => DatasetState = (state) => state,
): WatchedListing<T> {
  const states = new Map<string, DatasetState>();
  let isReused = false;
  async function* datasets(signal?: AbortSignal): AsyncGenerator<DatasetState> {
    if (isReused) {
      isReused = false;
      return yield* states.values();
    }
    states.clear();
    for await (const found of endpoint.datasets(signal)) {
      const state = tell(found);
      states.set(state.path, state);
      yield state;
    }
  }
  const watched = new Proxy(endpoint, {
    get(_, name) {
      if (name === "datasets") return datasets;
      const member: unknown = Reflect.get(endpoint, name, endpoint);
      // Private fields work only with the endpoint itself as `this`.
      return typeof member === "function" ? member.bind(endpoint) : member;
    },
  });
  return { endpoint: watched, states, reuse: () => void (isReused = true) };
}
