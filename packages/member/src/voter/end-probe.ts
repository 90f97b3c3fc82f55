/*
 * Shows that a membership has ended although its process lives (Y22 in docs/internals/protocols/patience.md).
 *
 * It needs neither the device nor a server, unlike a drain notice. It proves nothing about writes, and only ends the server's patience.
 */
import type { MemberSockets, Transport } from "@holdfast/environment";
import { expectAnswer, probeAnswerOf } from "./voter-probe.ts";

/** The bytes with which an ended member answers each connection: the complement of its rid. */
export function endAnswerOf(rid: bigint): Uint8Array {
  return probeAnswerOf(BigInt.asUintN(64, ~rid));
}

/** True if a member in this network namespace says that it has ended, or has stopped listening. It waits while that member is blocked. */
export async function probeEnd(
  { transport, sockets }: { readonly transport: Transport; readonly sockets?: MemberSockets | undefined },
  { rid, address }: { readonly rid: bigint; readonly address: string },
  signal: AbortSignal,
): Promise<boolean> {
  const expected = endAnswerOf(rid);
  const socket = await sockets?.addressOf(rid);
  if (socket !== undefined) {
    const outcome = await expectAnswer(transport, { address: socket, expected }, signal);
    if (outcome === "expected" || outcome === "other") return outcome === "expected";
  }
  if (address === "") return false;
  // A voter listens for as long as it is a member. A thread that has ended leaves nobody to answer.
  const outcome = await expectAnswer(transport, { address, expected }, signal);
  return outcome === "expected" || outcome === "refused";
}
