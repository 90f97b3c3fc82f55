import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type IncomingMessage, request, type RequestListener, type Server } from "node:http";
import { createServer as createTlsServer } from "node:https";
import { type AddressInfo, connect, type Socket } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { expect, onTestFinished, test, type TestContext, vi } from "vitest";
import { httpOrigin } from "../src/index.ts";
import {
  closing,
  DENIED,
  fetchText,
  openBucket,
  scratch,
  serve,
  TEXT,
  UNAVAILABLE,
  useOwnAwsSettings,
} from "./rig.ts";

useOwnAwsSettings();

const LOGIN = `Basic ${btoa("ada:secret@")}`;

async function listen(server: Server): Promise<string> {
  const sockets = new Set<Socket>();
  server.on("connection", (socket) => sockets.add(socket));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** A proxy that wants a login, and leads only to loopback. */
async function startProxy(tls?: object) {
  const seen: string[] = [];
  const admits = ({ method, url, headers }: IncomingMessage): boolean => {
    seen.push(`${method} ${url}`);
    return headers["proxy-authorization"] === LOGIN;
  };
  const forward: RequestListener = (asked, answer) => {
    if (!admits(asked)) return void answer.writeHead(407).end();
    const { port, pathname, search } = new URL(asked.url ?? "");
    const { method, headers } = asked;
    request({ host: "127.0.0.1", port, path: pathname + search, method, headers, agent: false }, (reply) =>
      pipeline(reply, answer.writeHead(reply.statusCode ?? 0, reply.headers), () => {}),
    ).end();
  };
  const server = tls === undefined ? createServer(forward) : createTlsServer(tls, forward);
  server.on("connect", (asked, near) => {
    if (!admits(asked)) return void near.end("HTTP/1.1 407 Login\r\n\r\n");
    near.write("HTTP/1.1 200 OK\r\n\r\n");
    pipeline(near, connect(Number(asked.url?.split(":")[1]), "127.0.0.1"), near, () => {});
  });
  const place = await listen(server);
  return {
    seen,
    bare: `http://${place}`,
    url: `${tls === undefined ? "http" : "https"}://ada:secret%40@${place}`,
  };
}

async function startTlsOrigin({ skip }: Pick<TestContext, "skip">) {
  const folder = await scratch();
  const [caFile, keyFile] = [join(folder, "ca.pem"), join(folder, "key.pem")];
  const words = "req -x509 -newkey ed25519 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1";
  try {
    execFileSync("openssl", [...words.split(" "), "-out", caFile, "-keyout", keyFile], { stdio: "ignore" });
  } catch (error) {
    skip((error as NodeJS.ErrnoException).code === "ENOENT", "openssl is not installed");
    throw error;
  }
  const tls = { cert: readFileSync(caFile), key: readFileSync(keyFile) };
  const place = await listen(
    createTlsServer(tls, ({ headers }, answer) => {
      const body = headers["proxy-authorization"] ?? TEXT;
      answer.setHeader("content-length", Buffer.byteLength(body)).end(body);
    }),
  );
  return { tls, caFile, place, url: `https://${place}` };
}

test.each(["http_proxy", "HTTP_PROXY"])("HTTP and S3 go through the proxy in %s", async (name) => {
  const [server, proxy] = [await serve(), await startProxy()];
  server.put("bucket/base/a", TEXT);
  vi.stubEnv("no_proxy", "");
  vi.stubEnv(name, proxy.url);

  expect([await fetchText(closing(httpOrigin(server.url))), await fetchText(openBucket(server.url))]).toEqual(
    [TEXT, TEXT],
  );
  expect(proxy.seen).toEqual(
    server.requests.map(({ method, target }) => `${method} ${server.url}${target.slice(1)}`),
  );
});

test.each([
  ["*", false],
  ["other.test, 127.0.0.1", false],
  ["127.0.0.0/8", false],
  ["127.0.0.1:PORT", false],
  ["127.0.0.1:1", true],
  ["0.0.1,10.0.0.0/8,127.0.0.0/99,::1", true],
])("with no_proxy=%s, the proxy is used: %s", async (exceptions, isUsed) => {
  const [server, proxy] = [await serve(), await startProxy()];
  vi.stubEnv("http_proxy", proxy.url);
  vi.stubEnv("no_proxy", exceptions.replace("PORT", new URL(server.url).port));

  expect(await fetchText(closing(httpOrigin(server.url)))).toBe(TEXT);
  expect(proxy.seen.length > 0).toBe(isUsed);
});

test("the option replaces the variables, and a variable that cannot be used is named without its value", async () => {
  const [server, proxy] = [await serve(), await startProxy()];
  vi.stubEnv("no_proxy", "");
  vi.stubEnv("http_proxy", "socks5://ada:secret@127.0.0.1");

  for (const given of ["", proxy.url])
    expect(await fetchText(closing(httpOrigin(server.url, { proxy: given })))).toBe(TEXT);
  expect(proxy.seen).toHaveLength(2);
  await expect(fetchText(closing(httpOrigin(server.url)))).rejects.toMatchObject({
    ...DENIED,
    message: expect.stringMatching(/^http_proxy(?!.*secret)/),
  });
});

test("TLS runs through a tunnel, in which the certificate is checked and the proxy's login is not sent", async ({
  skip,
}) => {
  const { tls, caFile, place, url } = await startTlsOrigin({ skip });

  for (const proxy of [await startProxy(), await startProxy(tls)]) {
    expect(await fetchText(closing(httpOrigin(url, { caFile, proxy: proxy.url })))).toBe(TEXT);
    expect(new Set(proxy.seen)).toEqual(new Set([`CONNECT ${place}`]));
    await expect(fetchText(closing(httpOrigin(url, { proxy: proxy.url })))).rejects.toMatchObject(DENIED);
  }
});

test.each(["http", "https"])(
  "a proxy that wants a login for %s is named, and a silent one ends the request",
  async (scheme) => {
    const url = (await serve()).url.replace("http", scheme);
    const silent = await listen(createServer().on("connect", () => {}));
    const proxy = (await startProxy()).bare;

    for (const origin of [closing(httpOrigin(url, { proxy })), openBucket(url, { proxy })])
      await expect(fetchText(origin)).rejects.toMatchObject({
        ...DENIED,
        message: expect.stringContaining("proxy"),
      });
    await expect(
      fetchText(closing(httpOrigin(url, { proxy: `http://${silent}`, silenceMs: 50 }))),
    ).rejects.toMatchObject(UNAVAILABLE);
  },
);

test("a TLS server in no_proxy is reached directly, and a tunnel is used again", async ({ skip }) => {
  const { caFile, place, url } = await startTlsOrigin({ skip });
  const proxy = await startProxy();
  vi.stubEnv("https_proxy", proxy.url);

  vi.stubEnv("no_proxy", "127.0.0.1");
  expect(await fetchText(closing(httpOrigin(url, { caFile })))).toBe(TEXT);
  expect(proxy.seen).toEqual([]);

  vi.stubEnv("no_proxy", "");
  const origin = closing(httpOrigin(url, { caFile }));
  for (let round = 0; round < 5; round += 1) expect(await fetchText(origin)).toBe(TEXT);
  expect(new Set(proxy.seen)).toEqual(new Set([`CONNECT ${place}`]));
  expect(proxy.seen.length).toBeLessThan(5);
});

test("a certificate for the proxy's address does not pass for another server's", async ({ skip }) => {
  const { caFile, url } = await startTlsOrigin({ skip });
  const proxy = (await startProxy()).url;

  const origin = closing(httpOrigin(url.replace("127.0.0.1", "127.0.0.2"), { caFile, proxy }));

  await expect(fetchText(origin)).rejects.toMatchObject(DENIED);
});
