// What nobody should have to see: text that is hard to read, pages that scroll sideways, buttons too small for a finger.
import assert from 'node:assert/strict';
import type { Locator, Page } from 'playwright-core';
import { household } from '../../ui/mock/fixtures';
import { inCluster } from './mock';

const leastContrast = 4.5;
const leastTarget = 36;

function faults(page: Page): Promise<string[]> {
  return page.evaluate(({ contrast, target }) => {
    const found = new Set<string>();
    const pen = document.createElement('canvas').getContext('2d', { willReadFrequently: true }) as CanvasRenderingContext2D;
    const rgba = (colour: string) => {
      pen.clearRect(0, 0, 1, 1);
      pen.fillStyle = colour;
      pen.fillRect(0, 0, 1, 1);
      return [...pen.getImageData(0, 0, 1, 1).data];
    };
    const light = (colour: number[]) => {
      const [r = 0, g = 0, b = 0] = colour.map((v) => (v / 255 <= 0.04045 ? v / 255 / 12.92 : ((v / 255 + 0.055) / 1.055) ** 2.4));
      return 0.2126 * r + 0.7152 * g + 0.0722 * b;
    };
    const ground = (element: Element | null): number[] => {
      if (!element) return [255, 255, 255, 255];
      const colour = rgba(getComputedStyle(element).backgroundColor);
      return (colour[3] ?? 0) > 250 ? colour : ground(element.parentElement);
    };
    const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
    while (texts.nextNode()) {
      const text = texts.currentNode.textContent?.trim();
      const element = texts.currentNode.parentElement;
      if (!text || !element?.getClientRects().length || element.closest('.skip, .xterm, :disabled')) continue;
      const [a, b] = [light(rgba(getComputedStyle(element).color)), light(ground(element))];
      const ratio = (Math.max(a, b) + 0.05) / (Math.min(a, b) + 0.05);
      if (ratio < contrast) found.add(`"${text.slice(0, 30)}" has a contrast of ${ratio.toFixed(1)}`);
    }
    if (document.documentElement.scrollWidth > innerWidth) found.add(`${document.documentElement.scrollWidth} px wide`);
    if (innerWidth < 500) {
      for (const element of document.querySelectorAll('button, a:not(.skip), input')) {
        const { width, height } = (element.closest('label') ?? element).getBoundingClientRect(); // a box is ticked by its text, too
        if (width && (height < target || width < target)) found.add(`"${element.textContent}" is ${width} x ${height}`);
      }
    }
    return [...found];
  }, { contrast: leastContrast, target: leastTarget });
}

/** Opens one group of the form, with one of each thing that it can have several of. */
async function openGroup(group: Locator): Promise<void> {
  await group.locator('summary').click();
  for (const add of await group.locator('.form-fields > button').all()) await add.click();
}

const sizes = { desk: { width: 1440, height: 900 }, tablet: { width: 900, height: 900 }, phone: { width: 390, height: 844 } };
const places = ['#/', '#/service/s-informes', '#/service/s-tienda', '#/node/n-pi-cocina', '#/network/net1', '#/stacks', '#/stock'];

for (const [size, viewport] of Object.entries(sizes)) {
  inCluster(`readable on a ${size}, in both themes and languages`, { viewport, world: () => household(false, true) }, async (page) => {
    for (const scheme of ['light', 'dark'] as const) {
      await page.emulateMedia({ colorScheme: scheme, reducedMotion: 'reduce' });
      for (const place of places) {
        await page.evaluate((hash) => { location.hash = hash; }, place);
        await page.locator('main h2').first().waitFor();
        assert.deepEqual(await faults(page), [], `${scheme} ${place}`);
      }
      await page.evaluate(() => { location.hash = '#/service/s-tienda'; });
      await page.locator('[data-key=do-edit]').click();
      await page.locator('.group').first().waitFor();
      for (const group of await page.locator('.group').all()) await openGroup(group);
      await page.locator('[id="resources.limitMemory"]').fill('much');
      assert.deepEqual(await faults(page), [], `${scheme}, the form`);
      await page.locator('.ask .buttons button').first().click();
      await page.locator('.bar button').first().click(); // the other language for the other theme
    }
  });
}
