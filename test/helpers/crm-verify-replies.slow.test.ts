import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

interface Reply {
  readonly status: number;
  readonly output: string;
}

/** Returns the errors that the helper finds in a reply. Null means unknown. */
function parse({ status, output }: Reply): readonly string[] | null {
  const args = ['test/helpers/run_pacemaker_settings_step.py', 'parse', `${status}`];
  return JSON.parse(execFileSync('python3', args, { input: output, encoding: 'utf8' }));
}

test.each(['2.0.5', '2.1.5', '2.1.7', '3.0.0', '3.0.2'])(
  'the helper finds exactly the errors in the recorded replies of crm_verify %s',
  (version) => {
    const replies: Record<string, Reply> = JSON.parse(
      readFileSync(`test/helpers/crm-verify-replies/${version}.json`, 'utf8'),
    );
    const results = Object.entries(replies).map(([name, each]) => [name, parse(each)]);
    expect(Object.fromEntries(results)).toEqual({
      valid: [],
      option: [expect.stringMatching(/^Using default value .* 'no-quorum-policy'/)],
      onFail: [expect.stringMatching(/^Resetting 'on-fail' .*web/)],
      warning: [],
      schema: null,
    });
  },
);

test('a reply with only warnings has no errors, whatever its summary says', () => {
  expect(
    parse({ status: 78, output: 'warning: A\nA summary of the future\n' }),
  ).toEqual([]);
});

test.each([
  { status: 78, output: '' },
  { status: 78, output: 'A format of the future\n' },
  { status: 78, output: 'crm_verify: Errors found during check: config not valid\n' },
  { status: 78, output: 'warning: A\nerror: CIB did not pass schema validation\n' },
  { status: 1, output: 'error: Out of memory\n' },
])('the result of $output with exit status $status is unknown', (reply) => {
  expect(parse(reply)).toBeNull();
});
