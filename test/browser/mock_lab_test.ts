// Tests the lab and its tour against the mock.
import assert from 'node:assert/strict';
import { homeCluster } from '../../ui/mock/fixtures';
import { serve } from '../../ui/mock/server';
import { pageTest } from './browser';
import { signIn } from './mock';
import { button, dropFile, startLab, takeTour } from './tour';

const start = () => serve(homeCluster(true, true), 'ui/built', 0);

pageTest('the tour can be completed in Spanish', { serve: start, locale: 'es' }, async (page) => {
  await signIn(page);
  await startLab(page, 'Laboratorio', '3 managers, 2 workers');
  await page.locator('.tour').waitFor();
  assert.equal(await page.locator('[data-key="tour-next"]').isEnabled(), false);
  await takeTour(page);
  await page.getByRole('heading', { name: 'Recorrido completado' }).waitFor();
  await page.reload(); // Progress survives a reload.
  await page.getByRole('heading', { name: 'Recorrido completado' }).waitFor();
});

pageTest('an image is imported into the lab in Spanish', { serve: start, locale: 'es' }, async (page) => {
  await signIn(page);
  await startLab(page, 'Laboratorio', '1 manager, 2 workers');
  await button(page, 'send-files').waitFor(); // Wait until the layout has settled.
  const name = page.getByRole('textbox', { name: 'Imagen de esta computadora o de un registro' });
  await name.fill('nginx:1.29');
  await page.locator('[data-key="lab-bring"]:enabled').waitFor();
  await name.press('Enter');
  await page.getByText('Se importó nginx:1.29 al laboratorio').waitFor();
  await page.getByText('panal lab load nginx:1.29').waitFor();
  await name.fill('missing');
  await button(page, 'lab-bring').click();
  await page.getByRole('alert').getByText('missing: not found').waitFor();
});

pageTest('an upload replaces a file only after confirmation', { serve: start, allowedErrors: /status of 409/ }, async (page) => {
  await signIn(page);
  await startLab(page, 'Lab', '1 manager, 2 workers');
  await button(page, 'send-files').waitFor();
  await dropFile(page, '.one-terminal', 'notes.txt', 'one');
  await page.getByText('Uploaded notes.txt (3 B) to /root on node1.').waitFor();
  await page.locator('.uploads input').setInputFiles([{ name: 'notes.txt', mimeType: 'text/plain', buffer: Buffer.from('other') }, { name: 'b.txt', mimeType: 'text/plain', buffer: Buffer.from('b') }]);
  await page.getByText('Uploaded b.txt (1 B) to /root on node1.').waitFor();
  await page.getByText('notes.txt already exists.').waitFor();
  await page.getByRole('button', { name: 'Replace' }).click();
  await page.getByText('Uploaded notes.txt (5 B) to /root on node1.').waitFor();
});
