// Rewrites docs/web-ui.png: the Projects page of the current ui/built/, on the mock cluster. Run it with
// test/browser/run --picture.
import { homeCluster, withProjects } from '../../ui/mock/fixtures';
import { serve } from '../../ui/mock/server';
import { launch } from './browser';
import { signIn } from './mock';

const world = homeCluster(true, true);
for (const id of world.services.keys()) world.remove(id);
withProjects(world, 9);
const mock = await serve(world, 'ui/built', 0);
const browser = await launch();
const page = await browser.newPage({ viewport: { width: 1200, height: 600 }, deviceScaleFactor: 1.5, locale: 'en', reducedMotion: 'reduce' });
await page.goto(mock.url);
await signIn(page);
await page.getByRole('heading', { name: 'Healthy' }).waitFor();
await page.getByText('starting').first().waitFor({ state: 'detached' });
await page.locator('td[data-head=Memory]', { hasText: /\d/ }).first().waitFor();
await page.screenshot({ path: 'docs/web-ui.png' });
await browser.close();
process.exit(0);
