/*
 * The rules that workers store with their queue (Q31 in docs/internals/protocols/queues.md).
 *
 * A job gets them when it is first taken, and not when it is added. So they also reach the jobs that were added before any worker ran, and
 * a producer reads nothing for them. From then on they are in the ticket, because the worker was told whether the attempt is the last.
 */
import { encodeJson } from "@holdfast/environment/internal";
import type { ProcedureItems } from "@holdfast/item-store/internal";
import { type Placed, recordText } from "./records.ts";
import type { QueueRules, States } from "./states.ts";

/** Replaces the rules of the queue whole. */
export async function setQueueRules(states: States, rules: QueueRules): Promise<void> {
  const { head } = await states.read("head");
  if (encodeJson(rules) === encodeJson(head.rules ?? {})) return;
  head.rules = encodeJson(rules) === "{}" ? undefined : rules;
  states.changed("head");
}

/** Gives the queue's rules of retries to a job that is being taken. The ticket is written only if they differ from the defaults in it. */
export function withQueueRules(items: ProcedureItems, job: Placed, rules: QueueRules | undefined): Placed {
  const { key, ticket: former } = job;
  if (rules === undefined || former.unset === undefined || former.startsCount > 0) return job;
  const ticket = { ...former, unset: undefined };
  for (const name of former.unset) ticket[name] = rules[name] ?? former[name];
  if (ticket.attempts === former.attempts && ticket.backoffMs === former.backoffMs) return job;
  items.put(key, recordText(key, ticket));
  return { key, ticket };
}
