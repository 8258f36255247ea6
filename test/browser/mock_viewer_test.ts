// What those see who may only look: all that goes on, and nothing to do.
import assert from 'node:assert/strict';
import { toViewer } from './mock';

toViewer('a viewer sees why something does not run, and no button that acts', {}, async (page) => {
  for (const place of ['#/service/s-informes', '#/service/s-tienda', '#/node/n-pi-cocina', '#/network/net1', '#/stock', '#/playground']) {
    await page.evaluate((hash) => { location.hash = hash; }, place);
    await page.locator('.rail h2:visible').first().waitFor();
    assert.equal(await page.locator('.acts, .log, .settings, .command, .tabs a, .stock, .lab-start, [data-key^=do-], [data-key=join]').count(), 0, place);
  }
  await page.evaluate(() => { location.hash = '#/service/s-informes'; });
  await page.locator('.reason', { hasText: 'has been pending' }).getByText('disk=ssd').first().waitFor();
});

toViewer('who lacks the key is told where it stands, and a new address opens over the old one', { locale: 'es' }, async (page) => {
  const { hash } = new URL(page.url());
  await page.evaluate(() => sessionStorage.clear());
  await page.goto(page.url().replace(/#.*/, '#/'));
  await page.reload();
  await page.getByRole('heading', { name: 'Abre la URL completa' }).waitFor();
  await page.evaluate((key) => { location.hash = key; }, hash);
  await page.locator('.verdict').waitFor();
});
