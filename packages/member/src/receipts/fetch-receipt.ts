/*
 * Fetches the receipt of a former member, and then has the volume drop it (docs/internals/protocols/recovery.md).
 */
import type { ItemStore } from "@holdfast/sharing";
import type { JournalEnd, Receipt } from "@holdfast/item-store";
import { Command, ReceiptReply, ReceiptRequest } from "@holdfast/volume/internal";
import type { ServerLink } from "../link/server-link.ts";
import type { AwaitedReceipt, Question } from "./receipts.ts";

const NO_RECEIPT = "the volume keeps no receipt of the member";

/** The parts of the new member that fetch the receipt of an evicted one. */
export interface Fetcher {
  readonly link: Pick<ServerLink, "request" | "failure">;
  readonly store: Pick<ItemStore, "readSlots">;
}

/**
 * Fetches an evicted member's receipt and the results of its open operations, and then has the server drop them.
 * Resolves with false if a later member must try again.
 */
export async function fetchReceipt(fetcher: Fetcher, awaited: AwaitedReceipt): Promise<boolean> {
  const { link } = fetcher;
  try {
    const receipt = await read(fetcher, awaited);
    if (receipt === undefined) awaited.receipt.reject(new Error(NO_RECEIPT));
    else awaited.receipt.resolve(receipt);
    for (const question of awaited.questions()) await answer(fetcher, question);
    await awaited.released();
    await link.request(Command.dropReceipt, ReceiptRequest.encode(awaited));
    return true;
  } catch (error) {
    if (link.failure !== undefined) return false;
    awaited.receipt.reject(error);
    for (const { result } of awaited.questions()) result.reject(error);
    return false;
  }
}

async function answer({ link }: Fetcher, question: Question): Promise<void> {
  const { replayed, result } = ReceiptReply.decode(
    await link.request(Command.readReceipt, ReceiptRequest.encode(question)),
  );
  if (replayed === undefined) question.result.reject(new Error(NO_RECEIPT));
  else question.result.resolve(result);
}

async function read({ link, store }: Fetcher, { rid, slots }: AwaitedReceipt): Promise<Receipt | undefined> {
  const ask = async (): Promise<JournalEnd | undefined> =>
    ReceiptReply.decode(await link.request(Command.readReceipt, ReceiptRequest.encode({ rid }))).replayed;
  const replayed = await ask();
  if (replayed === undefined) return undefined;
  if (slots.length === 0) return { replayed, slots: new Map() };
  const values = await store.readSlots(rid, slots);
  // The outcomes of shipped writes (slots) last only as long as the receipt, so check that it still exists after
  // reading them (W14).
  return (await ask()) && { replayed, slots: values };
}
