// Tests the cluster view against the mock.
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import { largeCluster, homeCluster } from '../../ui/mock/fixtures';
import { serve } from '../../ui/mock/server';
import { pageTest, waitUntil } from './browser';
import { signIn, clusterTest } from './mock';

const headline = (page: Page) => page.locator('.health-summary h1');
const cards = (page: Page, service: string) => page.locator('.nodes .card', { has: page.locator('.name', { hasText: new RegExp(`^${service}\\.`) }) });
const node = (page: Page, name: string) => page.locator('.node', { has: page.locator('b', { hasText: name }) });

pageTest('only the correct access code signs in', { serve: () => serve(homeCluster(true, true), 'ui/built', 0), allowedErrors: /status of 403/ }, async (page) => {
  await page.getByRole('textbox').fill('WRONGONE');
  await page.keyboard.press('Enter');
  await page.getByRole('alert').waitFor();
  await signIn(page);
  assert.equal(await headline(page).textContent(), 'Healthy');
  await page.reload();
  await headline(page).waitFor(); // The session survives the reload.
});

clusterTest('the health summary lists each problem with its reason', { world: () => homeCluster(false, true) }, async (page) => {
  assert.equal(await headline(page).textContent(), '2 problems');
  const notices = await page.locator('.health-summary .notice').allInnerTexts();
  assert.match(notices[0] ?? '', /pi-cocina is down\n+Down for \d+ (s|min)\. 3 tasks were rescheduled\./);
  assert.match(notices[1] ?? '', /informes is waiting\n+No node can run the task\./);
  assert.match(notices[2] ?? '', /tienda is updating to tienda:1\.8\.0/);
  assert.match(await node(page, 'pi-cocina').innerText(), /down, \d+ (s|min)/);
});

clusterTest('a service named <img onerror=...> is rendered as text', {}, async (page) => {
  const name = '<img onerror=alert(1)>';
  await page.locator('.services').getByText(name).click();
  assert.equal(await page.locator('.detail h2').innerText(), name);
  await page.locator('.log', { hasText: '<img src=x onerror=alert(1)>' }).waitFor();
  assert.equal(await page.locator('img, script:not([src])').count(), 0);
});

clusterTest('the tasks of a failed node are shown as rescheduled', {}, async (page, world) => {
  const lost = world.nodes.get('n-pi-cocina');
  assert.ok(lost);
  world.power(lost, false);
  await page.locator('.notice', { hasText: 'pi-cocina is down' }).waitFor();
  await waitUntil('api.2 runs elsewhere', () => cards(page, 'api').allInnerTexts(), (all) => all.some((text) => text.includes('← pi-cocina')));
  await node(page, 'pi-cocina').locator('.card.is-gone').first().waitFor();
  world.power(lost, true);
  await waitUntil('all is well again', () => headline(page).innerText(), (text) => text === 'Healthy');
});

clusterTest('the filter dims other cards and works from the keyboard', {}, async (page) => {
  await page.keyboard.press('/');
  await page.keyboard.type('miniaturas');
  await waitUntil('five keep theirs', () => page.locator('.nodes .card:not(.dimmed)').count(), (n) => n === 5);
  assert.deepEqual(await page.locator('.service .cut').allInnerTexts(), ['miniaturas']);
});

clusterTest('the keyboard moves to a card, opens its service and returns', {}, async (page) => {
  await page.locator('.node .head').first().focus();
  await page.keyboard.press('ArrowDown');
  await page.keyboard.press('ArrowRight');
  const held = await page.evaluate(() => document.activeElement?.getAttribute('data-key'));
  await page.keyboard.press('Enter');
  await page.locator('.detail h2:focus').waitFor();
  await page.keyboard.press('Escape');
  await page.locator('.detail').waitFor({ state: 'detached' });
  await waitUntil('the focus is back', () => page.evaluate(() => document.activeElement?.getAttribute('data-key')), (key) => key === held);
});

clusterTest('the language, theme and selection survive a reload', {}, async (page) => {
  await page.getByRole('button', { name: 'Español' }).click();
  await page.getByRole('button', { name: /^Tema/ }).click();
  await page.locator('.services').getByText('redis').click();
  await page.reload();
  await headline(page).getByText('Todo en orden').waitFor();
  assert.equal(await page.locator('html').getAttribute('data-theme'), 'light');
  assert.equal(await page.locator('.detail h2').innerText(), 'redis');
  await page.goBack();
  await page.locator('.services').waitFor();
});

clusterTest('500 nodes with 5,000 tasks render incrementally', { world: () => largeCluster(500, 5000, true) }, async (page, world) => {
  assert.equal(await page.locator('.node').count(), 500);
  assert.equal(await page.locator('.honeycomb path').count(), 5000);
  const [first] = world.activeTasks('s3');
  assert.ok(first?.node);
  // A change on one node must not render the others.
  await page.evaluate(() => {
    const changed = new Set<Element>();
    Object.assign(globalThis, { changed });
    new MutationObserver((all) => {
      for (const { target } of all) {
        const column = (target instanceof Element ? target : target.parentElement)?.closest('.node');
        if (column) changed.add(column);
      }
    }).observe(document.querySelector('.nodes') as Element, { subtree: true, childList: true, attributes: true });
  });
  world.fail(first, 1);
  await page.locator('.notice', { hasText: 'pagos' }).waitFor();
  await waitUntil('the next one runs', () => page.locator('.notice', { hasText: 'Running again' }).count(), (n) => n === 1);
  const affected = await page.evaluate(() => (globalThis as unknown as { changed: Set<Element> }).changed.size);
  assert.ok(affected <= 2, `${affected} nodes were drawn again`);
});
