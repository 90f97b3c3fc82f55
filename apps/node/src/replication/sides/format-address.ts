/** The address of a TLS listener; an IPv6 host gets its brackets. */
export function formatAddress({ host, port }: { readonly host: string; readonly port: number }): string {
  return `tls://${host.includes(":") ? `[${host}]` : host}:${port}`;
}
