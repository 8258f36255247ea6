// Tests the sites of a lab against the mock.
import assert from 'node:assert/strict';
import { homeCluster } from '../../ui/mock/fixtures';
import { serve } from '../../ui/mock/server';
import { pageTest } from './browser';
import { signIn } from './mock';
import { button, startLab } from './tour';

const start = () => serve(homeCluster(true, true), 'ui/built', 0);

for (const width of [1440, 390]) {
  pageTest(`the sites of a lab show their commands and fit a width of ${width}`, { serve: start, viewport: { width, height: 900 } }, async (page) => {
    await signIn(page);
    await startLab(page, 'Lab', '1 manager, 2 workers');
    await button(page, 'send-files').waitFor(); // Wait until the layout has settled.
    await button(page, 'lab-sites').click();
    await page.getByLabel('Site name').fill('office');
    await page.getByLabel('MTU').fill('1340');
    await page.getByLabel('No fragments').check();
    await page.getByLabel('No UDP').check();
    await button(page, 'site-add').click();
    await page.getByText('panal lab site add office --mtu 1340 --no-fragments --no-udp').waitFor();
    await page.getByText('192.168.1.0/24, NAT at 203.0.113.101, MTU 1340, drops fragments, drops UDP').waitFor();
    await page.getByLabel('Site of node2').selectOption('office');
    await page.getByText('panal lab move node2 office').waitFor();
    await button(page, 'site-node-office').click();
    await page.locator('.machine', { hasText: '192.168.1.4' }).waitFor();
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), width);
  });
}
