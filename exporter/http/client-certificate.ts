import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import type { PeerCertificate, TLSSocket } from 'node:tls';
import type { ClientCertificatePolicy } from '../config/tls-config.ts';

/** Returns why the client of a completed TLS handshake may send no requests, if that is so. */
export function findRefusalReason(
  socket: TLSSocket,
  { isRequired, isVerified, allowedSans }: ClientCertificatePolicy,
): string | undefined {
  // This is an empty object without a certificate, and null after a disconnect.
  const certificate: PeerCertificate | null = socket.getPeerCertificate();
  if (!certificate?.raw) return isRequired ? 'no client certificate' : undefined;
  if (isVerified && !socket.authorized) return `${socket.authorizationError}`;
  if (allowedSans?.every((name) => !hasSan(certificate, name)))
    return 'the client certificate has no name in client_allowed_sans';
  return undefined;
}

/** Whether a certificate has exactly this subject alternative name. Wildcards are text. */
function hasSan({ raw, subjectaltname = '' }: PeerCertificate, name: string): boolean {
  // An IPv6 address has several spellings. checkIP() throws if it has a zone.
  if (isIP(name) && !name.includes('%') && new X509Certificate(raw).checkIP(name))
    return true;
  // Node.js writes a name with special characters as a JSON string, and escapes its commas.
  return subjectaltname.split(', ').some((entry) => {
    const [, text] = /^(?:DNS|email|URI):(.+)$/.exec(entry) ?? [];
    return name === (text?.startsWith('"') ? JSON.parse(text) : text);
  });
}
