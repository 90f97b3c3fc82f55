import { fork } from "node:child_process";
import { once } from "node:events";
import { type Deferred, deferred } from "@holdfast/environment";
import { programPath } from "../child.ts";
import type { Order } from "./work.ts";

/** Gives a member process an order and resolves with its figures. Calls may overlap. */
export type Ask = (order: Order) => Promise<readonly number[]>;

/** Runs `work` with a new process, which has closed its volume and ended when this resolves. */
export async function withMember<T>(work: (ask: Ask) => Promise<T>): Promise<T> {
  const child = fork(programPath("large/member-process.js"), { execArgv: [] });
  const exited = once(child, "exit");
  const answers: Deferred<readonly number[]>[] = [];
  child.on("message", ({ id, figures }: { id: number; figures: number[] }) => answers[id]?.resolve(figures));
  const ask: Ask = (order) => {
    const answer = deferred<readonly number[]>();
    child.send({ id: answers.push(answer) - 1, order });
    return answer.promise;
  };
  const done = work(ask).finally(() => {
    if (child.connected) child.disconnect();
  });
  const ended = exited.then(([code, signal]) => {
    if (code !== 0) throw new Error(`a measured process failed with ${signal ?? `exit code ${code}`}`);
  });
  const [result] = await Promise.all([done, ended]);
  return result;
}
