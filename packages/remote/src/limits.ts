/* The limits and times of clients without the disk (docs/hosts/clients.md). */
import { KIB, MIB } from "@holdfast/environment/internal";
import { JOURNAL_ENTRY_BYTES_MAX, LONG_VALUE_BYTES_MAX } from "@holdfast/item-store/internal";
import { DEFAULT_SESSION_TIMING, type SessionTiming } from "@holdfast/net-reliable";

/** Clients of one member. Each has a socket, and costs a heartbeat a second. */
export const CLIENTS_MAX = 4096;

/** Of these, clients with one key unless its entry says otherwise: one program must not take all places. */
export const CLIENTS_PER_KEY = 1024;

/** Unanswered reads and writes of one client: enough to fill a commit. Further calls wait in the client. */
export const REQUESTS_MAX = 64;

/** The limit of calls that wait in the client. */
export const QUEUED_CALLS_MAX = 100_000;

/** Watches of one client. Each may be answered with a value of 1 MiB at any time. */
export const WATCHES_MAX = 32;

/** Unanswered requests for named locks of one client: all its acquisitions, its releases and a renewal. */
export const LOCK_REQUESTS_MAX = 640;

/** Open transactions of one client. Their commits may wait for each other, so they must leave room for other requests. */
export const TRANSACTIONS_MAX = 32;

/** Scans of one client that need more than one answer. Each keeps a page and the buffers of its segments, about 1 MiB. */
export const SCANS_MAX = 256;

/** The same for all clients of a member, in addition to one for each client. */
export const MEMBER_SCANS_MAX = 1024;

/** One scan may be open for each such part of a member's JavaScript heap. */
export const HEAP_BYTES_PER_SCAN: number = 2 * MIB;

/** How long a further scan waits for a place while no open scan of its client goes on. */
export const SCAN_PATIENCE_MS = 5000;

/** Open objects of one client. */
export const OPEN_OBJECTS_MAX = 256;

/** Streamed uploads of one client. Each has a connection, a window and the buffers of a writer. */
export const UPLOADS_MAX = 4;

/** The same for all clients of a member. */
export const MEMBER_UPLOADS_MAX = 64;

/** Bytes of an upload that travel ahead of the device. */
export const UPLOAD_WINDOW_BYTES: number = 2 * MIB;

/** What a member keeps for one client: in requests, in answers and in the reads of transactions, each. */
export const CLIENT_BYTES_MAX: number = 16 * MIB;

/** The same for all clients, in addition to the guaranteed bytes of each client. */
export const MEMBER_BYTES_MAX: number = 128 * MIB;

/** The bytes guaranteed to each client, so that its small calls run regardless of other clients. */
export const SMALL_BYTES: number = 16 * KIB;

/** Counted for the answer of a read until its size is known. */
export const ANSWER_RESERVE_BYTES: number = MIB;

/** Bytes after which an answer ends, and the size of a piece of an object: about a millisecond of the member's time. */
export const PAGE_BYTES: number = 256 * KIB;

/** Items or names in one answer, for the same reason. */
export const PAGE_ITEMS_MAX = 512;

/** Changes in one batch or transaction. */
export const CHANGES_MAX = 8192;

/** Times of the sessions. */
export const CLIENT_TIMING: SessionTiming = {
  heartbeatMs: 1000,
  peerTimeoutMs: 3000,
  greetingTimeoutMs: 3000,
  reconnectMinMs: 20,
  reconnectMaxMs: 200,
  forgetMs: 10_000,
};

/** How long a client tries to resume its session before it turns to the next member. */
export const RESUME_MS = 1500;

/** How long a member keeps the session of a client that has no connection. It may notice the loss a heartbeat earlier. */
export const ABSENCE_MS = 3000;

/** How long a new session holds its calls back for the end of former ephemeral items. By default they end within 4 s of its start. */
export const FORMER_ITEMS_MS = 10_000;

/** Former sessions whose items a client awaits. More than one is left only by a member that outlasts that wait. */
export const FORMER_OWNERS_MAX = 16;

/** How long a side that closes cleanly waits for the other. */
export const LEAVING_MS = 3000;

/** The default lease on named locks. Its trusted part outlasts noticing a silent member and turning to another. */
export const CLIENT_LOCK_LEASE_MS = 10_000;

/** Changes and items in one message. */
export const MESSAGE_ITEMS_MAX = 8192;

/** Longest name of a dataset or a snapshot that travels, in characters: longer than any that there can be. */
export const NAME_LENGTH_MAX = 2048;

/** A call of a watch waits at most this long for a change. That limits how long the member keeps state for a lost caller. */
export const WATCH_WAIT_MS = 10_000;

/** The size limit of a page or a step, in items and in bytes. */
export interface StepSize {
  readonly itemsMax: number;
  readonly bytesMax: number;
}

/** The limits in which the two listeners differ. */
export interface ListenerLimits {
  readonly timing: SessionTiming;
  /** How long a member keeps the connection of a silent caller. */
  readonly silenceMs: number;
  /** How long a member keeps the session of a caller that has no connection. */
  readonly absenceMs: number;
  readonly clientsMax: number;
  /** What a member keeps for one caller, and for all. */
  readonly clientBytesMax: number;
  readonly memberBytesMax: number;
  /** Parts of answers that a session has under way. */
  readonly unsentBytesMax: number;
  /** One answer of a scan. */
  readonly page: StepSize;
  /** One step of a count or a deletion. Items that do not travel cost less. */
  readonly step: StepSize;
}

/** The limits of clients with a key. */
export const CLIENT_LIMITS: ListenerLimits = {
  timing: CLIENT_TIMING,
  silenceMs: CLIENT_TIMING.peerTimeoutMs,
  absenceMs: ABSENCE_MS,
  clientsMax: CLIENTS_MAX,
  clientBytesMax: CLIENT_BYTES_MAX,
  memberBytesMax: MEMBER_BYTES_MAX,
  unsentBytesMax: 64 * MIB,
  page: { itemsMax: PAGE_ITEMS_MAX, bytesMax: PAGE_BYTES },
  step: { itemsMax: 4 * PAGE_ITEMS_MAX, bytesMax: 4 * PAGE_BYTES },
};

/** The limits of callers on the member's own host. They run as its user, so no limit protects them from each other. */
export const LOCAL_LIMITS: ListenerLimits = {
  // The operating system reports at once when a local process has ended. Silence means that the host is busy, and an import need not break off.
  timing: { ...DEFAULT_SESSION_TIMING, peerTimeoutMs: 10_000 },
  // A caller may compute for long, as when it parses a large record under a CPU quota, and its session cannot be resumed.
  silenceMs: 600_000,
  absenceMs: 0,
  clientsMax: Infinity,
  // A longer request cannot be a valid transaction.
  clientBytesMax: JOURNAL_ENTRY_BYTES_MAX,
  memberBytesMax: Infinity,
  // Each read may be answered with the longest value.
  unsentBytesMax: REQUESTS_MAX * (LONG_VALUE_BYTES_MAX + MIB),
  page: { itemsMax: MESSAGE_ITEMS_MAX, bytesMax: 512 * KIB },
  // It takes a fraction of a second.
  step: { itemsMax: 16_384, bytesMax: 32 * MIB },
};

/** The jobs that one call retries or removes. */
export const QUEUE_IDS_MAX = 256;
