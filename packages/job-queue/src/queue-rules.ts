/*
 * The rules that workers store with their queue (Q31 in docs/internals/protocols/queues.md).
 *
 * A job gets them when it is first taken, and not when it is added. So they also reach the jobs that were added before any worker ran, and
 * a producer reads nothing for them. From then on they are in the ticket, because the worker was told whether the attempt is the last.
 */
import { encodeJson } from "@holdfast/environment/internal";
import type { JobTicket, KeepRuleName } from "./records.ts";
import type { QueueRules, States } from "./states.ts";

/** The rules that a worker names. `declined` lists those that it names with the default of having no such rule. */
export interface NamedRules extends QueueRules {
  readonly declined?: readonly (KeepRuleName | "timeoutMs")[] | undefined;
}

/** Replaces the rules that a worker names, and keeps the others. */
export async function setQueueRules(states: States, { declined = [], ...named }: NamedRules): Promise<void> {
  const { head } = await states.read("head");
  const rules = { ...head.rules, ...named };
  for (const name of declined) rules[name] = undefined;
  if (encodeJson(rules) === encodeJson(head.rules ?? {})) return;
  head.rules = encodeJson(rules) === "{}" ? undefined : rules;
  states.changed("head");
}

/** The ticket with the rules of the queue that its producer has not named. It is the same object if they change nothing. */
export function withQueueRules(former: JobTicket, rules: QueueRules | undefined): JobTicket {
  if (rules === undefined || former.startsCount > 0) return former;
  const { unset = [], declined = [] } = former;
  const ticket = { ...former, unset: undefined };
  for (const name of unset) ticket[name] = rules[name] ?? former[name];
  if (!declined.includes("keepIdMs")) ticket.keepIdMs ||= rules.keepIdMs ?? 0;
  if (!declined.includes("keepCompleted")) ticket.keepCompleted ??= rules.keepCompleted;
  if (!declined.includes("keepFailed")) ticket.keepFailed ??= rules.keepFailed;
  return TICKET_RULES.some((name) => ticket[name] !== former[name]) ? ticket : former;
}

const TICKET_RULES = ["attempts", "backoffMs", "keepIdMs", "keepCompleted", "keepFailed"] as const;
