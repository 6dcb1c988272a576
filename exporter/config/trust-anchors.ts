import { X509Certificate } from 'node:crypto';

const PEM_CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;
/**
 * What `openssl x509 -addtrust clientAuth` appends to a certificate, in DER: a list of trusted
 * uses with the OID of client authentication.
 */
const TRUST_FOR_CLIENTS = Buffer.from('300c300a06082b06010505070302', 'hex');

/** The client CAs, in the form that OpenSSL needs. */
export interface TrustAnchors {
  readonly pem: string;
  /** When an intermediate CA next expires or becomes valid, in milliseconds since the epoch. */
  readonly validUntilMs: number;
}

/**
 * Makes each certificate in a PEM text a trust anchor, as it is in Go. OpenSSL otherwise ends a
 * chain only at a root, which would also admit the clients of that root's other CAs. The option
 * `allowPartialTrustChain` of Node.js does not help. Throws if there is no usable certificate.
 */
export function createTrustAnchors(text: string): TrustAnchors {
  new X509Certificate(text);
  const nowMs = Date.now();
  const changesAtMs: number[] = [];
  const pem = text.replace(PEM_CERTIFICATE, (block) => {
    const certificate = parseCertificate(block);
    if (!certificate || certificate.subject === certificate.issuer) return block;
    // OpenSSL does not check the dates of an anchor that is not a root.
    const fromMs = Date.parse(certificate.validFrom);
    const toMs = Date.parse(certificate.validTo);
    changesAtMs.push(...[fromMs, toMs].filter((timeMs) => timeMs >= nowMs));
    return fromMs <= nowMs && nowMs <= toMs ? formatAsTrusted(certificate) : block;
  });
  return { pem, validUntilMs: Math.min(...changesAtMs) };
}

function parseCertificate(pem: string): X509Certificate | undefined {
  try {
    return new X509Certificate(pem);
  } catch {
    return undefined;
  }
}

function formatAsTrusted({ raw }: X509Certificate): string {
  const base64 = Buffer.concat([raw, TRUST_FOR_CLIENTS]).toString('base64');
  const lines = base64.replace(/.{1,64}/g, '$&\n');
  return `-----BEGIN TRUSTED CERTIFICATE-----\n${lines}-----END TRUSTED CERTIFICATE-----`;
}
