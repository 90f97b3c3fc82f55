import { invariant, isBytes } from "@holdfast/environment";
import { checkBytes, wrongType } from "@holdfast/environment/stable";
import { FRAME_BODY_BYTES_MAX } from "@holdfast/wire-format/stable";
import { COMMAND_COME, COMMAND_FAREWELL, RESERVED_MIN } from "./codes.ts";
import { unexpectedCommand } from "./errors.ts";

/**
 * Validates an outgoing request.
 *
 * @throws RangeError when the command is reserved or the body does not fit into a frame; TypeError when either has the wrong type.
 */
export function checkRequest(command: number, body: Uint8Array): void {
  if (!isU16(command)) throw wrongType("command", "a 16-bit number", command);
  if (isReserved(command)) throw new RangeError(`command 0x${command.toString(16)} is reserved`);
  checkBytes("body", body);
  if (body.length > FRAME_BODY_BYTES_MAX)
    throw new RangeError(`a request must have at most ${FRAME_BODY_BYTES_MAX} bytes, not ${body.length}`);
}

/**
 * Validates the command of a peer's request in an open session.
 *
 * @throws SessionError `ERR_HOLDFAST_SESSION_COMMAND` when the command is reserved.
 */
export function checkAsked(command: number): void {
  if (isReserved(command)) throw unexpectedCommand(command);
}

/** Validates a handler's answer. */
export function checkAnswer(error: number, body: Uint8Array): void {
  invariant(isU16(error), "an answer's error is a 16-bit number");
  if (!isBytes(body)) throw wrongType("the body of an answer", "a Uint8Array", body);
  invariant(body.length <= FRAME_BODY_BYTES_MAX, "an answer fits into a frame");
}

/** True if the value fits a 16-bit field of a frame. */
function isU16(value: number): boolean {
  return Number.isInteger(value) && value >= 0 && value <= 0xffff;
}

/** True if requests must not use this command. */
function isReserved(command: number): boolean {
  return command >= RESERVED_MIN && command !== COMMAND_FAREWELL && command !== COMMAND_COME;
}
