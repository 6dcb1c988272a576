// What may-reboot adds to its request on the control socket: Ceph's answer, and then the rest,
// each as JSON.

import { isCephOkToStopResult } from '../model/ceph.ts';
import type { CorosyncTestResult, RebootCommandInput } from '../model/reboot.ts';
import { isStringList, parseJsonObject } from '../util/validate.ts';

/** Returns the fields that follow the name of the request. */
export function encodeCommandInput({
  ceph,
  ...rest
}: RebootCommandInput): readonly string[] {
  const fields = [JSON.stringify(ceph ?? {}), JSON.stringify(rest)];
  return fields.every((field) => field === '{}') ? [] : fields;
}

/** Validates the fields that follow the name of a request. A malformed one is omitted. */
export function decodeCommandInput([
  cephJson = '',
  restJson = '',
]: readonly string[]): RebootCommandInput {
  const ceph = parseJsonObject(cephJson);
  const { corosyncTest, checkedResources, acceptsUnknown } = parseJsonObject(restJson);
  return {
    ceph: isCephOkToStopResult(ceph) ? ceph : undefined,
    corosyncTest: decodeCorosyncTest(corosyncTest),
    checkedResources: isStringList(checkedResources)
      ? (checkedResources as string[])
      : undefined,
    acceptsUnknown: acceptsUnknown === true,
  };
}

function decodeCorosyncTest(value: unknown): CorosyncTestResult | undefined {
  const { outcome, message } = Object(value);
  if (outcome === 'rejected' || outcome === 'untrusted')
    return { outcome, message: String(message) };
  return outcome === 'accepted' || outcome === 'timeout' ? { outcome } : undefined;
}
