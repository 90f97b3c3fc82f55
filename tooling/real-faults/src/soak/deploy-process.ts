/*
 * A worker of the shop in deploy.ts: `deploy-process MODULE LOCATION`. It listens before its database is open, as docs/programs/upgrading.md
 * advises, and sends its port to the parent.
 */
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type * as holdfast from "holdfast";

const [module = "", location = ""] = process.argv.slice(2);
const { open }: typeof holdfast = await import(module);

const shop = open(location).then(async (db) => {
  const mail = await db.queue<string>("mail");
  mail.work(({ data }) => db.increment(`mailed/${data}`), { concurrency: 4 });
  return { db, mail };
});

const server = createServer((request, response) => {
  takeOrder(String(request.url).slice(1)).then(
    (number) => response.end(String(number)),
    (error: unknown) => response.writeHead(500).end(String(error)),
  );
});
server.listen(0, "127.0.0.1", () => process.send?.((server.address() as AddressInfo).port));
process.once("SIGINT", () => server.close(() => void shop.then(({ db }) => db.close())));

async function takeOrder(name: string): Promise<number> {
  const { db, mail } = await shop;
  await db.transaction(async (transaction) => {
    transaction.put(`order/${name}`, name);
    await transaction.in(mail).add(name);
  });
  return await db.increment("orders");
}
