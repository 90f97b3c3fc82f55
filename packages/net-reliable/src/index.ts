export { Backoff } from "./backoff.ts";
export type { Beacon } from "./beacon.ts";
export { ClientMachine } from "./client-machine.ts";
export {
  CALL_ABORTED,
  CALL_ANSWER_DROPPED,
  CALL_FAILED,
  CALL_MALFORMED,
  CALL_NO_SESSION,
  CALL_OVERLOADED,
  CALL_UNKNOWN,
  REFUSAL,
  type Refusals,
} from "./codes.ts";
export type {
  ClientSession,
  ClientSessionOptions,
  ClientSessionStats,
  ServerContact,
} from "./driver/client-options.ts";
export type { HandlerErrorOptions, RequestHandler } from "./driver/request-handler.ts";
export { startClientSession } from "./driver/client-session.ts";
export type { SleepPolicy } from "./driver/sleep-policy.ts";
export type { ServerSessions, ServerSessionsOptions, ServerSessionsStats } from "./driver/server-options.ts";
export { startServerSessions } from "./driver/server-sessions.ts";
export type { SessionPorts } from "./driver/session-ports.ts";
export type {
  ReceivedStream,
  StreamHandler,
  StreamMessage,
  StreamRequest,
  StreamRequestOptions,
  StreamStats,
} from "./driver/stream-ports.ts";
export { type CutReason, RequestError, SessionError, type SessionErrorCode } from "./errors.ts";
export type { IdentityOptions, SessionIdentity } from "./greeting.ts";
export {
  DEFAULT_SESSION_LIMITS,
  GREETING_CONNECTIONS_MAX,
  GREETING_PER_ADDRESS_MAX,
  INBOX_BYTES_MAX,
  OUTBOX_BUSY_BYTES,
  OUTBOX_BYTES_MAX,
  REQUEST_BYTES_MAX,
  REQUESTS_IN_FLIGHT_MAX,
  type SessionLimits,
  SESSIONS_MAX,
  SMALL_ANSWER_BYTES,
  WAITING_REQUESTS_MAX,
} from "./limits.ts";
export { type Idleness, Liveness, type LivenessVerdict } from "./liveness.ts";
export type { Done } from "./pending-requests.ts";
export { ServerConnection } from "./server-connection.ts";
export {
  type EndReason,
  type PeerGreeting,
  type PeerPatience,
  ServerMachine,
  type ServerMachineCounts,
} from "./server-machine.ts";
export type { Respond } from "./session-events.ts";
export { Session } from "./session.ts";
export { StreamError, type StreamErrorCode } from "./streams/stream-errors.ts";
export { DEFAULT_STREAM_LIMITS, type StreamLimits } from "./streams/stream-limits.ts";
export { streamBuffer } from "./streams/summed-memory.ts";
export { DEFAULT_SESSION_TIMING, type SessionPace, type SessionTiming } from "./timing.ts";
