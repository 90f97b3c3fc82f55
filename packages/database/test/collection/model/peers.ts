/* The users of the collection. Each is a process, except for mutants, which exist only in this one. */
import type { Subject } from "../../order/world.ts";
import { actorHere, actorInProcess, type Remote } from "../remote-actors.ts";
import { type Actor, actorOf } from "./actor.ts";

export type Peer = Remote<Actor>;

export function peerInProcess(): Peer {
  return actorInProcess(`(${actorOf.toString()})(holdfast, die)`);
}

export function peerHere(holdfast: Subject): Peer {
  return actorHere(
    actorOf(holdfast, () => {
      throw new Error("the peer stops here");
    }),
  );
}
