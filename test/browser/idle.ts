// What an idle page costs the engine behind it: the processor share of its daemon over a minute each, without the page and
// with it, on a playground that runs a service. Needs root and a build:
//   test/browser/run --idle
import { readFileSync, readdirSync } from 'node:fs';
import { launch } from './browser';
import { engineLab, enterCode, lab, openPage } from './lab';

const minuteMs = 60_000;
const ticksPerSecond = 100;
const turns = 3;

/** The daemon of the playground's first node, which the page talks to. */
function daemon(): string {
  const isIt = (pid: string) => {
    try {
      return readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes(`/${engineLab}/node1/`) && readFileSync(`/proc/${pid}/comm`, 'utf8').startsWith('panald');
    } catch {
      return false; // it has just ended
    }
  };
  const found = readdirSync('/proc').filter((name) => /^\d+$/.test(name)).find(isIt);
  if (!found) throw new Error('the playground has no daemon');
  return found;
}

/** Seconds of processor time since it began. */
function used(pid: string): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').replace(/.*\) /, '').split(' ');
  return (Number(fields[11]) + Number(fields[12])) / ticksPerSecond;
}

async function share(pid: string): Promise<number> {
  const before = used(pid);
  const began = performance.now();
  await new Promise((resolve) => setTimeout(resolve, minuteMs));
  return (100 * 1000 * (used(pid) - before)) / (performance.now() - began);
}

const opened = await openPage(3, 2);
const browser = await launch();
try {
  lab(engineLab, 'exec', 'node1', 'sh', '-c', 'docker service create --quiet --name web --replicas 10 --publish 3000:3000 saludos:1');
  const page = await browser.newPage({ viewport: { width: 1440, height: 900 }, locale: 'en' });
  await page.goto(opened.url);
  await enterCode(page, opened.code);
  const pid = daemon();
  const without: number[] = [];
  const withPage: number[] = [];
  for (let turn = 0; turn < turns; turn += 1) {
    await page.goto('about:blank');
    without.push(await share(pid));
    await page.goto(opened.url);
    await page.locator('.verdict').waitFor();
    withPage.push(await share(pid));
  }
  const text = (all: readonly number[]) => all.map((one) => one.toFixed(2)).join(', ');
  console.log(`CPU use of the manager's daemon, in percent of one CPU, one minute per sample: without the web UI ${text(without)}; with it ${text(withPage)}`);
} finally {
  await browser.close();
  opened.close?.();
}
process.exit(0);
