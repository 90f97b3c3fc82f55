/*
 * Random programs for Socket.IO. In each round one server makes calls without waiting between them. So what each client gets, and in which
 * order, does not depend on how the clients are spread over servers.
 */
import { SeededRandom } from "@holdfast/memory-ports";

export const NAMESPACES = ["/", "/other"] as const;

const ROOMS = ["a", "b", "c"];

const VALUES = [
  null,
  0,
  "",
  "\uFEFF😀\uD800".repeat(60),
  new Date(0),
  Buffer.from("bytes"),
  { nested: [Uint8Array.of(1, 2, 3).subarray(1), undefined], absent: undefined },
  { toJSON: () => "own" },
];

/** Frequent kinds stand several times. */
const KINDS = [
  ["broadcast", "broadcast", "broadcast", "broadcast-from-socket", "emit", "emit", "ask", "ask-fetched"],
  ["join", "join", "leave", "leave", "sockets-join", "sockets-join", "sockets-leave", "fetch", "fetch"],
  ["set-data", "ask-servers", "disconnect-sockets"],
] as const;

/** Each kind uses the fields that it needs. */
export interface Call {
  readonly kind: (typeof KINDS)[number][number];
  readonly namespace: string;
  readonly rooms: readonly string[];
  readonly except: readonly string[];
  readonly isLocal: boolean;
  /** The room to join or to leave. */
  readonly room: string;
  /** Chooses among the sockets of the server. */
  readonly choice: number;
  readonly value: unknown;
}

/** The calls of one server. */
export interface Round {
  readonly server: number;
  /** A server that is not running starts first. */
  readonly newClientsCount: number;
  readonly calls: readonly Call[];
  /** The server loses its clients before the calls, and closes directly after them. */
  readonly closes: boolean;
}

/** The first server never closes. */
export function programOf(seed: number, serversCount: number): readonly Round[] {
  const random = new SeededRandom(seed);
  const below = (count: number): number => random.u32() % count;
  // The index is below the length.
  const oneOf = <T>(values: readonly T[]): T => values[below(values.length)] as T;
  const callOf = (): Call => ({
    kind: oneOf(KINDS.flat()),
    namespace: oneOf(["/", ...NAMESPACES]),
    rooms: ROOMS.filter(() => below(3) === 0),
    except: ROOMS.filter(() => below(6) === 0),
    isLocal: below(6) === 0,
    room: oneOf(ROOMS),
    choice: below(100),
    value: oneOf(VALUES),
  });
  return Array.from({ length: 6 }, (_, number) => {
    const server = number === 0 ? 0 : below(serversCount);
    return {
      server,
      newClientsCount: number === 0 ? 2 : below(3),
      calls: Array.from({ length: 1 + below(14) }, callOf),
      closes: server > 0 && below(4) === 0,
    };
  });
}
