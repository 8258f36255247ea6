// Who has changed what, and which requests were denied.
import { LoadState } from '../components/page';
import { type Row, Table } from '../components/table';
import { useResource } from '../state/use_resource';
import { formatTime, secondsOf } from '../text/dates';
import { defineMessages } from '../text/messages';

const msg = defineMessages({
  title: ['Audit log', 'Auditoría'],
  action: ['Action', 'Acción'],
  object: ['Object', 'Objeto'],
  user: ['User', 'Usuario'],
  result: ['Result', 'Resultado'],
  time: ['Time', 'Hora'],
  ok: ['done', 'hecho'],
  failed: ['failed', 'falló'],
  denied: ['denied', 'denegado'],
  note: ['These are the last {n} entries at most. panal audit shows earlier ones.', 'Estas son como máximo las últimas {n} entradas. panal audit muestra las anteriores.'],
});

const maxEntries = 1000;

interface Audit {
  Entries: { Time: string; User: string; Action: string; Object: string; Result: 'ok' | 'failed' | 'denied'; Reason?: string; Remote?: string }[];
  Warnings: string[];
}

export function AuditLog() {
  const audit = useResource<Audit>(`/panal/audit?limit=${maxEntries}`, { pollMs: 30_000, ignoresEvents: true });
  const rows = (audit.value?.Entries ?? []).map(({ Time, User, Action, Object: object, Result, Reason, Remote }, i): Row => ({
    key: String(i),
    text: [User, Action, object, msg(Result), Remote].join(' '),
    cells: [
      Action, object, <>{User} <span class="muted">{Remote}</span></>,
      <><span class={Result === 'ok' ? 'muted' : 'bad'}>{msg(Result)}</span>{Reason && <div class="muted small why">{Reason}</div>}</>,
      <time class="whole" dateTime={Time} title={Time}>{formatTime(secondsOf(Time))}</time>,
    ],
  })).reverse();
  return (
    <Table title={msg('title')} headings={[msg('action'), msg('object'), msg('user'), msg('result'), msg('time')]} rows={rows} note={msg('note', { n: maxEntries })} isCompact>
      <LoadState of={audit} />
      {audit.value?.Warnings.map((text) => <p key={text} class="bad small">{text}</p>)}
    </Table>
  );
}
