/* Clients of container registries (OCI Distribution Specification) expect the digest of a manifest or blob in a header. */
import { createHash } from "node:crypto";
import type { FetchOptions, OpenObject } from "@holdfast/object-store";

const CONTENT = /^v2\/.+\/(manifests|blobs)\/(?:sha256:([\da-f]{64})|[\w.-]+)$/;

/** The size up to which registries accept manifests. */
const MANIFEST_BYTES_MAX = 4 * 1024 * 1024;

const API = { "Docker-Distribution-API-Version": "registry/2.0" };

/** True for names whose bytes a client checks against a digest. */
export function isRegistryContent(name: string): boolean {
  return CONTENT.test(name);
}

/** The headers for a name of the registry protocol; none for other names. */
export async function registryHeaders(
  object: OpenObject,
  options: FetchOptions,
): Promise<Readonly<Record<string, string>>> {
  if (object.name === "v2/") return API;
  const [, kind, named] = CONTENT.exec(object.name) ?? [];
  if (kind === undefined) return {};
  const isManifest = kind === "manifests" && object.size <= MANIFEST_BYTES_MAX;
  const digest = object.sha256 ?? named ?? (isManifest ? await digestOf(object, options) : undefined);
  return digest === undefined ? API : { ...API, "Docker-Content-Digest": `sha256:${digest}` };
}

async function digestOf(object: OpenObject, options: FetchOptions): Promise<string> {
  const hash = createHash("sha256");
  for await (const chunk of object.stream(options)) hash.update(chunk);
  return hash.digest("hex");
}
