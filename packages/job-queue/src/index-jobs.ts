/*
 * Upgrades a queue of format 3: it gives each ready and delayed job a pointer, a page at a time. From its first page on, every job that
 * begins to wait gets one too. Workers need no pointers, so only the first call that looks for an id does this.
 */
import { encodeJson } from "@holdfast/environment/internal";
import type { ProcedureItems } from "@holdfast/item-store/internal";
import {
  INDEX_KEY,
  type JobTicket,
  parsed,
  pointerKey,
  pointerText,
  pointerTo,
  WAITING_KEYS,
} from "./records.ts";
import { type Index, States } from "./states.ts";

const PAGE_JOBS = 512;

/** Indexes one page. True if no job is left without a pointer. */
export async function indexJobs(items: ProcedureItems): Promise<boolean> {
  const [text] = await items.getMany([INDEX_KEY]);
  const { from } = parsed<Index>(text) ?? WAITING_KEYS;
  if (from === undefined) return true;
  // Every move of a ticket changes one of these records, so reading them detects conflicts with the scan below.
  await new States(items).read("head", "tail", "later");
  const rows = await items.scan({ from, to: WAITING_KEYS.to, limit: PAGE_JOBS + 1 });
  for (const { key, value } of rows.slice(0, PAGE_JOBS)) {
    const ticket = parsed<JobTicket>(value);
    items.put(pointerKey(ticket.id), pointerText(pointerTo({ key, ticket })));
  }
  const index: Index = { from: rows[PAGE_JOBS]?.key };
  items.put(INDEX_KEY, encodeJson(index));
  return index.from === undefined;
}
