/* Says why a member gave no session. */
import { codeOf, isError } from "@holdfast/environment/internal";
import { REFUSAL, refusalName } from "@holdfast/net-reliable/internal";
import { ClientError } from "../errors.ts";
import { REFUSAL_CROWDED } from "../protocol.ts";

/** @param predicate - Continues a sentence whose subject is the member. */
export function unreachable(address: string, predicate: string, options?: ErrorOptions): ClientError {
  return new ClientError("ERR_HOLDFAST_CLIENT_UNREACHABLE", `${address} ${predicate}`, { address }, options);
}

/** The same for an answer that will not change. */
export function refused(address: string, predicate: string, options?: ErrorOptions): ClientError {
  return new ClientError("ERR_HOLDFAST_CLIENT_REFUSED", `${address} ${predicate}`, { address }, options);
}

/** True if a failed dial shows that the session at this address is gone. */
export function isRefusedDial(error: unknown): boolean {
  return isAlert(error) || causeCodeOf(error) === "ECONNREFUSED";
}

/** The error for a failed dial. */
export function dialFailure(address: string, client: string, cause: unknown): ClientError {
  if (isAlert(cause)) return refused(address, keyText(client), { cause });
  const code = causeCodeOf(cause);
  return unreachable(address, `cannot be reached${code === undefined ? "" : ` (${code})`}`, { cause });
}

/** The error for a refused greeting. */
export function greetingFailure(address: string, client: string, refusal: number): ClientError {
  if (refusal === REFUSAL.WRONG_FORMAT || refusal === REFUSAL.WRONG_VERSION)
    return refused(address, "runs a release of Holdfast with another protocol for clients");
  if (refusal !== REFUSAL_CROWDED)
    return unreachable(address, `has ended the session (${refusalName(refusal)})`);
  const message = `${address} takes no more clients with the key of "${client}": it is at the key's limit of sessions or at its own, or it is stopping`;
  return new ClientError("ERR_HOLDFAST_CLIENT_LIMIT", message, { address });
}

function keyText(client: string): string {
  return `does not accept the key of "${client}": it is unknown, wrong or revoked, or that port is not the one for clients`;
}

/** The other side speaks TLS, and has ended the handshake. */
function isAlert(error: unknown): boolean {
  return /^ERR_SSL_.*ALERT/.test(causeCodeOf(error) ?? "");
}

function causeCodeOf(error: unknown): string | undefined {
  return isError(error) ? codeOf(error.cause) : undefined;
}
