import { expect, test } from 'vitest';
import { isResourceServedByOtherNode } from '../../../exporter/collectors/pacemaker/services/failover.ts';
import { buildResource } from '../../support/states.ts';

test.each([true, false])(
  'a failed, unmanaged instance stands in for another only with on-fail=ignore (%s)',
  (failureIgnored) => {
    const active = [
      { node: 'node1', promoted: false },
      { node: 'node2', promoted: false, failed: true, failureIgnored },
    ];
    const proxy = buildResource('proxy', [], {
      clone: 'proxy-clone',
      managed: false,
      active,
    });
    expect(isResourceServedByOtherNode(proxy, 'node1')).toBe(failureIgnored);
  },
);
