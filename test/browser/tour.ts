// Drives the lab's tour by clicking its buttons.
import type { Page } from 'playwright-core';

/** The buttons to click in each step. `until` waits for a check to pass first. */
const lessons: readonly (readonly (string | { until: string })[])[] = [
  ['machine', 'join', 'nodes'],
  ['create', 'ask'],
  ['scale'],
  ['update'],
  ['broken', { until: 'paused' }, 'rollback'],
  ['drain', { until: 'empty' }, 'active'],
  ['plug', 'ask'],
];

export const button = (page: Page, name: string) => page.locator(`[data-key="${name}"]:enabled`);

export async function startLab(page: Page, tab: string, template: string): Promise<void> {
  await page.getByRole('link', { name: tab }).click();
  await page.getByRole('button', { name: template }).click();
  await button(page, 'lab-up').click();
}

/** Simulates dragging a file from the desktop onto an element. */
export async function dropFile(page: Page, on: string, name: string, text: string): Promise<void> {
  const transfer = await page.evaluateHandle(([file = '', content = '']) => {
    const transferData = new DataTransfer();
    transferData.items.add(new File([content], file));
    return transferData;
  }, [name, text]);
  await page.dispatchEvent(on, 'dragover', { dataTransfer: transfer });
  await page.dispatchEvent(on, 'drop', { dataTransfer: transfer });
}

export async function takeTour(page: Page): Promise<void> {
  for (const lesson of lessons) {
    for (const step of lesson) {
      if (typeof step === 'string') await button(page, `tour-${step}`).click();
      else await page.locator(`.checks .yes[data-check="${step.until}"]`).waitFor();
    }
    await button(page, 'tour-next').click();
  }
}
