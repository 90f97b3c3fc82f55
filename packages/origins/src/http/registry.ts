/*
 * What the paths and challenges of a container registry mean (OCI Distribution Specification).
 */

/** A registry hides a manifest from a client that does not name its type. */
const MANIFEST_TYPES = [
  "application/vnd.oci.image.index.v1+json",
  "application/vnd.oci.image.manifest.v1+json",
  "application/vnd.docker.distribution.manifest.list.v2+json",
  "application/vnd.docker.distribution.manifest.v2+json",
  "*/*;q=0.1",
].join(", ");

/** The `Accept` field for a path. */
export function acceptedTypes(path: string): string {
  return /\/v2\/.+\/manifests\/[^/]+$/.test(path) ? MANIFEST_TYPES : "*/*";
}

/** The digest in the path of a blob or manifest. The bytes behind such a path never change. */
export function digestInPath(path: string): string | undefined {
  return /\/v2\/.+\/(?:blobs|manifests)\/sha256:([\da-f]{64})$/.exec(path)?.[1];
}

/** The repository of a path, or "". One token opens one repository. */
export function repositoryOf(path: string): string {
  return /\/v2\/(.+)\/(?:blobs|manifests|tags|referrers)\/[^/]+$/.exec(path)?.[1] ?? "";
}

/** The parameters of the Bearer challenge in `WWW-Authenticate`, which may hold other challenges too (RFC 9110, 11.6.1). */
export function bearerChallenge(field = ""): ReadonlyMap<string, string> {
  const parameters = new Map<string, string>();
  let isBearer = false;
  for (const [, word = "", quoted, plain] of field.matchAll(
    /([\w-]+)(?:\s*=\s*(?:"((?:[^"\\]|\\.)*)"|([^\s,]*)))?/g,
  )) {
    const value = quoted?.replace(/\\(.)/g, "$1") ?? plain;
    if (value === undefined) isBearer = word.toLowerCase() === "bearer";
    else if (isBearer) parameters.set(word.toLowerCase(), value);
  }
  return parameters;
}
