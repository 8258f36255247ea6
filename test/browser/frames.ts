// Measures frame times with 500 nodes and 5,000 tasks, some of which keep failing. Run it with test/browser/run
// --frames.
import { largeCluster, failTasksContinuously } from '../../ui/mock/fixtures';
import { serve } from '../../ui/mock/server';
import { launch } from './browser';
import { signIn } from './mock';

const failuresPerSecond = 20;
const frames = 600;

const world = largeCluster(500, 5000, true);
const mock = await serve(world, 'ui/built', 0);
const browser = await launch();
const page = await browser.newPage({ viewport: { width: 1440, height: 900 }, locale: 'en' });
await page.goto(`${mock.url}#/nodes`);
await signIn(page);
failTasksContinuously(world, failuresPerSecond);
const times = await page.evaluate((count) => new Promise<number[]>((resolve) => {
  const all: number[] = [];
  let last = performance.now();
  const next = (now: number) => {
    all.push(now - last);
    last = now;
    if (all.length < count) requestAnimationFrame(next);
    else resolve(all.slice(1).sort((a, b) => a - b));
  };
  requestAnimationFrame(next);
}), frames);
const percentile = (share: number) => (times[Math.floor(share * (times.length - 1))] ?? 0).toFixed(1);
console.log(`500 nodes, 5,000 tasks, ${failuresPerSecond} failures per second. Frame time over ${frames} frames: median ${percentile(0.5)} ms, p95 ${percentile(0.95)} ms, p99 ${percentile(0.99)} ms, maximum ${percentile(1)} ms`);
await browser.close();
process.exit(0);
