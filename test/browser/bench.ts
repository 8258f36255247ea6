// Measures the daemon's own web UI with 500 containers in 50 stacks on ten nodes, and exits with 1 if it misses a goal:
// - The first page needs at most 150 kB of compressed files.
// - It is usable within a second: in a browser that is signed in but has no cache, the time from the request of the
//   document until all projects and the status are shown. The result is the median of five loads.
// - An open tab costs its manager under 1% of a core: the daemon's CPU time over a minute with the Projects page,
//   minus that without it. The result is the median of three pairs.
// It needs root and a build. Run it with test/browser/run --bench.
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import type { Page } from 'playwright-core';
import { launch, waitUntil } from './browser';
import { acceptInvitation, startServer } from './server';

const name = 'browser-bench';
const stacks = 50;
const replicas = 10;
const loads = 5;
const rounds = 3;
const sampleMs = 60_000;
const ticksPerSecond = 100;

/** Returns the PID of the daemon that serves the web UI. */
function daemon(): string {
  const isDaemon = (pid: string) => {
    try {
      return readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes(`/${name}/node1/`) && readFileSync(`/proc/${pid}/comm`, 'utf8').startsWith('panald');
    } catch {
      return false; // The process has exited.
    }
  };
  const found = readdirSync('/proc').filter((entry) => /^\d+$/.test(entry)).find(isDaemon);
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
  await new Promise((resolve) => setTimeout(resolve, sampleMs));
  return (100 * 1000 * (cpuSeconds(pid) - before)) / (performance.now() - began);
}

/** Returns the milliseconds until the page was usable, and the compressed size of its files. */
async function load(page: Page, origin: string): Promise<{ ms: number; bytes: number }> {
  await page.goto('about:blank');
  await page.goto(origin, { waitUntil: 'commit' });
  const usableAt = await page.waitForFunction((count) => (
    document.querySelectorAll('a.name').length >= count && document.querySelector('.protection li') !== null && performance.now()
  ), stacks);
  const bytes = await page.evaluate(() => ([...performance.getEntriesByType('navigation'), ...performance.getEntriesByType('resource')] as PerformanceResourceTiming[])
    .filter((entry) => !entry.name.includes('/engine/')).reduce((sum, entry) => sum + entry.encodedBodySize, 0));
  return { ms: Number(await usableAt.jsonValue()), bytes };
}

const median = (values: readonly number[]): number => [...values].sort((a, b) => a - b)[Math.floor(values.length / 2)] ?? NaN;

function report(what: string, values: readonly number[], unit: string, goal: number): void {
  const isMet = median(values) <= goal;
  console.log(`${what}: ${median(values).toFixed(2)}${unit} (goal ${goal}${unit}${isMet ? '' : ', MISSED'}; samples ${values.map((value) => value.toFixed(2)).join(', ')})`);
  if (!isMet) process.exitCode = 1;
}

const server = await startServer(name, 1, 9);
const browser = await launch();
try {
  const file = `${server.directory}/stack.yaml`;
  writeFileSync(file, `services:\n  web:\n    image: saludos:1\n    deploy: {replicas: ${replicas}}\n`);
  await server.on('node1', `for i in $(seq ${stacks}); do panal stack deploy --detach --compose-file ${file} app$i; done 2>&1`);
  const counts = async () => {
    await new Promise((resolve) => setTimeout(resolve, 5000));
    return server.on('node1', "panal service ls --format '{{.Replicas}}' | sort -u");
  };
  await waitUntil('all tasks run', counts, (text) => text === `${replicas}/${replicas}`, 600_000);

  const page = await browser.newPage({ viewport: { width: 1440, height: 900 }, locale: 'en', ignoreHTTPSErrors: true });
  await page.goto(server.url);
  await acceptInvitation(page);
  await (await page.context().newCDPSession(page)).send('Network.setCacheDisabled', { cacheDisabled: true });
  const samples = [];
  for (let i = 0; i < loads; i += 1) samples.push(await load(page, server.origin));
  report('Files of the first page', samples.map(({ bytes }) => bytes / 1000), ' kB', 150);
  report('Time until it is usable', samples.map(({ ms }) => ms / 1000), ' s', 1);

  const pid = daemon();
  const costs: number[] = [];
  for (let round = 0; round < rounds; round += 1) {
    await page.goto('about:blank');
    const without = await cpuPercent(pid);
    await load(page, server.origin);
    costs.push(await cpuPercent(pid) - without);
  }
  report("An open tab's share of a manager's core", costs, '%', 1);
} finally {
  await browser.close();
  server.close();
}
process.exit();
