// Tests the read-only view against the mock.
import assert from 'node:assert/strict';
import { viewerTest } from './mock';

viewerTest('a viewer sees problems but no actions', {}, async (page) => {
  for (const route of ['#/service/s-informes', '#/service/s-tienda', '#/node/n-pi-cocina', '#/network/net1', '#/stock', '#/projects/tienda', '#/services/s-tienda', '#/settings', '#/playground']) {
    await page.evaluate((hash) => { location.hash = hash; }, route);
    await page.locator('.sidebar h2:visible').first().waitFor();
    assert.equal(await page.locator('.action-bar, .log, .settings, .command, .tabs a, .page, .to-page, .open-search, .lab-start, [data-key^=do-], [data-key=join]').count(), 0, route);
  }
  await page.evaluate(() => { location.hash = '#/service/s-informes'; });
  await page.locator('.reason', { hasText: 'has been pending' }).getByText('disk=ssd').first().waitFor();
});

viewerTest('a viewer without the key gets instructions and can then open the full URL', { locale: 'es' }, async (page) => {
  const { hash } = new URL(page.url());
  await page.evaluate(() => sessionStorage.clear());
  await page.goto(page.url().replace(/#.*/, '#/'));
  await page.reload();
  await page.getByRole('heading', { name: 'Abre la URL completa' }).waitFor();
  await page.evaluate((key) => { location.hash = key; }, hash);
  await page.locator('.health-summary').waitFor();
});
