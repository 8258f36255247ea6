// One browser for all tests. A page that writes an error, or breaks its content policy, fails its test.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { after, describe, test } from 'node:test';
import { type Browser, type BrowserContextOptions, type Page, chromium } from 'playwright-core';

const log = 'build/log/browser';
const patienceMs = 30_000;
let browser: Promise<Browser> | undefined;

export function launch(): Promise<Browser> {
  const executablePath = process.env['PANAL_CHROMIUM'] ?? execFileSync('sh', ['-c', 'command -v chromium || command -v google-chrome'], { encoding: 'utf8' }).trim();
  const args = ['--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking', '--disable-component-update', '--disable-sync'];
  return chromium.launch({ executablePath, args });
}

after(async () => {
  await (await browser)?.close();
});

export interface Served {
  url: string;
  close?: () => void;
}

export interface Wishes extends BrowserContextOptions {
  serve: () => Promise<Served>;
  /** What the page may write as an error. */
  mayComplain?: RegExp;
}

interface Opened {
  page: Page;
  complaints: string[];
  close: () => Promise<void>;
}

async function open({ serve, mayComplain, ...options }: Wishes): Promise<Opened> {
  const served = await serve();
  browser ??= launch();
  const context = await (await browser).newContext({ viewport: { width: 1440, height: 900 }, locale: 'en', reducedMotion: 'reduce', ...options });
  const page = await context.newPage();
  page.setDefaultTimeout(patienceMs);
  const complaints: string[] = [];
  page.on('pageerror', (error) => complaints.push(String(error)));
  page.on('dialog', (dialog) => {
    complaints.push(`a dialog: ${dialog.message()}`);
    void dialog.dismiss();
  });
  page.on('console', (message) => {
    if (message.type() === 'error' && !mayComplain?.test(message.text())) complaints.push(message.text());
  });
  const close = async () => {
    await context.close();
    served.close?.();
  };
  try {
    await page.goto(served.url);
  } catch (error) {
    await close();
    throw error;
  }
  return { page, complaints, close };
}

type Run = (page: Page) => Promise<void>;

async function watched(title: string, { page, complaints }: Opened, run: Run): Promise<void> {
  try {
    await run(page);
    assert.deepEqual(complaints.splice(0), []);
  } catch (error) {
    mkdirSync(log, { recursive: true });
    await page.screenshot({ path: `${log}/${title.replace(/\W+/g, '-')}.png` }).catch(() => undefined);
    throw error;
  }
}

/** They mostly wait: for the page, for tasks. */
const atOnce = 3;
const suites: (() => void)[] = [];

/** Called once, when every file has told its tests. */
export function start(): void {
  void describe('the page', { concurrency: atOnce }, () => {
    for (const suite of suites) suite();
  });
}

/** A test with a page of its own. */
export function onPage(title: string, wishes: Wishes, run: Run): void {
  suites.push(() => void test(title, async () => {
    const opened = await open(wishes);
    try {
      await watched(title, opened, run);
    } finally {
      await opened.close();
    }
  }));
}

/**
 * Tests that go on, one after the other, with the same page: for what takes long to start. After a failure the rest fails
 * at once. `name` runs them all together.
 */
export function onSamePage(name: string, wishes: Wishes): (title: string, run: Run) => void {
  const steps: [string, Run][] = [];
  let opened: Promise<Opened> | undefined;
  let broken = '';
  const go = async (title: string, run: Run) => {
    assert.equal(broken, '', 'the test that failed before this one');
    broken = title;
    opened ??= open(wishes);
    await watched(title, await opened, run);
    broken = '';
  };
  suites.push(() => void describe(name, { concurrency: 1 }, () => {
    for (const [title, run] of steps) void test(title, () => go(title, run));
    after(async () => (await opened)?.close());
  }));
  return (title, run) => void steps.push([title, run]);
}

/** Waits until something holds, as a person would who looks at the page. A look that finds nothing yet may throw. */
export async function soon<T>(what: string, look: () => Promise<T>, holds: (seen: T) => boolean, waitMs = patienceMs): Promise<T> {
  const end = Date.now() + waitMs;
  for (;;) {
    let last: string;
    try {
      const seen = await look();
      if (holds(seen)) return seen;
      last = `it was ${JSON.stringify(seen)}`;
    } catch (error) {
      last = String(error);
    }
    if (Date.now() > end) throw new Error(`${what}; ${last}`);
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}
