// A test reporter that prints one line per test, the errors of failed tests, the tests to retry, and the totals.
// Node.js neither ends the events nor exits while a server of a timed-out test is open, and --test-force-exit loses output in
// Node.js 20. The reporter therefore ends the run after the last suite, which start() in browser.ts registers.
const lastSuite = 'web UI';
const exitDelayMs = 10_000;

export default async function* report(events) {
  let passed = 0;
  let failed = 0;
  let skipped = 0;
  const retryable = [];
  for await (const { type, data } of events) {
    if (type === 'test:stdout' || type === 'test:stderr') yield data.message;
    // Single tests and shared-page suites are at level 1. Unit tests are at level 0.
    const isRetryable = data.nesting === 1 || (data.nesting === 0 && data.details?.type !== 'suite');
    if (type === 'test:fail' && isRetryable) retryable.push(data.name);
    if (type !== 'test:pass' && type !== 'test:fail') continue;
    if (data.nesting === 0 && data.name === lastSuite) {
      for (const name of retryable) yield `to repeat: ${name.replace(/[^\w ,:]/g, '.')}\n`;
      yield `${passed} passed, ${failed} failed${skipped ? `, ${skipped} skipped` : ''}\n`;
      setTimeout(() => process.exit(), exitDelayMs).unref();
    }
    if (data.details.type === 'suite') continue;
    const seconds = (data.details.duration_ms / 1000).toFixed(1);
    if (data.skip !== undefined) {
      skipped += 1;
      continue;
    }
    if (type === 'test:pass') {
      passed += 1;
      yield `ok   ${data.name} (${seconds} s)\n`;
    } else {
      failed += 1;
      const cause = data.details.error.cause ?? data.details.error;
      yield `FAIL ${data.name} (${seconds} s)\n${String(cause.stack ?? cause).replace(/^/gm, '     ')}\n`;
    }
  }
}
