// Registers tests that run against the mock cluster.
import type { Page } from 'playwright-core';
import { homeCluster } from '../../ui/mock/fixtures';
import { MockLab } from '../../ui/mock/lab';
import { code, serve } from '../../ui/mock/server';
import type { World } from '../../ui/mock/world';
import { type PageOptions, pageTest } from './browser';

export const statusChecked = (page: Page): Promise<void> => page.locator('.health-summary h1', { hasText: /^(Checking|Comprobando)/ }).waitFor({ state: 'detached' });

export async function signIn(page: Page): Promise<void> {
  await page.getByRole('textbox').fill(code);
  await page.keyboard.press('Enter');
  await page.locator('.health-summary, .page, .notice-page:not([role])').first().waitFor();
  await statusChecked(page);
}

/** Registers a test of the read-only view that `panal ui --show` serves. */
export function viewerTest(title: string, options: Omit<Partial<PageOptions>, 'serve'>, run: (page: Page, world: World) => Promise<void>): void {
  const world = homeCluster(false, true);
  pageTest(title, { ...options, serve: () => serve(world, 'ui/built', 0, new MockLab(), true) }, async (page) => {
    await page.locator('.health-summary').waitFor();
    await run(page, world);
  });
}

interface ClusterTestOptions extends Omit<Partial<PageOptions>, 'serve'> {
  /** The initial URL fragment, by default that of the Nodes page. */
  hash?: string;
  world?: () => World;
}

export function clusterTest(title: string, { hash = '#/nodes', world: make = () => homeCluster(true, true), ...options }: ClusterTestOptions, run: (page: Page, world: World) => Promise<void>): void {
  let world: World | undefined;
  const start = async () => {
    world = make();
    const mock = await serve(world, 'ui/built', 0);
    return { ...mock, url: mock.url + hash };
  };
  pageTest(title, { ...options, serve: start }, async (page) => {
    await signIn(page);
    if (world) await run(page, world);
  });
}
