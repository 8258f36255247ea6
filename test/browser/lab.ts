// `panal ui` as its user starts it, with an engine of its own behind it: the only node of a small playground. Needs root
// and build/bin. What is started here is taken away again, also by the next run after one that was killed.
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import type { Page } from 'playwright-core';
import { serveBehind } from '../../ui/mock/proxy';
import type { Served } from './browser';

const panal = `${process.cwd()}/build/bin/panal`;
export const engineLab = 'browser-engine';
/** The playground that the page itself starts and removes. */
export const pageLab = 'browser-page';

export const lab = (name: string, ...words: string[]): string => execFileSync(panal, ['lab', '--name', name, ...words], { encoding: 'utf8' });

export interface Opened extends Served {
  code: string;
  /** The address for those who may only look. */
  viewers: string;
}

/** One that nobody has just now. */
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
    let said = '';
    const hear = (piece: Buffer) => {
      said += String(piece);
      const [url] = /http:\/\/127\.0\.0\.1:\d+/.exec(said) ?? [];
      const [, code] = /^Code: +(\w+)$/m.exec(said) ?? [];
      const [, viewers] = /Read-only view: +(\S+)\n/.exec(said) ?? [];
      if (url && code && viewers) resolve({ url, code, viewers });
    };
    ui.stdout?.on('data', hear);
    ui.stderr?.on('data', hear);
    ui.on('exit', () => reject(new Error(`panal ui has ended: ${said}`)));
  });
}

/**
 * `managers`: of the engine's cluster, which is what the first tab shows. Tests run at the same time: each names its own
 * playgrounds, that of the engine and that of the page.
 */
export async function openPage(managers = 1, workers = 0, [engine, own] = [engineLab, pageLab]): Promise<Opened> {
  for (const name of [engine, own]) lab(name, 'down');
  lab(engine, 'up', '--managers', String(managers), '--workers', String(workers));
  const host = `unix:///var/lib/panal-lab/${engine}/node1/docker.sock`;
  const ui = spawn(panal, ['--host', host, 'ui', '--no-browser', '--lab', own, '--show', `127.0.0.1:${await freePort()}`], { stdio: ['ignore', 'pipe', 'pipe'], env: { ...process.env, DOCKER_HOST: host } });
  const close = () => {
    ui.removeAllListeners('exit');
    ui.kill('SIGINT');
    for (const name of [engine, own]) lab(name, 'down');
  };
  try {
    const { url, code, viewers } = await codeOf(ui);
    const front = process.env['PANAL_UI'] === 'now' ? await serveBehind(url, 'ui/built', 0) : { url, close: () => undefined };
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
