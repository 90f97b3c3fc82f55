import { startModule } from "@holdfast/processes";
import { programPath } from "../programs.ts";
import type { Order } from "./work.ts";

/** Gives a member process an order and resolves with its figures. Calls may overlap. */
export type Ask = (order: Order) => Promise<readonly number[]>;

/** Runs `work` with a new process, which has closed its volume and ended when this resolves. */
export async function withMember<T>(work: (ask: Ask) => Promise<T>): Promise<T> {
  const child = startModule<object, { readonly id: number; readonly figures: readonly number[] }>(
    programPath("large/member-process.js"),
  );
  let ordersCount = 0;
  const ask: Ask = async (order) => {
    const id = ordersCount++;
    return (await child.ask({ id, order }, { isAnswer: (answer) => answer.id === id })).figures;
  };
  const result = await work(ask).finally(() => child.stop("disconnect"));
  if (child.ending !== 0) throw new Error(`a measured process failed with ${child.ending}`);
  return result;
}
