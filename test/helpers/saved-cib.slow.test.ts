import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { publish } from './saved-cib.ts';

const set = (tag: string, pair: string, rule = '') =>
  `<${tag} id="${tag}">${rule}<nvpair name="${pair.replace('=', '" value="')}"/></${tag}>`;
const meta = (pair: string, rule = '') => set('meta_attributes', pair, rule);
const option = (pair: string) =>
  `<crm_config>${set('cluster_property_set', pair)}</crm_config>`;
const defaults = (content: string) => `<rsc_defaults>${content}</rsc_defaults>`;
const nodes = (...values: string[]) =>
  `<nodes>${values.map((each) => `<node>${set('instance_attributes', `maintenance=${each}`)}</node>`).join('')}</nodes>`;
const web = (content = '') =>
  `<primitive class="ocf">${set('instance_attributes', 'password=hunter2')}${content}</primitive>`;
const cib = (resources: string, rest = '') =>
  `<cib><configuration><resources>${resources}</resources>${rest}</configuration></cib>`;
const STOPPED = meta('target-role=Stopped');

test.each([
  ['a service', 'wanted', cib(web())],
  ['a cloned group', 'wanted', cib(`<clone><group>${web()}</group></clone>`)],
  ['a bundle', 'wanted', cib('<bundle/>')],
  ['one of two services disabled', 'wanted', cib(web(STOPPED) + web())],
  ['one of two nodes in maintenance', 'wanted', cib(web(), nodes('on', 'off'))],
  [
    'a service that overrides a default',
    'wanted',
    cib(web(meta('target-role=Started')), defaults(STOPPED)),
  ],
  [
    'a stop at certain times',
    'wanted',
    cib(web(meta('target-role=Stopped', '<rule/>'))),
  ],
  [
    'maintenance that has ended',
    'wanted',
    cib(web(), option('maintenance-mode=false')),
  ],
  ['no resource', 'none', cib('')],
  ['only a fence device', 'none', cib('<primitive class="stonith"/>')],
  [
    'a fence device from a template',
    'none',
    cib('<template id="t" class="stonith"/><primitive template="t"/>'),
  ],
  ['a disabled group', 'none', cib(`<group>${STOPPED}${web()}</group>`)],
  [
    'a shared set that disables',
    'none',
    cib(web(STOPPED) + web('<meta_attributes id-ref="meta_attributes"/>')),
  ],
  ['a service in maintenance', 'none', cib(web(meta('maintenance=true')))],
  ['unmanaged defaults', 'none', cib(web(), defaults(meta('is-managed=no')))],
  ['maintenance mode', 'none', cib(web(), option('maintenance-mode=TRUE'))],
  ['stop-all-resources', 'none', cib(web(), option('stop-all-resources=1'))],
  ['all nodes in maintenance', 'none', cib(web(), nodes('on', 'true'))],
  ['no content', 'unreadable', ''],
  [
    'an unknown encoding',
    'unreadable',
    '<?xml version="1.0" encoding="hunter2"?><cib/>',
  ],
])('with %s in the CIB, the services are %s', (_, expected, text) => {
  expect(publish({ cib: text }).results).toEqual([expected]);
});

test('a CIB of more than 10 MiB is not parsed', () => {
  expect(publish({ cib: cib(' '.repeat(10 * 2 ** 20)) }).results).toEqual([
    'unreadable',
  ]);
});

test('the CIB is read only if it has changed, and Pacemaker gives no status', () => {
  const hasStatus = true;
  expect(
    publish(
      {},
      { cib: cib(''), hasStatus },
      { cib: cib(web()) },
      { hasStatus },
      {},
      { cib: cib('') },
    ),
  ).toEqual({
    results: ['none', undefined, 'wanted', undefined, 'wanted', 'none'],
    reads: 2,
  });
});

test.each([
  ['a service', 'wanted', cib(web())],
  ['no resource', 'none', cib('')],
  ['no content', 'unreadable', ''],
])(
  'without cib.xml, and with %s in the newest backup, the services are %s',
  (_, expected, text) => {
    // The numbers of the backups wrap around.
    const { results } = publish(
      { cib: cib(expected === 'none' ? web() : '') },
      { file: 'cib-99.raw', cib: cib(expected === 'none' ? web() : '') },
      { file: 'cib-0.raw', cib: text },
      { file: 'cib-0.raw.sig', cib: 'digest' },
      { delete: ['cib.xml'] },
    );
    expect(results.at(-1)).toBe(expected);
    expect(results.at(-2)).not.toBe(expected);
  },
);

test('no service is wanted once the CIB and its backups are deleted, as by pcs cluster destroy', () => {
  expect(
    publish(
      { file: 'cib-1.raw', cib: cib(web()) },
      { file: 'cib.last', cib: '2' },
      { delete: ['cib-1.raw'] },
    ),
  ).toEqual({ results: ['wanted', 'wanted', 'none'], reads: 1 });
});

test('no damage to the CIB ends the helper, or reveals a password', async () => {
  const text = cib(`<clone>${web(STOPPED)}</clone>`, nodes('off'));
  const damaged = fc
    .tuple(fc.nat(text.length), fc.nat(30), fc.string())
    .map(([at, length, insert]) => ({
      cib: text.slice(0, at) + insert + text.slice(at + length),
    }));
  const { results } = publish(...(await fc.sample(damaged, { seed: 1, numRuns: 300 })));
  expect(new Set(results)).toEqual(new Set(['wanted', 'none', 'unreadable']));
});
