import { createHash, createHmac } from "node:crypto";
import type { Cryptography } from "@holdfast/environment";

/** Cryptography from the OpenSSL that is built into Node.js. */
export const nodeCryptography: Cryptography = {
  sha256: () => createHash("sha256"),
  hmacSha256: (key, message) => new Uint8Array(createHmac("sha256", key).update(message).digest()),
};
