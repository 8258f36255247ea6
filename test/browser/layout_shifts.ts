// Measures Chromium's layout shift score: the share of the viewport that moves, times the distance.
import type { Page } from 'playwright-core';

export interface Shifts {
  sum: number;
  /** The elements that moved, with the score of each shift. */
  what: string[];
}

interface Shift extends PerformanceEntry {
  value: number;
  hadRecentInput: boolean;
  sources: { node?: Node | null }[];
}

/**
 * Starts measuring. Responses to user input are not counted: shifts within half a second of it, and the opening or resizing of an
 * action dialog, which can take longer than that on a busy machine.
 */
export async function watchShifts(page: Page): Promise<() => Promise<Shifts>> {
  await page.evaluate(() => {
    const seen: Shifts = { sum: 0, what: [] };
    Object.assign(globalThis, { shifts: seen });
    const nameOf = (node: Node | null | undefined) => (node instanceof Element ? `${node.tagName.toLowerCase()}.${node.className}` : node?.textContent ?? 'gone');
    new PerformanceObserver((list) => {
      for (const entry of list.getEntries() as Shift[]) {
        const isDialog = entry.sources.length > 0 && entry.sources.every(({ node }) => node instanceof Element && node.matches('.action-dialog'));
        if (entry.hadRecentInput || isDialog) continue;
        seen.sum += entry.value;
        seen.what.push(`${entry.value.toFixed(4)} ${entry.sources.map(({ node }) => nameOf(node)).join(', ')}`);
      }
    }).observe({ type: 'layout-shift' });
  });
  return () => page.evaluate(() => (globalThis as unknown as { shifts: Shifts }).shifts);
}
