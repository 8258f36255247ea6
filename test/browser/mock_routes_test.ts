// Tests the routes of the HTTP ingress against the mock.
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import { homeCluster } from '../../ui/mock/fixtures';
import type { HttpRoute } from '../../ui/src/resources/routes';
import { clusterTest } from './mock';

const route = (Host: string, more: Partial<HttpRoute> = {}): HttpRoute => ({
  Host, Path: '/', Label: 'panal.ingress', Service: 'shop', ServiceID: 'other', Tasks: 2, ServingNodes: 3, ExpectedNodes: 3,
  Certificate: 'acme', Expires: '2030-03-04T05:06:07Z', Error: '', CertificateError: '', ...more,
});

function withRoutes() {
  const world = homeCluster(true, true);
  const [ServiceID = ''] = world.services.keys();
  world.resources.ingress.Routes = [route('shop.example.org', { Path: '/api', ServiceID }), route('*.example.org', { Certificate: 'off', Expires: '' })];
  return world;
}

const table = (page: Page) => page.locator('.page section', { hasText: 'HTTP routes' });
const cell = (page: Page, name: string, heading: string) => table(page).locator('tr', { hasText: name }).locator(`td[data-head="${heading}"]`);

clusterTest('a route shows its link, nodes and certificate, and then what is wrong with it', { hash: '#/sites', world: withRoutes }, async (page, world) => {
  assert.equal(await cell(page, 'shop.example.org', 'Route').getByRole('link').getAttribute('href'), 'https://shop.example.org/api');
  assert.equal(await cell(page, 'shop.example.org', 'Certificate').innerText(), 'ACME expires 2030-03-04');
  assert.equal(await cell(page, '*.example.org', 'Route').getByRole('link').count(), 0);
  assert.equal(await table(page).locator('.bad').count(), 0);

  world.resources.ingress = {
    Routes: [route('shop.example.org', { ServingNodes: 2, Error: '<b>not markup</b>', CertificateError: 'the CA is unreachable' })],
    ProxyErrors: [{ Node: 'oficina', Error: 'port 80 is in use' }],
  };
  await table(page).getByText('Proxy on oficina: port 80 is in use').waitFor({ timeout: 30_000 });
  assert.equal(await cell(page, 'shop.example.org', 'Route').innerText(), 'shop.example.org\n<b>not markup</b>\nCertificate: the CA is unreachable');
  assert.equal(await cell(page, 'shop.example.org', 'Nodes').innerText(), '2 of 3');
});

clusterTest('the service panel lists only the routes of its service', { world: withRoutes }, async (page, world) => {
  await page.evaluate((id) => { location.hash = `#/service/${id}`; }, world.resources.ingress.Routes[0]?.ServiceID);
  const section = page.locator('.detail section', { hasText: 'HTTP routes' });
  await section.waitFor();
  assert.deepEqual(await section.getByRole('listitem').allInnerTexts(), ['shop.example.org/api\nACME']);
});
