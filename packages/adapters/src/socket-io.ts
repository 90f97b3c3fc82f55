/* An adapter for Socket.IO: broadcasts, rooms and acknowledgements among processes. */
import type { Adapter } from "socket.io-adapter";
import { Channel } from "./socket-io/channel.ts";
import { HoldfastAdapter, type Namespace } from "./socket-io/holdfast-adapter.ts";
import { argumentsOf, type OtherOptions, type Source, SOURCE_OPTIONS, type SourceOptions } from "./source.ts";

/** Options of {@link createAdapter}. Servers with different datasets do not receive each other's messages. */
export type HoldfastAdapterOptions = SourceOptions;

/** The argument of `io.adapter`. */
export type AdapterFactory = (namespace: unknown) => Adapter;

/**
 * Connects the Socket.IO servers of all processes.
 *
 * @example
 * const io = new Server(httpServer, { adapter: createAdapter("./data") });
 */
export function createAdapter(options: HoldfastAdapterOptions): AdapterFactory;
export function createAdapter(source: Source, options?: OtherOptions<HoldfastAdapterOptions>): AdapterFactory;
export function createAdapter(
  first: Source | HoldfastAdapterOptions,
  second?: OtherOptions<HoldfastAdapterOptions>,
): AdapterFactory {
  const { source, dataset = "socket.io", durability } = argumentsOf([first, second], SOURCE_OPTIONS);
  // Several servers may be given the same factory.
  const channels: WeakMap<object, Channel> = new WeakMap();
  // Socket.IO calls the factory with `new`, so it cannot be an arrow function.
  return function makeAdapter(given) {
    // The parameter has no type, so that the declarations do not need the package `socket.io`.
    const namespace = given as Namespace;
    let channel = channels.get(namespace.server);
    if (channel === undefined || channel.isClosing) channel = new Channel(source, dataset, durability);
    channels.set(namespace.server, channel);
    return new HoldfastAdapter(namespace, channel);
  };
}

/** @alias */
export default createAdapter;
