// The tour against the mock: each lesson is learned by what the cluster does, and only then.
import assert from 'node:assert/strict';
import { household } from '../../ui/mock/fixtures';
import { serve } from '../../ui/mock/server';
import { onPage } from './browser';
import { enter } from './mock';
import { button, dropFile, startPlayground, takeTour } from './tour';

const start = () => serve(household(true, true), 'ui/built', 0);

onPage('the tour of the playground, in Spanish', { serve: start, locale: 'es' }, async (page) => {
  await enter(page);
  await startPlayground(page, 'Laboratorio', '3 managers, 2 workers');
  await page.locator('.tour').waitFor();
  assert.equal(await page.locator('[data-key="tour-next"]').isEnabled(), false);
  await takeTour(page);
  await page.getByRole('heading', { name: 'Recorrido completado' }).waitFor();
  await page.reload(); // who loads it again goes on where they were
  await page.getByRole('heading', { name: 'Recorrido completado' }).waitFor();
});

onPage('an image is brought into the playground, in Spanish', { serve: start, locale: 'es' }, async (page) => {
  await enter(page);
  await startPlayground(page, 'Laboratorio', '1 manager, 2 workers');
  await button(page, 'send-files').waitFor(); // the machines are there, and the page moves no more
  const name = page.getByRole('textbox', { name: 'Imagen de esta computadora o de un registro' });
  await name.fill('nginx:1.29');
  await page.locator('[data-key="lab-bring"]:enabled').waitFor();
  await name.press('Enter');
  await page.getByText('Se importó nginx:1.29 al laboratorio').waitFor();
  await page.getByText('panal lab load nginx:1.29').waitFor();
  await name.fill('nobody');
  await button(page, 'lab-bring').click();
  await page.getByRole('alert').getByText('nobody: not found').waitFor();
});

onPage('files are sent to a machine, and replace none without a word', { serve: start, mayComplain: /409/ }, async (page) => {
  await enter(page);
  await startPlayground(page, 'Lab', '1 manager, 2 workers');
  await button(page, 'send-files').waitFor();
  await dropFile(page, '.one-terminal', 'notes.txt', 'one');
  await page.getByText('Uploaded notes.txt (3 B) to /root on node1.').waitFor();
  await page.locator('.sending input').setInputFiles([{ name: 'notes.txt', mimeType: 'text/plain', buffer: Buffer.from('other') }, { name: 'b.txt', mimeType: 'text/plain', buffer: Buffer.from('b') }]);
  await page.getByText('Uploaded b.txt (1 B) to /root on node1.').waitFor();
  await page.getByText('notes.txt already exists.').waitFor();
  await page.getByRole('button', { name: 'Replace' }).click();
  await page.getByText('Uploaded notes.txt (5 B) to /root on node1.').waitFor();
});
