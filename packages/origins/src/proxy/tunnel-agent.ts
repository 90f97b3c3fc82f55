/*
 * TLS from end to end in a proxy's tunnel (RFC 9110, 9.3.6), so the server never sees the proxy's credentials, nor the proxy the server's.
 * The library speaks the protocol. It has no time limit and no exceptions, and would pass a proxy's refusal off as the server's answer.
 */
import type { Agent, ClientRequest } from "node:http";
import type { Socket } from "node:net";
import { checkServerIdentity, connect, type PeerCertificate } from "node:tls";
import { clearTimeout, setTimeout } from "@holdfast/environment/real-time";
import { HttpsProxyAgent } from "https-proxy-agent";
import { TunnelError } from "../failures.ts";
import type { ProxyChoice, ProxySettings } from "./proxy-choice.ts";

type Target = Parameters<HttpsProxyAgent<string>["connect"]>[1];

/** An agent for https:// URLs. Its class is made here, so that a program without a proxy need not load the library. */
export function tunnelAgent(choice: ProxyChoice, { pool, trust, silenceMs }: ProxySettings): Agent {
  class TunnelAgent extends HttpsProxyAgent<string> {
    readonly #pending: Set<AbortController> = new Set();

    constructor() {
      super(choice.url, { ...pool, ...trust, headers: choice.headers });
      // The library drops these, and with them the time after which idle connections close.
      Object.assign(this.options, pool);
    }

    override async connect(request: ClientRequest, target: Target): Promise<Socket> {
      const { host = "", port } = target;
      if (choice.isBypassed(host, port)) return connect(target);
      const stop = new AbortController();
      const timer = setTimeout(
        () => stop.abort(new Error(`the proxy was silent for ${silenceMs} ms`)),
        silenceMs,
      );
      let status = 200;
      request.once("proxyConnect", ({ statusCode }: { statusCode: number }) => (status = statusCode));
      this.#pending.add(stop);
      // The library reads these options before it first waits.
      this.connectOpts = Object.assign({}, this.connectOpts, { signal: stop.signal });
      // For a server that is named by its address, the library would compare the certificate with the proxy's name.
      const identity = {
        checkServerIdentity: (_: string, peer: PeerCertificate) => checkServerIdentity(host, peer),
      };
      try {
        const socket = await super.connect(request, { ...target, ...identity });
        if (status === 200) return socket;
        socket.destroy();
        throw new TunnelError(status);
      } catch (error) {
        throw stop.signal.aborted ? stop.signal.reason : error;
      } finally {
        clearTimeout(timer);
        this.#pending.delete(stop);
      }
    }

    override destroy(): void {
      for (const stop of this.#pending) stop.abort(new Error("the origin was closed"));
      super.destroy();
    }
  }
  return new TunnelAgent();
}
