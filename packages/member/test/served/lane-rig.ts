/* A crowd whose members write by the lane, with a hand on each lane's socket. */
import { type ByteStream, invariant, type MemberSockets, utf8 } from "@holdfast/environment/internal";
import { decodeRequest, encodeRequest, LANE_SECRET_BYTES } from "@holdfast/item-store/internal";
import { incrementTogether, portOf, writeByLane } from "@holdfast/datasets/internal";
import type { Dataset } from "../../src/index.ts";
import { MemberWorld, type TestOptions } from "../world/member-world.ts";
import { type Contender, Crowd } from "./crowd.ts";

/** What becomes of bytes on their way. Undefined drops them. */
type Filter = (bytes: Uint8Array) => Uint8Array | undefined;

/** The member's end of a lane's socket. */
interface Wire {
  readonly stream: ByteStream;
  /** The secret, and then the requests. */
  readonly sent: Uint8Array[];
}

/** The first member serves `counter`, which holds "0". */
export interface LaneRig {
  readonly crowd: Crowd;
  readonly server: Contender;
  readonly one: Contender;
  readonly other: Contender;
  /** The socket of `one`. */
  readonly wire: Wire;
  readonly filters: { out?: Filter; in?: Filter };
}

/** Resolves with the way that the put has taken. */
export async function put(items: Dataset, value: string, key = "counter"): Promise<string> {
  let way = "lane";
  await writeByLane(portOf(items), [{ key, value }], () => {
    way = "general";
    return items.put(key, value);
  });
  return way;
}

/** Resolves with the sum. */
export async function addOne({ items }: Contender, key = "counter"): Promise<unknown> {
  return (await incrementTogether(portOf(items), key, [{ by: 1, options: {} }], undefined)).outcomes[0];
}

/** `cold` holds "40", in a segment that nobody has read. */
export async function laneRig(
  filters: LaneRig["filters"] = {},
  optionsOf: (number: number) => TestOptions = () => ({}),
): Promise<LaneRig> {
  const world = await MemberWorld.format();
  const first = await world.open();
  await world.finish((await first.member.dataset()).put("cold", "40"));
  await world.close(first);
  const wires: Wire[] = [];
  const dial = world.network.dial.bind(world.network);
  world.network.dial = async (address) => tapped(await dial(address), filters, wires);
  const addresses = new Map<bigint, string>();
  const crowd = new Crowd(world, (number) => {
    const listenAddress = `memory:${100 + number}`;
    const sockets: MemberSockets = {
      listen: async (rid) => void addresses.set(rid, listenAddress),
      addressOf: async (rid) => addresses.get(rid),
      tidy: async () => {},
    };
    return { listenAddress, sockets, ...optionsOf(number) };
  });
  const [server, one, other] = [await crowd.join(), await crowd.join(), await crowd.join()];
  await crowd.contend();
  for (let count = 0; count < 6; count += 1) await crowd.finish(put(one.items, "0"));
  const [wire] = wires;
  invariant(wire !== undefined, "a member connects after four requests");
  return { crowd, server, one, other, wire, filters };
}

/** Connects to the server and sends these pieces. Resolves with the number of bytes that come back. */
export async function visit({ crowd }: LaneRig, ...pieces: readonly Uint8Array[]): Promise<number> {
  const stream = await crowd.finish(crowd.world.network.dial("memory:100"));
  let heardBytes = 0;
  stream.start({ data: ({ length }) => void (heardBytes += length), closed: () => {}, drained: () => {} });
  for (const piece of pieces) {
    stream.write(piece);
    await crowd.finish(crowd.sleep(10));
  }
  stream.destroy();
  return heardBytes;
}

/** A valid successor of the last request on a socket, with another value. */
export function nextRequest({ sent }: Wire, text: string): Uint8Array {
  const last = decodeRequest(sent.at(-1) ?? new Uint8Array());
  const writes = (last.calls[0]?.writes ?? []).map(({ key }) => ({ key, value: utf8.encode(text) }));
  return encodeRequest({
    ...last,
    sequence: last.sequence + 1n,
    calls: [{ writes, isIncrement: false }],
  }).slice();
}

/** Sessions pass untouched: they do not begin with a secret. */
function tapped(stream: ByteStream, filters: LaneRig["filters"], wires: Wire[]): ByteStream {
  const sent: Uint8Array[] = [];
  const isLane = (): boolean => sent[0]?.length === LANE_SECRET_BYTES;
  const pass = (bytes: Uint8Array, filter: Filter | undefined): Uint8Array | undefined =>
    filter !== undefined && isLane() ? filter(bytes) : bytes;
  return {
    peer: stream.peer,
    queuedBytes: 0,
    start: (given) => {
      const data = (bytes: Uint8Array): void => {
        const passed = pass(bytes, filters.in);
        if (passed !== undefined) given.data(passed);
      };
      stream.start({ ...given, data });
    },
    write: (bytes) => {
      if (sent.push(bytes.slice()) === 1 && isLane()) wires.push({ stream, sent });
      const passed = pass(bytes, filters.out);
      return passed === undefined || stream.write(passed);
    },
    close: () => stream.close(),
    destroy: () => stream.destroy(),
  };
}
