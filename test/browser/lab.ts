// Starts a real `panal ui` that is connected to the first node of a lab. It needs root and build/bin. Labs are removed
// afterwards, and also before a run in case the previous one was killed.
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import type { Page } from 'playwright-core';
import { serveProxy } from '../../ui/mock/proxy';
import type { Served } from './browser';

export const panal = `${process.env['PANAL_BIN'] ?? `${process.cwd()}/build/bin`}/panal`;
export const engineLab = 'browser-engine';
/** The lab that the web UI itself starts and removes. */
export const uiLabName = 'browser-page';

/** Runs `panal`. The call blocks the timers of all tests, so it needs its own timeout. */
export const runPanal = (...args: string[]): string => execFileSync(panal, args, { encoding: 'utf8', timeout: 180_000, killSignal: 'SIGKILL' });
export const lab = (name: string, ...args: string[]): string => runPanal('lab', '--name', name, ...args);

export interface Opened extends Served {
  code: string;
  /** The URL of the read-only view. */
  viewers: string;
}

/** Returns a port that is currently unused. */
function freePort(): Promise<number> {
  const server = createServer();
  return new Promise((resolve) => {
    server.listen(0, '127.0.0.1', () => {
      const { port } = server.address() as AddressInfo;
      server.close(() => resolve(port));
    });
  });
}

function codeOf(ui: ChildProcess): Promise<{ url: string; code: string; viewers: string }> {
  return new Promise((resolve, reject) => {
    let output = '';
    const onData = (chunk: Buffer) => {
      output += String(chunk);
      const [url] = /http:\/\/127\.0\.0\.1:\d+/.exec(output) ?? [];
      const [, code] = /^Code: +(\w+)$/m.exec(output) ?? [];
      const [, viewers] = /Read-only view: +(\S+)\n/.exec(output) ?? [];
      if (url && code && viewers) resolve({ url, code, viewers });
    };
    ui.stdout?.on('data', onData);
    ui.stderr?.on('data', onData);
    ui.on('exit', () => reject(new Error(`panal ui has ended: ${output}`)));
  });
}

/**
 * `managers` and `workers` size the cluster on the Nodes page. Tests run concurrently, so each needs its own names for
 * that cluster's lab and for the lab on the Lab page.
 */
export async function startUi(managers = 1, workers = 0, [engine, uiLab] = [engineLab, uiLabName]): Promise<Opened> {
  for (const name of [engine, uiLab]) lab(name, 'down');
  lab(engine, 'up', '--managers', String(managers), '--workers', String(workers));
  const host = `unix:///var/lib/panal-lab/${engine}/node1/docker.sock`;
  const ui = spawn(panal, ['--host', host, 'ui', '--no-browser', '--lab', uiLab, '--show', `127.0.0.1:${await freePort()}`], { stdio: ['ignore', 'pipe', 'pipe'], env: { ...process.env, DOCKER_HOST: host } });
  const close = () => {
    process.off('exit', close);
    ui.removeAllListeners('exit');
    ui.kill('SIGINT');
    for (const name of [engine, uiLab]) lab(name, 'down');
  };
  process.on('exit', close); // A test that times out does not reach its own cleanup.
  try {
    const { url, code, viewers } = await codeOf(ui);
    const front = process.env['PANAL_UI'] === 'now' ? await serveProxy(url, 'ui/built', 0) : { url, close: () => undefined };
    const closeBoth = () => {
      front.close();
      close();
    };
    return { url: front.url, code, viewers, close: closeBoth };
  } catch (error) {
    close();
    throw error;
  }
}

export async function enterCode(page: Page, code: string): Promise<void> {
  await page.getByRole('textbox').fill(code);
  await page.keyboard.press('Enter');
  await page.locator('.bar').waitFor();
}
