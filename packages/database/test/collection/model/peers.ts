/* The users of the collection. Each is a process, except for mutants, which exist only in this one. */
import { start } from "@holdfast/processes";
import { HOLDFAST } from "@holdfast/workplace";
import type { Subject } from "../../order/world.ts";
import { type Actor, actorOf } from "./actor.ts";

export interface Peer {
  /** One at a time. */
  call<Name extends keyof Actor>(
    name: Name,
    ...given: Parameters<Actor[Name]>
  ): Promise<Awaited<ReturnType<Actor[Name]>>>;
  kill(): Promise<unknown>;
}

type Answer = { readonly value: never } | { readonly stack: string; readonly code: unknown };

const SOURCE = `
  import * as holdfast from ${JSON.stringify(HOLDFAST)};
  const actor = (${actorOf.toString()})(holdfast, () => process.kill(process.pid, "SIGKILL"));
  process.on("disconnect", () => process.exit());
  process.on("message", ([name, ...given]) =>
    actor[name](...given).then((value) => process.send({ value }), ({ stack, code }) => process.send({ stack, code })));`;

export function peerInProcess(): Peer {
  const child = start<unknown[], Answer>([process.execPath, "--input-type=module", "-e", SOURCE], {
    stdio: ["ignore", "inherit", "inherit", "ipc"],
    serialization: "advanced",
  });
  return {
    async call(name, ...given): Promise<never> {
      const answer = await child.ask([name, ...given]);
      if ("value" in answer) return answer.value;
      throw Object.assign(new Error(`${name} failed: ${answer.stack}`), { code: answer.code });
    },
    kill: () => child.stop("SIGKILL"),
  };
}

export function peerHere(holdfast: Subject): Peer {
  const actor = actorOf(holdfast, () => {
    throw new Error("the peer stops here");
  });
  return { call: (name, ...given) => Reflect.apply(actor[name], actor, given), kill: actor.close };
}
