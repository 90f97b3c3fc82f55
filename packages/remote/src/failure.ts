/* Errors on their way from a member to its caller. */
import {
  fromPlain,
  HoldfastError,
  isError,
  isRangeError,
  isTypeError,
  PLAIN_TEXT_LENGTH_MAX,
  type PlainError,
  type PlainFact,
  toPlain,
} from "@holdfast/environment/internal";
import {
  array,
  bool,
  type MessageCodec,
  openMessage,
  optional,
  string,
} from "@holdfast/wire-format/internal";
import { ClientError, isClientErrorCode } from "./errors.ts";

/** Why a call failed. It has no code if an argument was wrong. */
export type Failure = PlainError;

const Text = string(PLAIN_TEXT_LENGTH_MAX);
const FactList = array(openMessage<PlainFact>("Fact", { name: Text, type: Text, text: Text }), 64);

const answered: WeakSet<Error> = new WeakSet();

export const Failure: MessageCodec<Failure> = openMessage("Failure", {
  code: optional(Text),
  isOfType: bool,
  classes: array(Text, 16),
  category: Text,
  message: Text,
  facts: FactList,
  fields: FactList,
});

/** An error of the volume, reported by a member. It is also an instance of the classes that the error had in that member. */
export class MemberError extends HoldfastError {
  static override readonly name: string = "MemberError";
}

/** False for an error that shows a fault of the member. Its text stays there. */
export function isForClients(error: unknown): error is Error {
  return error instanceof HoldfastError || isRangeError(error) || isTypeError(error);
}

/** Encodes an error. @param faultText - Stands for an error that is not for clients. */
export function encodeFailure(
  thrown: unknown,
  faultText: string = "the member failed; its log has the reason",
): Uint8Array {
  const error = isForClients(thrown) ? thrown : new MemberError("ERR_HOLDFAST_INTERNAL", "io", faultText, {});
  return Failure.encode(toPlain(error));
}

/** The reverse of {@link encodeFailure}. */
export function decodeFailure(bytes: Uint8Array): Error {
  const failure = Failure.decode(bytes);
  const error = fromPlain(failure, ({ code, category, message: text, facts }) =>
    isClientErrorCode(code) && failure.classes.includes(ClientError.name)
      ? new ClientError(code, text, facts)
      : new MemberError(code, category, text, facts),
  );
  answered.add(error);
  return error;
}

/** True for an error that a member has answered with. */
export function isAnswered(error: unknown): error is Error {
  return isError(error) && answered.has(error);
}
