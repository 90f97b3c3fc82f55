/* The options of origins on the network. */

/** Settings of {@link httpOrigin}. None of them is stored on the volume. */
export interface HttpOriginOptions {
  /** Header fields for the host and port of the address. They are never sent after a redirect to another host or port. */
  readonly headers?: Readonly<Record<string, string>> | undefined;
  /** A PEM file with certificate authorities to trust in addition to those built into Node.js. */
  readonly caFile?: string | undefined;
  /** A server that may receive the credentials when a registry names it for tokens, such as `https://auth.docker.io`. */
  readonly tokenServer?: string | undefined;
  /** A request fails when the server is silent for this many milliseconds; 30,000 by default. */
  readonly silenceMs?: number | undefined;
  /** The space in the temporary directory for objects that arrive without a size or a validator; 8 GiB by default. */
  readonly spoolBytes?: number | undefined;
  /** The URL of an HTTP proxy, or "" for none. By default `https_proxy`, `http_proxy` and `no_proxy` decide. */
  readonly proxy?: string | undefined;
  /** An `http.Agent` that makes all connections, in place of `proxy`. The caller is responsible for destroying it. */
  readonly agent?: object | undefined;
  /** The header `User-Agent`, for every server. By default "holdfast"; the package `holdfast` adds a slash and its version. */
  readonly userAgent?: string | undefined;
}

/** Settings of {@link s3Origin}. The AWS SDK looks for missing ones in its usual places. */
export interface S3OriginOptions {
  /** The URL of a server other than Amazon's. It becomes part of the address. */
  readonly endpoint?: string | undefined;
  /** The region of the bucket. It becomes part of the address. */
  readonly region?: string | undefined;
  readonly credentials?:
    | { readonly accessKeyId: string; readonly secretAccessKey: string; readonly sessionToken?: string }
    | undefined;
  /** A request fails when the server is silent for this many milliseconds; 30,000 by default. */
  readonly silenceMs?: number | undefined;
  /** The URL of an HTTP proxy, or "" for none. By default `https_proxy`, `http_proxy` and `no_proxy` decide. */
  readonly proxy?: string | undefined;
}
