import { X509Certificate } from 'node:crypto';

const PEM_CERTIFICATE = /^-----BEGIN (\w+ )?CERTIFICATE-----[^-]+-----END .*/gm;
const PEM_BOUNDARY = /^-+(BEGIN|END) (\w+ )?CERTIFICATE-/gm;
/** UTF-8's mark, read as Latin-1. Each file of a concatenated bundle can have one. */
const BYTE_ORDER_MARK = /^\xEF\xBB\xBF/gm;
/** The OIDs of the extended key usages clientAuth and anyExtendedKeyUsage. */
const CLIENT_USAGES: readonly string[] = ['1.3.6.1.5.5.7.3.2', '2.5.29.37.0'];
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
 * Makes each CA in a PEM text a trust anchor, as it is in Go. OpenSSL otherwise ends a chain
 * only at a root, which would also admit the clients of that root's other CAs. The option
 * `allowPartialTrustChain` of Node.js does not help. Throws if a certificate is damaged.
 */
export function createTrustAnchors(text: string): TrustAnchors {
  const nowMs = Date.now();
  const changesAtMs: number[] = [];
  const anchors = splitCertificates(text.replace(BYTE_ORDER_MARK, '')).map((block) => {
    const certificate = new X509Certificate(block);
    const hasOwnTrust = block.startsWith('-----BEGIN TRUSTED');
    const isRoot = certificate.subject === certificate.issuer;
    if (hasOwnTrust || isRoot || !mayIssueToClients(certificate)) return block;
    // OpenSSL does not check the dates of an anchor that is not a root.
    const fromMs = Date.parse(certificate.validFrom);
    const toMs = Date.parse(certificate.validTo);
    changesAtMs.push(...[fromMs, toMs].filter((timeMs) => timeMs >= nowMs));
    return fromMs <= nowMs && nowMs <= toMs ? formatAsTrusted(certificate) : block;
  });
  return { pem: anchors.join('\n'), validUntilMs: Math.min(...changesAtMs) };
}

/** Returns only the certificates, because Node.js silently stops at any damaged PEM block. */
function splitCertificates(text: string): string[] {
  const blocks = text.match(PEM_CERTIFICATE) ?? [];
  if (text.match(PEM_BOUNDARY)?.length !== 2 * blocks.length)
    throw new Error('A certificate is incomplete');
  return blocks;
}

/**
 * Checks what explicit trust overrides. OpenSSL still enforces an anchor's name constraints and
 * path length. In Node.js, `keyUsage` is the extended key usage.
 */
const mayIssueToClients = ({ ca, keyUsage }: X509Certificate): boolean =>
  ca && (keyUsage?.some((usage) => CLIENT_USAGES.includes(usage)) ?? true);

function formatAsTrusted({ raw }: X509Certificate): string {
  const base64 = Buffer.concat([raw, TRUST_FOR_CLIENTS]).toString('base64');
  const lines = base64.replace(/.{1,64}/g, '$&\n');
  return `-----BEGIN TRUSTED CERTIFICATE-----\n${lines}-----END TRUSTED CERTIFICATE-----`;
}
