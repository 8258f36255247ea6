// The test harness. All tests share one browser. A console error or a Content Security Policy violation fails the test.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { after, describe, test } from 'node:test';
import { type Browser, type BrowserContext, type BrowserContextOptions, type Page, chromium } from 'playwright-core';

const screenshotDir = 'build/log/browser';
const timeoutMs = 30_000 * Number(process.env['PANAL_E2E_SLOW'] ?? 1);
/** Playwright has no timeout for some calls, such as evaluate() and close(), so each test and hook has its own. */
const testLimits = { timeout: 480_000 };
const hookLimits = { timeout: 120_000 };
let browser: Promise<Browser> | undefined;

export function launch(): Promise<Browser> {
  const executablePath = process.env['PANAL_CHROMIUM'] ?? execFileSync('sh', ['-c', 'command -v chromium-headless-shell || command -v chromium || command -v google-chrome'], { encoding: 'utf8' }).trim();
  const args = ['--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking', '--disable-component-update', '--disable-sync'];
  return chromium.launch({ executablePath, args });
}

/** Returns the shared browser. After a crash or a failed launch, the next test gets a new one. */
function sharedBrowser(): Promise<Browser> {
  if (browser) return browser;
  const forget = () => {
    browser = undefined;
  };
  browser = launch();
  browser.then((launched) => launched.on('disconnected', forget), forget);
  return browser;
}

after(async () => (await browser)?.close(), hookLimits);

export interface Served {
  url: string;
  close?: () => void;
}

export interface PageOptions extends BrowserContextOptions {
  serve: () => Promise<Served>;
  /** Console errors that the test expects. Each error ends with "at" and its URL. */
  allowedErrors?: RegExp;
}

interface Opened {
  page: Page;
  errors: string[];
  close: () => Promise<void>;
}

/** Returns a list that receives the page's errors as they occur. */
function collectErrors(page: Page, allowedErrors?: RegExp): string[] {
  const errors: string[] = [];
  page.on('pageerror', (error) => errors.push(String(error)));
  page.on('dialog', (dialog) => {
    errors.push(`a dialog: ${dialog.message()}`);
    void dialog.dismiss();
  });
  page.on('console', (message) => {
    const text = `${message.text()} at ${message.location().url}`;
    if (message.type() === 'error' && !allowedErrors?.test(text)) errors.push(text);
  });
  return errors;
}

async function open({ serve, allowedErrors, ...options }: PageOptions): Promise<Opened> {
  const served = await serve();
  let context: BrowserContext | undefined;
  const close = async () => {
    try {
      await context?.close();
    } finally {
      served.close?.();
    }
  };
  try {
    context = await (await sharedBrowser()).newContext({ viewport: { width: 1440, height: 900 }, locale: 'en', reducedMotion: 'reduce', ...options });
    const page = await context.newPage();
    page.setDefaultTimeout(timeoutMs);
    const errors = collectErrors(page, allowedErrors);
    await page.goto(served.url);
    return { page, errors, close };
  } catch (error) {
    await close();
    throw error;
  }
}

type Run = (page: Page) => Promise<void>;

async function runAndCheck(title: string, { page, errors }: Opened, run: Run): Promise<void> {
  try {
    await run(page);
    assert.deepEqual(errors.splice(0), []);
  } catch (error) {
    mkdirSync(screenshotDir, { recursive: true });
    await page.screenshot({ path: `${screenshotDir}/${title.replace(/\W+/g, '-')}.png` }).catch(() => undefined);
    throw error;
  }
}

/** Tests spend most of their time waiting. */
const concurrency = 3;
const suites: (() => void)[] = [];

/** Runs the tests. Called once, after every file has registered its own. */
export function start(): void {
  void describe('web UI', { concurrency }, () => {
    for (const suite of suites) suite();
  });
}

/** Registers a test that gets its own page. */
export function pageTest(title: string, options: PageOptions, run: Run): void {
  suites.push(() => void test(title, testLimits, async () => {
    const opened = await open(options);
    try {
      await runAndCheck(title, opened, run);
    } finally {
      await opened.close();
    }
  }));
}

/**
 * Returns a function that registers sequential tests on one shared page, for setups that are slow to start. After a
 * failure, the remaining tests fail immediately. Selecting `name` runs them all.
 */
export function pageSuite(name: string, options: PageOptions): (title: string, run: Run) => void {
  const steps: [string, Run][] = [];
  let opened: Promise<Opened> | undefined;
  let failedStep = '';
  const runStep = async (title: string, run: Run) => {
    assert.equal(failedStep, '', 'the test that failed before this one');
    failedStep = title;
    opened ??= open(options);
    await runAndCheck(title, await opened, run);
    failedStep = '';
  };
  suites.push(() => void describe(name, { concurrency: 1 }, () => {
    for (const [title, run] of steps) void test(title, testLimits, () => runStep(title, run));
    after(async () => (await opened)?.close(), hookLimits);
  }));
  return (title, run) => void steps.push([title, run]);
}

/** Polls `read` until its value satisfies `predicate`. An exception from `read` counts as not yet satisfied. */
export async function waitUntil<T>(description: string, read: () => Promise<T>, predicate: (value: T) => boolean, waitMs = timeoutMs): Promise<T> {
  const deadline = Date.now() + waitMs;
  for (;;) {
    let last: string;
    try {
      const value = await read();
      if (predicate(value)) return value;
      last = `it was ${JSON.stringify(value)}`;
    } catch (error) {
      last = String(error);
    }
    if (Date.now() > deadline) throw new Error(`${description}; ${last}`);
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}

export const goTo = (page: Page, hash: string): Promise<void> => page.evaluate((next) => { location.hash = next; }, hash);

export const editor = (page: Page, file = 'compose.yaml') => page.getByRole('textbox', { name: `Content of ${file}` });

export async function fillEditor(page: Page, text: string): Promise<void> {
  await editor(page).and(page.locator(':not([aria-readonly])')).press('Control+a');
  await page.keyboard.insertText(text);
}

/** The editor renders only the lines near its viewport, so this suits a short file. */
export const editorText = async (page: Page): Promise<string> => (await page.locator('.cm-line').allTextContents()).join('\n');
