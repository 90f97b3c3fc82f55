/*
 * TLS with a key that both sides have beforehand, and nothing else: no certificate, no name, no wall clock.
 *
 * TLS 1.3 only, with suites whose hash is SHA-256, which is what a key without a hash of its own stands for (RFC 8446,
 * 4.2.11). Each handshake mixes in a fresh exchange, so that a key that leaks later opens no recorded connection.
 */
import { createHmac } from "node:crypto";
import type { ConnectionOptions, TLSSocket, TlsOptions } from "node:tls";

/** What a key is called on the wire where all sides have the same one. */
export const SHARED_IDENTITY: string = "holdfast-1";

/** Keys the derivation, so that the bytes of the key itself serve nothing but derivations. */
const PSK_LABEL = "holdfast tls psk 1\n";

/** AES first: processors have instructions for it. */
const CIPHERS = "TLS_AES_128_GCM_SHA256:TLS_CHACHA20_POLY1305_SHA256";

/** The key of TLS connections, 32 bytes: HMAC-SHA-256 of a label with the key that both sides know. */
export function derivePsk(key: Uint8Array): Buffer {
  return createHmac("sha256", key).update(PSK_LABEL).digest();
}

/**
 * Options of the side that listens: whoever names a key that `pskOf` does not know, or does not know that key, fails its handshake.
 * `named` is told what the other side calls its key, before it has proved to know it.
 */
export function listenWithPsk(
  pskOf: (identity: string) => Buffer | undefined,
  named: (socket: TLSSocket, identity: string) => void,
  handshakeTimeoutMs: number,
): TlsOptions {
  return {
    ...onlyPsk,
    handshakeTimeout: handshakeTimeoutMs,
    // The name is no secret, so that comparing it may take different times.
    pskCallback: (socket, identity) => {
      named(socket, identity);
      return pskOf(identity) ?? null;
    },
  };
}

/** Options of the side that dials. */
export function dialWithPsk(psk: Buffer, identity: string): ConnectionOptions {
  return {
    ...onlyPsk,
    pskCallback: () => ({ psk, identity }),
    // Asked only when the handshake went without our key, by a certificate that somebody trusted signed.
    checkServerIdentity: () =>
      new Error("the server presents a certificate instead of using the pre-shared key"),
  };
}

/** Why a dialled socket must not be used. TLS 1.3 shows a key known beforehand as a resumed session; anything else went without it. */
export function objectionWithoutPsk(socket: TLSSocket): string | undefined {
  return socket.isSessionReused() ? undefined : "the other side has not proved that it knows the key";
}

const onlyPsk = { minVersion: "TLSv1.3", maxVersion: "TLSv1.3", ciphers: CIPHERS } as const;
