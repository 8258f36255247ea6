// The channels to which alerts are sent, and the alerts that are open.
import { useState } from 'preact/hooks';
import { ConfirmForm } from '../components/confirm_form';
import { Entry } from '../components/fields';
import { LoadState } from '../components/page';
import { type Row, Table } from '../components/table';
import { refreshAfter, useResource } from '../state/use_resource';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';
import { shellQuote } from '../text/shell_quote';

const msg = defineMessages({
  title: ['Channels', 'Canales'],
  none: ['Panal sends no alerts yet. Add a channel, such as ntfy, Slack, Discord, Telegram or mail.', 'Panal todavía no envía alertas. Agrega un canal, como ntfy, Slack, Discord, Telegram o correo.'],
  url: ['URL', 'URL'],
  format: ['Format', 'Formato'],
  to: ['Recipient', 'Destinatario'],
  add: ['Add a channel', 'Agregar un canal'],
  addEffect: ['Each problem that lasts is sent there once, and again when it is over. Afterward, only the host of the URL is shown.', 'Cada problema que dure se envía ahí una vez, y de nuevo cuando termina. Después solo se muestra el host de la URL.'],
  doAdd: ['Add the channel', 'Agregar el canal'],
  test: ['Send a test', 'Enviar una prueba'],
  testEffect: ['Every channel gets a test message.', 'Cada canal recibe un mensaje de prueba.'],
  doTest: ['Send', 'Enviar'],
  removeEffect: ['No further alerts are sent there.', 'No se enviarán más alertas ahí.'],
  doRemove: ['Remove the channel', 'Borrar el canal'],
  open: ['Open alerts', 'Alertas abiertas'],
  heartbeat: ['Heartbeat: {url}', 'Latido: {url}'],
});

interface AlertStatus {
  Channels: { ID: string; URL: string; Format: string; To?: string[]; Error: string }[];
  Heartbeat: string;
  HeartbeatError: string;
  Open: string[];
}

function ChannelForm({ title, close }: { title: string; close: () => void }) {
  const { engine } = useViewState().cluster;
  const [URL, setUrl] = useState('');
  const [to, setTo] = useState('');
  const isMail = URL.startsWith('smtp');
  return (
    <ConfirmForm
      title={title} effects={[msg('addEffect')]} command={`panal alerts add ${URL ? shellQuote(URL) : '\u2026'}${isMail ? ` --to ${shellQuote(to)}` : ''}`} submitLabel={msg('doAdd')} isReady={URL !== ''}
      execute={() => refreshAfter(engine.post('/panal/alerts/channels', { URL, ...(isMail && { To: [to] }) }))} close={close}
    >
      <Entry label={msg('url')} value={URL} change={setUrl} hint="https://ntfy.example.org/ops" />
      {isMail && <Entry label={msg('to')} value={to} change={setTo} hint="ops@example.org" />}
    </ConfirmForm>
  );
}

export function Alerts() {
  const { engine } = useViewState().cluster;
  const status = useResource<AlertStatus>('/panal/alerts', { pollMs: 10_000 });
  const { Channels = [], Open = [], Heartbeat, HeartbeatError } = status.value ?? {};
  const rows = Channels.map(({ ID, URL, Format, To = [], Error: error }): Row => ({
    key: ID,
    text: URL,
    cells: [<>{URL} <span class="muted">{To.join(', ')}</span>{error && <div class="bad small">{error}</div>}</>, Format],
    removal: { title: URL, effects: [msg('removeEffect')], command: `panal alerts rm ${ID}`, submitLabel: msg('doRemove'), execute: () => refreshAfter(engine.del(`/panal/alerts/channels/${ID}`)) },
  }));
  const sendTest = async () => {
    const errors = (await engine.post<AlertStatus>('/panal/alerts/test')).Channels.filter((channel) => channel.Error);
    if (errors.length) throw new Error(errors.map((channel) => `${channel.URL}: ${channel.Error}`).join('\n'));
  };
  const test = (title: string, close: () => void) => <ConfirmForm title={title} effects={[msg('testEffect')]} command="panal alerts test" submitLabel={msg('doTest')} execute={() => refreshAfter(sendTest())} close={close} />;
  const forms = [{ label: msg('add'), show: (title: string, close: () => void) => <ChannelForm title={title} close={close} /> }, ...(rows.length ? [{ label: msg('test'), show: test }] : [])];
  return (
    <>
      <Table title={msg('title')} headings={[msg('url'), msg('format')]} rows={rows} forms={forms} right="admin" empty={status.value ? msg('none') : ''}><LoadState of={status} /></Table>
      {Heartbeat && <p>{msg('heartbeat', { url: Heartbeat })} <span class="bad">{HeartbeatError}</span></p>}
      {Open.length > 0 && <section><h2>{msg('open')}</h2>{Open.map((title) => <p key={title} class="bad">{title}</p>)}</section>}
    </>
  );
}
