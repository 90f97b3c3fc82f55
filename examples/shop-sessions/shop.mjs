// node shop.mjs FOLDER [PORT]: a shop whose workers share the carts. Any worker answers any request, and a killed one loses nothing.
//
//   curl -b jar -c jar -X POST 'http://127.0.0.1:3000/cart?add=tea'
//   curl -b jar http://127.0.0.1:3000/cart
import cluster from "node:cluster";
import { randomUUID } from "node:crypto";
import { createServer } from "node:http";
import { open } from "holdfast";

const WORKERS = 2;
const SESSION_MS = 30 * 60_000;
const PRODUCTS = new Set(["coffee", "milk", "tea"]);
const [folder, port = "3000"] = process.argv.slice(2);

if (cluster.isPrimary) {
  for (let count = 0; count < WORKERS; count += 1) cluster.fork();
  cluster.on("listening", (worker, address) => {
    console.log(`worker ${worker.process.pid} listens on http://127.0.0.1:${address.port}/cart`);
    // A worker that could not start is not replaced: the next one would fail too.
    worker.once("exit", () => cluster.fork());
  });
} else {
  const carts = await open(folder);
  createServer((request, response) => {
    answer(carts, request, response).catch((error) => {
      console.error(error);
      response.writeHead(503).end();
    });
  }).listen(Number(port), "127.0.0.1");
}

async function answer(carts, request, response) {
  const { pathname, searchParams } = new URL(request.url, "http://shop");
  const product = request.method === "POST" ? searchParams.get("add") : undefined;
  if (pathname !== "/cart" || (product !== undefined && !PRODUCTS.has(product))) {
    response.writeHead(404).end();
    return;
  }
  const offered = /\bsession=([\da-f-]{36})/.exec(request.headers.cookie ?? "")?.[1];

  // Two tabs may add to one cart through different workers. The transaction keeps both additions.
  const { session, cart } = await carts.transaction(async (transaction) => {
    const known = offered && (await transaction.get(`cart/${offered}`));
    const session = known ? offered : randomUUID();
    const cart = known ?? {};
    if (product !== undefined) {
      cart[product] = (cart[product] ?? 0) + 1;
      transaction.put(`cart/${session}`, cart, { expiresMs: SESSION_MS });
    }
    return { session, cart };
  });

  response.setHeader("Set-Cookie", `session=${session}; HttpOnly; SameSite=Lax`);
  response.setHeader("Content-Type", "application/json");
  response.end(`${JSON.stringify(cart)}\n`);
}
