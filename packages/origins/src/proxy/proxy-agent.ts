/*
 * Agents that reach servers through an HTTP proxy. Plain requests go to the proxy with their whole URL (RFC 9112, 3.2.2). That needs no
 * library, and `http-proxy-agent` prints each request with its credentials when DEBUG is set.
 */
import type { Agent as HttpAgent, ClientRequest } from "node:http";
import { connect, isIP, type Socket } from "node:net";
import { type ProxyChoice, proxyFor, type ProxySettings, withoutBrackets } from "./proxy-choice.ts";
import { tunnelAgent } from "./tunnel-agent.ts";

/** The server of a request, as an agent is told it. */
interface Target {
  readonly host: string;
  readonly port: number | string;
}

/** The methods by which Node.js uses an agent, which its declarations have only in part. */
interface Agent {
  addRequest(request: ClientRequest, target: Target): void;
  createConnection(target: Target): Socket;
}

/** An agent for URLs of a scheme; undefined if no proxy is set for it. */
export async function proxyAgent(protocol: string, settings: ProxySettings): Promise<HttpAgent | undefined> {
  const choice = proxyFor(protocol, settings.proxy);
  if (choice === undefined) return undefined;
  if (protocol !== "https:") return await forwardingAgent(choice, settings);
  return tunnelAgent(choice, settings);
}

async function forwardingAgent(
  { url, headers, isBypassed }: ProxyChoice,
  { pool, trust }: ProxySettings,
): Promise<HttpAgent> {
  const http = await import("node:http");
  const tls = url.protocol === "https:" ? await import("node:tls") : undefined;
  const host = withoutBrackets(url.hostname);
  const place = { host, port: Number(url.port || (tls === undefined ? 80 : 443)) };
  const dial = (): Socket =>
    tls?.connect({ ...place, ...trust, ...(isIP(host) === 0 ? { servername: host } : {}) }) ?? connect(place);
  const isDirect = (target: Target): boolean => isBypassed(target.host, Number(target.port));

  const agent = new http.Agent(pool) as HttpAgent & Agent;
  const inner: Agent = agent;
  const addRequest = inner.addRequest.bind(agent);
  const createConnection = inner.createConnection.bind(agent);
  inner.addRequest = (request, target) => {
    if (!isDirect(target)) {
      request.path = `http://${authorityOf(target).replace(/:80$/, "")}${request.path}`;
      for (const [name, value] of Object.entries(headers)) request.setHeader(name, value);
    }
    addRequest(request, target);
  };
  inner.createConnection = (target) => (isDirect(target) ? createConnection(target) : dial());
  return agent;
}

function authorityOf({ host, port }: Target): string {
  return `${isIP(host) === 6 ? `[${host}]` : host}:${port}`;
}
