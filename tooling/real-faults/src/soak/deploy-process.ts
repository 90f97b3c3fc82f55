/*
 * A worker of the shop in deploy.ts: `deploy-process SETTINGS`. It listens before its database is open, as docs/programs/upgrading.md
 * advises, and sends its port to the parent.
 */
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type * as holdfast from "holdfast";

/** A member takes orders, and serves clients at `listen`. A client counts visits. */
export interface Settings {
  readonly module: string;
  readonly location: string;
  readonly backup: string;
  readonly key: string;
  /** Absent for the client. */
  readonly listen?: string | undefined;
  readonly addresses: string;
  readonly indexes: holdfast.IndexDeclarations<Record<string, unknown>>;
}

/** The date is text if release 0.7 has added the job, or runs it. */
interface Mail {
  readonly name: string;
  readonly dueAt: Date | string;
}

interface Role {
  /** Resolves with the new value of a shared counter. */
  answer(name: string): Promise<number>;
  close(): Promise<void>;
}

const { module, location, backup, key, listen, addresses, indexes }: Settings = JSON.parse(
  process.argv[2] ?? "",
);
const { connect, open }: typeof holdfast = await import(module);
const role = listen === undefined ? beClient() : beMember(listen);

const server = createServer((request, response) => {
  role
    .then((own) => own.answer(String(request.url).slice(1)))
    .then(
      (number) => response.end(String(number)),
      (error: unknown) => response.writeHead(500).end(String(error)),
    );
});
server.listen(0, "127.0.0.1", () => process.send?.((server.address() as AddressInfo).port));
process.once("SIGINT", () => server.close(() => void role.then((own) => own.close())));

async function beMember(address: string): Promise<Role> {
  const db = await open(location, { backup });
  const clients = [{ key, read: ["*"], write: ["*"] }];
  // With `openVolume` in place of this internal call, the process would be a second member.
  const volume: holdfast.Volume = Reflect.get(db, "presentVolume").call(db);
  const service = await volume.serveClients({ listen: address, clients });
  const [orders, mail] = [await db.collection("orders", { indexes }), await db.queue<Mail>("mail")];
  mail.work(({ data }) => db.increment(`mailed/${nameIn(data)}`), { concurrency: 4 });
  return {
    async answer(name) {
      await db.transaction(async (transaction) => {
        await transaction.in(orders).put(name, { code: `code-${name}`, digit: name.at(-1) });
        await transaction.in(mail).add({ name, dueAt: new Date(Number(name)) });
      });
      if ((await orders.by("code").get(`code-${name}`))?.key !== name)
        throw new Error("the index lacks the order");
      return await db.increment("orders");
    },
    async close() {
      await service.close();
      await db.close();
    },
  };
}

function nameIn({ name, dueAt }: Mail): string {
  if (new Date(dueAt).getTime() !== Number(name)) throw new Error("the job has another date");
  return name;
}

async function beClient(): Promise<Role> {
  const volume = await connect(addresses, { key });
  const items = (await volume.dataset()).as("json");
  return { answer: () => items.increment("visits"), close: () => volume.close() };
}
