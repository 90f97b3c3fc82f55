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
import type { MessageCodec } from "@holdfast/wire-format";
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

  stores(request: StoresRequest, asking: Asking): Promise<StoresReply> {
    return this.#request(ObjectCommand.stores, StoresRequest.encode(request), StoresReply, asking);
  }

  open(request: OpenObjectRequest, asking: Asking): Promise<OpenObjectReply> {
    return this.#request(ObjectCommand.open, OpenObjectRequest.encode(request), OpenObjectReply, asking);
  }

  locate(request: LocateRequest, asking: Asking): Promise<LocatedExtents> {
    return this.#request(ObjectCommand.locate, LocateRequest.encode(request), LocatedExtents, asking);
  }

  list(request: ListObjectsRequest, asking: Asking): Promise<ListObjectsReply> {
    return this.#request(ObjectCommand.list, ListObjectsRequest.encode(request), ListObjectsReply, asking);
  }

  /** Releases pins. It bypasses the queue, because queued requests may need the pins that it frees. */
  async unpin(pins: readonly number[]): Promise<void> {
    await this.#link.request(ObjectCommand.unpin, UnpinRequest.encode({ pins }));
  }

  async changeKeep(command: number, request: KeepRequest): Promise<void> {
    await this.#request(command, KeepRequest.encode(request), { decode: () => {} }, {});
  }

  readKeep(request: KeepRequest, asking: Asking): Promise<KeepPage> {
    return this.#request(ObjectCommand.readKeep, KeepRequest.encode(request), KeepPage, asking);
  }

  async putStore(request: Unnumbered<PutStoreRequest>, asking: Asking): Promise<StoreOutcome> {
    return StoreOutcome.decode(
      await this.#operation(ObjectCommand.putStore, PutStoreRequest, request, asking),
    );
  }

  async dropStore(name: string, asking: Asking): Promise<boolean> {
    return (
      StoreOutcome.decode(await this.#operation(ObjectCommand.dropStore, DropStoreRequest, { name }, asking))
        .store !== 0
    );
  }

  async takeBlocks(request: Unnumbered<TakeObjectBlocksRequest>): Promise<Extent> {
    const encode = (numbers: Operation): Uint8Array =>
      TakeObjectBlocksRequest.encode({ ...numbers, ...request });
    return ExtentMessage.decode(await this.#link.operation(ObjectCommand.takeBlocks, encode));
  }

  async record(request: Unnumbered<RecordExtentsRequest>, asking: Asking): Promise<RecordExtentsReply> {
    return RecordExtentsReply.decode(
      await this.#operation(ObjectCommand.record, RecordExtentsRequest, request, asking),
    );
  }

  async publish(request: Unnumbered<PublishObjectRequest>, asking: Asking): Promise<ObjectHead> {
    return ObjectHead.decode(
      await this.#operation(ObjectCommand.publish, PublishObjectRequest, request, asking),
    );
  }

  async adopt(request: Unnumbered<AdoptDraftRequest>, asking: Asking): Promise<ObjectHead> {
    return ObjectHead.decode(await this.#operation(ObjectCommand.adopt, AdoptDraftRequest, request, asking));
  }

  /** Fetches an evicted member's receipt. Resolves once that member has been removed. */
  receipt(request: ReceiptRequest, asking: Asking): Promise<ReceiptReply> {
    return this.#request(Command.readReceipt, ReceiptRequest.encode(request), ReceiptReply, asking);
  }

  async abandon(draft: number): Promise<void> {
    await this.#operation(ObjectCommand.abandon, AbandonDraftRequest, { draft }, {});
  }

  async delete(request: Unnumbered<DeleteObjectRequest>, asking: Asking): Promise<boolean> {
    return RemovalReply.decode(
      await this.#operation(ObjectCommand.delete, DeleteObjectRequest, request, asking),
    ).wasThere;
  }

  async #request<Reply>(
    command: number,
    body: Uint8Array,
    reply: Pick<MessageCodec<Reply>, "decode">,
    asking: Asking,
  ): Promise<Reply> {
    const answer = send(this.#requests, asking, () => this.#link.request(command, body, asking.signal));
    return reply.decode(await cancellable(answer, asking.signal, "the request"));
  }

  #operation<Fields>(
    command: number,
    codec: Pick<MessageCodec<Operation & NoInfer<Fields>>, "encode">,
    fields: Fields,
    asking: Asking,
  ): Promise<Uint8Array> {
    const numbered = (numbers: Operation): Uint8Array => {
      asking.onSend?.(numbers.operation);
      return codec.encode({ ...numbers, ...fields });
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
