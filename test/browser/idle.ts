// Measures the daemon's CPU use with and without an idle web UI, in a lab that runs one service. It needs root and a
// build. Run it with test/browser/run --idle.
import { readFileSync, readdirSync } from 'node:fs';
import { launch } from './browser';
import { engineLab, enterCode, lab, startUi } from './lab';

const minuteMs = 60_000;
const ticksPerSecond = 100;
const rounds = 3;

/** Returns the PID of the daemon that the UI is connected to. */
function daemon(): string {
  const isDaemon = (pid: string) => {
    try {
      return readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes(`/${engineLab}/node1/`) && readFileSync(`/proc/${pid}/comm`, 'utf8').startsWith('panald');
    } catch {
      return false; // The process has exited.
    }
  };
  const found = readdirSync('/proc').filter((name) => /^\d+$/.test(name)).find(isDaemon);
  if (!found) throw new Error('the lab has no daemon');
  return found;
}

/** Returns the CPU time that a process has used. */
function cpuSeconds(pid: string): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').replace(/.*\) /, '').split(' ');
  return (Number(fields[11]) + Number(fields[12])) / ticksPerSecond;
}

async function cpuPercent(pid: string): Promise<number> {
  const before = cpuSeconds(pid);
  const began = performance.now();
  await new Promise((resolve) => setTimeout(resolve, minuteMs));
  return (100 * 1000 * (cpuSeconds(pid) - before)) / (performance.now() - began);
}

const opened = await startUi(3, 2);
const browser = await launch();
try {
  lab(engineLab, 'exec', 'node1', 'sh', '-c', 'docker service create --quiet --name web --replicas 10 --publish 3000:3000 saludos:1');
  const page = await browser.newPage({ viewport: { width: 1440, height: 900 }, locale: 'en' });
  await page.goto(opened.url);
  await enterCode(page, opened.code);
  const pid = daemon();
  const without: number[] = [];
  const withPage: number[] = [];
  for (let round = 0; round < rounds; round += 1) {
    await page.goto('about:blank');
    without.push(await cpuPercent(pid));
    await page.goto(opened.url);
    await page.locator('.health-summary').waitFor();
    withPage.push(await cpuPercent(pid));
  }
  const text = (all: readonly number[]) => all.map((item) => item.toFixed(2)).join(', ');
  console.log(`CPU use of the manager's daemon, in percent of one CPU, one minute per sample: without the web UI ${text(without)}; with it ${text(withPage)}`);
} finally {
  await browser.close();
  opened.close?.();
}
process.exit(0);
