/*
 * The socket of a member beside the volume. It leads to a voter's server, and proves the end of any member's process to other containers.
 */
import type { MemberSocket, MemberSockets } from "@holdfast/environment";
import { answerAndClose, type SharedListener } from "@holdfast/server/internal";

/** A member's listener or socket, reduced to the methods that its end needs. */
export type Listening = Pick<SharedListener, "close" | "abandon" | "closeSocket" | "answerWith">;

/** The socket of a member that never serves. It closes each connection at once, after its answer if it has one. */
export async function openWitness(sockets: MemberSockets, rid: bigint): Promise<Listening> {
  let answer: (() => Uint8Array | undefined) | undefined;
  let socket: MemberSocket | undefined = await sockets.listen(rid, (stream) =>
    answerAndClose(stream, answer?.()),
  );
  const close = async (): Promise<void> => {
    const open = socket;
    socket = undefined;
    await open?.close();
  };
  return {
    close,
    closeSocket: close,
    abandon: () => Promise.resolve(socket?.leaveBehind()),
    answerWith: (given) => void (answer = given),
  };
}
