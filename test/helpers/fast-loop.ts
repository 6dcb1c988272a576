/**
 * Arguments for python3 that run the helper named by the next argument with a pause of
 * 20 ms between iterations, instead of ten seconds.
 */
export const FAST_LOOP_ARGUMENTS: readonly string[] = [
  '-c',
  `import sys, time
real_sleep = time.sleep
time.sleep = lambda seconds: real_sleep(0.02)
del sys.argv[0]
exec(compile(open(sys.argv[0]).read(), sys.argv[0], 'exec'))`,
];
