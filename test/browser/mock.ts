// The page with the mock's cluster, entered.
import type { Page } from 'playwright-core';
import { household } from '../../ui/mock/fixtures';
import { MockLab } from '../../ui/mock/lab';
import { code, serve } from '../../ui/mock/server';
import type { World } from '../../ui/mock/world';
import { type Wishes, onPage } from './browser';

export async function enter(page: Page): Promise<void> {
  await page.getByRole('textbox').fill(code);
  await page.keyboard.press('Enter');
  await page.locator('.verdict, .stock, .stacks').first().waitFor();
}

/** What a viewer sees, as `panal ui --show` serves it. */
export function toViewer(title: string, wishes: Omit<Partial<Wishes>, 'serve'>, run: (page: Page, world: World) => Promise<void>): void {
  const world = household(false, true);
  onPage(title, { ...wishes, serve: () => serve(world, 'ui/built', 0, new MockLab(), true) }, async (page) => {
    await page.locator('.verdict').waitFor();
    await run(page, world);
  });
}

interface Wanted extends Omit<Partial<Wishes>, 'serve'> {
  /** What stands behind the address, like '#/stock'. */
  at?: string;
  world?: () => World;
}

export function inCluster(title: string, { at = '', world: make = () => household(true, true), ...wishes }: Wanted, run: (page: Page, world: World) => Promise<void>): void {
  let world: World | undefined;
  const start = async () => {
    world = make();
    const mock = await serve(world, 'ui/built', 0);
    return { ...mock, url: mock.url + at };
  };
  onPage(title, { ...wishes, serve: start }, async (page) => {
    await enter(page);
    if (world) await run(page, world);
  });
}
