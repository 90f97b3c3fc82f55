/* What caches need of their member. */
import type {
  LocatedExtents,
  LocateRequest,
  ObjectPlace,
  PutStoreRequest,
  StoresReply,
  StoresRequest,
} from "@holdfast/object-store/internal";
import type { Operation } from "@holdfast/volume/internal";

/** Sends a request to the current server, and resolves with its answer. */
export interface ServerRequests {
  request(command: number, body: Uint8Array, signal?: AbortSignal): Promise<Uint8Array>;
}

/** The object that the errors of a request name, and its signal. */
interface Asking {
  readonly place?: ObjectPlace;
  readonly signal?: AbortSignal | undefined;
}

/** The calls of the server's objects service. */
export interface ObjectRequests {
  stores(request: StoresRequest, asking: Asking): Promise<StoresReply>;
  putStore(request: Omit<PutStoreRequest, keyof Operation>, asking: Asking): Promise<unknown>;
  locate(request: LocateRequest, asking: Asking): Promise<LocatedExtents>;
}
