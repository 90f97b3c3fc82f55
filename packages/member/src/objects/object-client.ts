/*
 * A member's requests about objects, with refusals as errors that name the object.
 *
 * A signal stops an operation only before it is sent. Afterwards the caller must learn the outcome, which says who owns the blocks.
 */
import type { Extent } from "@holdfast/alloc-extent";
import { cancellable, checkLive, defer, Semaphore } from "@holdfast/environment/internal";
import {
  AbandonDraftRequest,
  AdoptDraftRequest,
  DeleteObjectRequest,
  DropStoreRequest,
  KeepPage,
  KeepRequest,
  ListObjectsReply,
  ListObjectsRequest,
  LocatedExtents,
  LocateRequest,
  ObjectCommand,
  ObjectHead,
  type ObjectPlace,
  OpenObjectReply,
  OpenObjectRequest,
  PublishObjectRequest,
  PutStoreRequest,
  RecordExtentsReply,
  RecordExtentsRequest,
  refusalError,
  RemovalReply,
  StoreOutcome,
  StoresReply,
  StoresRequest,
  TakeObjectBlocksRequest,
  UnpinRequest,
} from "@holdfast/object-store/internal";
import {
  Command,
  ExtentMessage,
  type Operation,
  OperationRefusedError,
  ReceiptReply,
  ReceiptRequest,
} from "@holdfast/volume/internal";
import type { ServerLink } from "../link/server-link.ts";

/**
 * The most operations in flight, and also the most other requests. Further ones queue here, so that locks and leases still fit into the
 * session.
 */
const IN_FLIGHT_MAX = 64;

/** The context of a request: the object that its errors name, and its signal. */
export interface Asking {
  readonly place?: ObjectPlace;
  readonly signal?: AbortSignal | undefined;
  /** Called with the number of an operation before it is sent. */
  readonly onSend?: ((operation: bigint) => void) | undefined;
}

type Unnumbered<T> = Omit<T, keyof Operation>;

/** Typed calls of the server's objects service. */
export class ObjectClient {
  readonly #link: Pick<ServerLink, "request" | "operation">;
  readonly #requests: Semaphore = new Semaphore(IN_FLIGHT_MAX);
  readonly #operations: Semaphore = new Semaphore(IN_FLIGHT_MAX);

  constructor(link: Pick<ServerLink, "request" | "operation">) {
    this.#link = link;
  }

  async stores(request: StoresRequest, asking: Asking): Promise<StoresReply> {
    return StoresReply.decode(
      await this.#request(ObjectCommand.stores, StoresRequest.encode(request), asking),
    );
  }

  async open(request: OpenObjectRequest, asking: Asking): Promise<OpenObjectReply> {
    return OpenObjectReply.decode(
      await this.#request(ObjectCommand.open, OpenObjectRequest.encode(request), asking),
    );
  }

  async locate(request: LocateRequest, asking: Asking): Promise<LocatedExtents> {
    return LocatedExtents.decode(
      await this.#request(ObjectCommand.locate, LocateRequest.encode(request), asking),
    );
  }

  async list(request: ListObjectsRequest, asking: Asking): Promise<ListObjectsReply> {
    return ListObjectsReply.decode(
      await this.#request(ObjectCommand.list, ListObjectsRequest.encode(request), asking),
    );
  }

  /** Releases pins. It bypasses the queue, because queued requests may need the pins that it frees. */
  async unpin(pins: readonly number[]): Promise<void> {
    await this.#link.request(ObjectCommand.unpin, UnpinRequest.encode({ pins }));
  }

  async changeKeep(command: number, request: KeepRequest): Promise<void> {
    await this.#request(command, KeepRequest.encode(request), {});
  }

  async readKeep(request: KeepRequest, asking: Asking): Promise<KeepPage> {
    return KeepPage.decode(await this.#request(ObjectCommand.readKeep, KeepRequest.encode(request), asking));
  }

  async putStore(request: Unnumbered<PutStoreRequest>, asking: Asking): Promise<StoreOutcome> {
    const encode = (numbers: Operation): Uint8Array => PutStoreRequest.encode({ ...numbers, ...request });
    return StoreOutcome.decode(await this.#operation(ObjectCommand.putStore, encode, asking));
  }

  async dropStore(name: string, asking: Asking): Promise<boolean> {
    const encode = (numbers: Operation): Uint8Array => DropStoreRequest.encode({ ...numbers, name });
    return StoreOutcome.decode(await this.#operation(ObjectCommand.dropStore, encode, asking)).store !== 0;
  }

  async takeBlocks(request: Unnumbered<TakeObjectBlocksRequest>): Promise<Extent> {
    const encode = (numbers: Operation): Uint8Array =>
      TakeObjectBlocksRequest.encode({ ...numbers, ...request });
    return ExtentMessage.decode(await this.#link.operation(ObjectCommand.takeBlocks, encode));
  }

  async record(request: Unnumbered<RecordExtentsRequest>, asking: Asking): Promise<RecordExtentsReply> {
    const encode = (numbers: Operation): Uint8Array =>
      RecordExtentsRequest.encode({ ...numbers, ...request });
    return RecordExtentsReply.decode(await this.#operation(ObjectCommand.record, encode, asking));
  }

  async publish(request: Unnumbered<PublishObjectRequest>, asking: Asking): Promise<ObjectHead> {
    const encode = (numbers: Operation): Uint8Array =>
      PublishObjectRequest.encode({ ...numbers, ...request });
    return ObjectHead.decode(await this.#operation(ObjectCommand.publish, encode, asking));
  }

  async adopt(request: Unnumbered<AdoptDraftRequest>, asking: Asking): Promise<ObjectHead> {
    const encode = (numbers: Operation): Uint8Array => AdoptDraftRequest.encode({ ...numbers, ...request });
    return ObjectHead.decode(await this.#operation(ObjectCommand.adopt, encode, asking));
  }

  /** Fetches an evicted member's receipt. Resolves once that member has been removed. */
  async receipt(request: ReceiptRequest, asking: Asking): Promise<ReceiptReply> {
    return ReceiptReply.decode(
      await this.#request(Command.readReceipt, ReceiptRequest.encode(request), asking),
    );
  }

  async abandon(draft: number): Promise<void> {
    await this.#operation(
      ObjectCommand.abandon,
      (numbers) => AbandonDraftRequest.encode({ ...numbers, draft }),
      {},
    );
  }

  async delete(request: Unnumbered<DeleteObjectRequest>, asking: Asking): Promise<boolean> {
    const encode = (numbers: Operation): Uint8Array => DeleteObjectRequest.encode({ ...numbers, ...request });
    return RemovalReply.decode(await this.#operation(ObjectCommand.delete, encode, asking)).wasThere;
  }

  #request(command: number, body: Uint8Array, asking: Asking): Promise<Uint8Array> {
    const answer = send(this.#requests, asking, () => this.#link.request(command, body, asking.signal));
    return cancellable(answer, asking.signal, "the request");
  }

  #operation(
    command: number,
    encode: (numbers: Operation) => Uint8Array,
    asking: Asking,
  ): Promise<Uint8Array> {
    const numbered = (numbers: Operation): Uint8Array => {
      asking.onSend?.(numbers.operation);
      return encode(numbers);
    };
    return send(this.#operations, asking, () => this.#link.operation(command, numbered));
  }
}

async function send(
  slots: Semaphore,
  { place, signal }: Asking,
  call: () => Promise<Uint8Array>,
): Promise<Uint8Array> {
  await slots.take(1);
  using _ = defer(() => slots.give(1));
  try {
    checkLive(signal, "the request");
    return await call();
  } catch (error) {
    if (!(error instanceof OperationRefusedError) || place === undefined) throw error;
    throw refusalError(error.facts.refusal, place) ?? error;
  }
}
