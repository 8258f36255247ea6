// The cluster's view, against the mock.
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import { crowd, household } from '../../ui/mock/fixtures';
import { serve } from '../../ui/mock/server';
import { onPage, soon } from './browser';
import { enter, inCluster } from './mock';

const headline = (page: Page) => page.locator('.verdict h1');
const cards = (page: Page, service: string) => page.locator('.nodes .card', { has: page.locator('.name', { hasText: new RegExp(`^${service}\\.`) }) });
const node = (page: Page, name: string) => page.locator('.node', { has: page.locator('b', { hasText: name }) });

onPage('the code from the terminal opens the page, another does not', { serve: () => serve(household(true, true), 'ui/built', 0), mayComplain: /403/ }, async (page) => {
  await page.getByRole('textbox').fill('WRONGONE');
  await page.keyboard.press('Enter');
  await page.getByRole('alert').waitFor();
  await enter(page);
  assert.equal(await headline(page).textContent(), 'Healthy');
  await page.reload();
  await headline(page).waitFor(); // without asking again
});

inCluster('one look tells what is wrong, and why', { world: () => household(false, true) }, async (page) => {
  assert.equal(await headline(page).textContent(), '2 problems');
  const notices = await page.locator('.verdict .notice').allInnerTexts();
  assert.match(notices[0] ?? '', /pi-cocina is down\n+Down for \d+ (s|min)\. 3 tasks were rescheduled\./);
  assert.match(notices[1] ?? '', /informes\.2 is pending\n+No node has disk=ssd and 2 GB of free memory\./);
  assert.match(notices[2] ?? '', /tienda is updating to 1\.8\.0/);
  assert.match(await node(page, 'pi-cocina').innerText(), /down, \d+ (s|min)/);
});

inCluster('a service called <img onerror=...> is text', {}, async (page) => {
  const name = '<img onerror=alert(1)>';
  await page.locator('.services').getByText(name).click();
  assert.equal(await page.locator('.detail h2').innerText(), name);
  await page.locator('.log', { hasText: '<img src=x onerror=alert(1)>' }).waitFor();
  assert.equal(await page.locator('img, script:not([src])').count(), 0);
});

inCluster('tasks of a node that dies start elsewhere, and the page says so', {}, async (page, world) => {
  const lost = world.nodes.get('n-pi-cocina');
  assert.ok(lost);
  world.power(lost, false);
  await page.locator('.notice', { hasText: 'pi-cocina is down' }).waitFor();
  await soon('api.2 runs elsewhere', () => cards(page, 'api').allInnerTexts(), (all) => all.some((text) => text.includes('← pi-cocina')));
  await node(page, 'pi-cocina').locator('.card.is-gone').first().waitFor();
  world.power(lost, true);
  await soon('all is well again', () => headline(page).innerText(), (text) => text === 'Healthy');
});

inCluster('the filter takes the colour from the rest, by the keyboard too', {}, async (page) => {
  await page.keyboard.press('/');
  await page.keyboard.type('miniaturas');
  await soon('five keep theirs', () => page.locator('.nodes .card:not(.unlit)').count(), (n) => n === 5);
  assert.deepEqual(await page.locator('.service .cut').allInnerTexts(), ['miniaturas']);
});

inCluster('by keyboard alone: to a card, its service, and back', {}, async (page) => {
  await page.locator('.node .head').first().focus();
  await page.keyboard.press('ArrowDown');
  await page.keyboard.press('ArrowRight');
  const held = await page.evaluate(() => document.activeElement?.getAttribute('data-key'));
  await page.keyboard.press('Enter');
  await page.locator('.detail h2:focus').waitFor();
  await page.keyboard.press('Escape');
  await page.locator('.detail').waitFor({ state: 'detached' });
  await soon('the focus is back', () => page.evaluate(() => document.activeElement?.getAttribute('data-key')), (key) => key === held);
});

inCluster('language, theme and place outlive a reload', {}, async (page) => {
  await page.getByRole('button', { name: 'Español' }).click();
  await page.getByRole('button', { name: /^Tema/ }).click();
  await page.locator('.services').getByText('redis').click();
  await page.reload();
  assert.equal(await headline(page).innerText(), 'Todo en orden');
  assert.equal(await page.locator('html').getAttribute('data-theme'), 'light');
  assert.equal(await page.locator('.detail h2').innerText(), 'redis');
  await page.goBack();
  await page.locator('.services').waitFor();
});

inCluster('five hundred nodes with five thousand tasks', { world: () => crowd(500, 5000, true) }, async (page, world) => {
  assert.equal(await page.locator('.node').count(), 500);
  assert.equal(await page.locator('.comb path').count(), 5000);
  const [first] = world.of('s3');
  assert.ok(first?.node);
  // What changes on one node draws no other.
  await page.evaluate(() => {
    const changed = new Set<Element>();
    Object.assign(globalThis, { changed });
    new MutationObserver((all) => {
      for (const { target } of all) {
        const node = (target instanceof Element ? target : target.parentElement)?.closest('.node');
        if (node) changed.add(node);
      }
    }).observe(document.querySelector('.nodes') as Element, { subtree: true, childList: true, attributes: true });
  });
  world.fail(first, 1);
  await page.locator('.notice', { hasText: 'pagos' }).waitFor();
  await soon('the next one runs', () => page.locator('.notice', { hasText: 'Running again' }).count(), (n) => n === 1);
  const touched = await page.evaluate(() => (globalThis as unknown as { changed: Set<Element> }).changed.size);
  assert.ok(touched <= 2, `${touched} nodes were drawn again`);
});
