// Checks every view for low contrast, horizontal scrolling and small touch targets.
import assert from 'node:assert/strict';
import type { Locator, Page } from 'playwright-core';
import { homeCluster, withProjects } from '../../ui/mock/fixtures';
import { clusterTest } from './mock';

const minContrast = 4.5;
const minTargetSize = 36;

function findViolations(page: Page): Promise<string[]> {
  return page.evaluate(({ contrast, target }) => {
    const found = new Set<string>();
    const canvas = document.createElement('canvas').getContext('2d', { willReadFrequently: true }) as CanvasRenderingContext2D;
    const rgba = (color: string) => {
      canvas.clearRect(0, 0, 1, 1);
      canvas.fillStyle = color;
      canvas.fillRect(0, 0, 1, 1);
      return [...canvas.getImageData(0, 0, 1, 1).data];
    };
    const luminance = (color: number[]) => {
      const [r = 0, g = 0, b = 0] = color.map((v) => (v / 255 <= 0.04045 ? v / 255 / 12.92 : ((v / 255 + 0.055) / 1.055) ** 2.4));
      return 0.2126 * r + 0.7152 * g + 0.0722 * b;
    };
    const background = (element: Element | null): number[] => {
      if (!element) return [255, 255, 255, 255];
      const color = rgba(getComputedStyle(element).backgroundColor);
      return (color[3] ?? 0) > 250 ? color : background(element.parentElement);
    };
    const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
    while (texts.nextNode()) {
      const text = texts.currentNode.textContent?.trim();
      const element = texts.currentNode.parentElement;
      if (!text || !element?.getClientRects().length || element.closest('.skip, .xterm, :disabled')) continue;
      const [a, b] = [luminance(rgba(getComputedStyle(element).color)), luminance(background(element))];
      const ratio = (Math.max(a, b) + 0.05) / (Math.min(a, b) + 0.05);
      if (ratio < contrast) found.add(`"${text.slice(0, 30)}" has a contrast of ${ratio.toFixed(1)}`);
    }
    if (document.documentElement.scrollWidth > innerWidth) found.add(`${document.documentElement.scrollWidth} px wide`);
    if (innerWidth < 500) {
      for (const element of document.querySelectorAll('button, a:not(.skip), input')) {
        const { width, height } = (element.closest('label') ?? element).getBoundingClientRect(); // A checkbox's label is part of its target.
        if (width && (height < target || width < target)) found.add(`"${element.textContent}" is ${width} x ${height}`);
      }
    }
    return [...found];
  }, { contrast: minContrast, target: minTargetSize });
}

/** Expands a section of the form and adds one item to each of its lists. */
async function openGroup(group: Locator): Promise<void> {
  await group.locator('summary').click();
  for (const add of await group.locator('.form-fields > button').all()) await add.click();
}

const sizes = { desk: { width: 1440, height: 900 }, tablet: { width: 900, height: 900 }, phone: { width: 390, height: 844 } };
const routes = [
  '#/', '#/new', '#/new/git', '#/projects/immich', '#/projects/immich/usage', '#/projects/immich/events', '#/projects/immich/source', '#/services/s-informes', '#/containers', '#/nodes/n-nas',
  '#/storage/images', '#/storage/checkpoints', '#/sites', '#/settings', '#/settings/networks', '#/problems', '#/nodes', '#/service/s-informes', '#/service/s-tienda', '#/node/n-pi-cocina', '#/network/net1', '#/storage',
];

for (const [size, viewport] of Object.entries(sizes)) {
  clusterTest(`readable on a ${size}, in both themes and languages`, { viewport, world: () => withProjects(homeCluster(false, true), 2) }, async (page) => {
    for (const scheme of ['light', 'dark'] as const) {
      await page.emulateMedia({ colorScheme: scheme, reducedMotion: 'reduce' });
      for (const route of routes) {
        await page.evaluate((hash) => { location.hash = hash; }, route);
        await page.locator('main :is(h2, .editor, .confirm-form)').first().waitFor();
        await page.locator('.loading').first().waitFor({ state: 'detached' });
        assert.deepEqual(await findViolations(page), [], `${scheme} ${route}`);
      }
      await page.evaluate(() => { location.hash = '#/service/s-tienda'; });
      await page.locator('[data-key=do-edit]').click();
      await page.locator('.group').first().waitFor();
      for (const group of await page.locator('.group').all()) await openGroup(group);
      await page.locator('[id="resources.limitMemory"]').fill('much');
      assert.deepEqual(await findViolations(page), [], `${scheme}, the form`);
      await page.locator('.action-dialog .buttons button').first().click();
      await page.locator('[data-key=language]').click(); // Use the other language for the next theme.
    }
  });
}
