/* The database of a small shop, with `holdfast browse` on it. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { start } from "@holdfast/processes";
// Without patient times: one process writes, and no other can replace it.
import { open } from "holdfast";
import { COMMAND } from "./shop.ts";

/** A key of the dataset `main` and of a customer, part of their values, and the name of a field. */
export const MARKUP = `"><img src=x onerror=alert(1)></code>&amp;`;

/** Gives `use` the address of the page. */
export async function browseShop(use: (url: string) => Promise<void>): Promise<void> {
  const cwd = await mkdtemp(join(tmpdir(), "holdfast-browse-"));
  try {
    await fill(join(cwd, "data"));
    const child = start([process.execPath, COMMAND, "browse", "data", "--json", "--wait", "600"], {
      cwd,
      stdio: ["ignore", "pipe", "inherit"],
    });
    const { stdout } = child.process;
    if (stdout !== null)
      for await (const line of createInterface({ input: stdout }))
        return await use(JSON.parse(line).url).finally(() => child.stop("SIGTERM"));
    throw new Error("the command printed no address");
  } finally {
    await rm(cwd, { recursive: true, force: true });
  }
}

async function fill(folder: string): Promise<void> {
  await using db = await open(folder);
  const orders = await db.collection("orders", {
    indexes: {
      byCustomer: { fields: ["customer", "placed"] },
      byInvoice: { fields: ["invoice"], unique: true },
    },
  });
  await orders.batch(
    Array.from({ length: 60 }, (_, at) => ({
      key: `order-${1000 + at}`,
      value: {
        customer: 5 + (at % 6),
        placed: new Date(Date.UTC(2026, 1, 10 + at, 9, 7 * at)),
        invoice: `A-${400 + at}`,
        total: 19.5 + 3 * at,
        paid: at < 40,
        items: ["teapot", "green tea", "cups", "honey"].slice(at % 4, (at % 4) + 2),
      },
      ...(at >= 40 && { expiresMs: 7_200_000 }),
    })),
  );
  const customers = await db.collection("customers", { indexes: { byCity: { fields: ["address.city"] } } });
  await customers.batch(
    Array.from({ length: 8 }, (_, at) => ({
      key: at === 0 ? MARKUP : `customer-${at}`,
      value: {
        [MARKUP]: MARKUP,
        address: { city: at % 2 === 0 ? "Oslo" : "Lima", lines: [`${at} Harbour Road`, { floor: at }] },
        ...Object.fromEntries(Array.from({ length: 38 }, (_, field) => [`answer${field}`, at * field])),
        ...(at === 1 && { note: "photo\u202Egpj.exe" }),
      },
    })),
  );
  await db.put(MARKUP, { note: MARKUP, file: "photo\u202Egpj.exe", sizes: [1, 2] });
  await db.put(`long/${"k".repeat(100)}`, "word ".repeat(100), { expiresMs: 3_600_000 });
  await (
    await db.dataset("sessions", { encoding: "bytes" })
  ).put(
    "s",
    Uint8Array.from({ length: 130 }, (_, at) => at),
  );
  await (await db.queue("mail")).add({ to: "ada@example.org" });
  await (await db.objects("uploads")).put("page.html", MARKUP, { contentType: "text/html" });
}
