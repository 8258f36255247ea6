// What has happened to a workload, a node or the whole cluster. It survives restarts of containers and daemons.
import { useState } from 'preact/hooks';
import { Checkbox } from '../components/fields';
import { Icon } from '../components/icon';
import { LoadState } from '../components/page';
import { type Row, Table } from '../components/table';
import { formatTime, secondsOf } from '../text/dates';
import { defineMessages } from '../text/messages';
import { type Events, type HistoryEvent, type Scope, isFailure, periodSeconds, useHistory } from './history_api';
import { MissingHistory, PeriodChoice } from './period';

const types = {
  started: ['Started', 'Se inició'],
  stopped: ['Stopped', 'Se detuvo'],
  exited: ['Exited with code {code}', 'Terminó con el código {code}'],
  'oom-killed': ['Ran out of memory', 'Se quedó sin memoria'],
  unhealthy: ['Became unhealthy', 'Falló el control de salud'],
  healthy: ['Became healthy', 'Pasó el control de salud'],
  deployed: ['Deployed', 'Se desplegó'],
  'deployment-failed': ['Deployment failed', 'Falló el despliegue'],
  updated: ['Updated', 'Se actualizó'],
  moved: ['Moved', 'Se movió'],
  rebooted: ['Rebooted', 'Se reinició'],
  'node-down': ['Went down', 'Se cayó'],
  'node-up': ['Came back', 'Volvió'],
  backup: ['Backup', 'Copia de seguridad'],
  'backup-failed': ['Backup failed', 'Falló la copia de seguridad'],
  alert: ['Alert', 'Alerta'],
  'alert-resolved': ['Alert resolved', 'Alerta resuelta'],
} as const;
const describeType = defineMessages<keyof typeof types>(types);

const msg = defineMessages({
  title: ['Events', 'Eventos'],
  event: ['Event', 'Evento'],
  subject: ['Of', 'De'],
  node: ['Node', 'Nodo'],
  time: ['Time', 'Hora'],
  times: ['{event}, {n} times', '{event}, {n} veces'],
  failures: ['Only failures', 'Solo fallos'],
  none: ['Nothing has happened in this period.', 'No ha pasado nada en este periodo.'],
  noFailures: ['None of the listed events is a failure.', 'Ninguno de los eventos listados es un fallo.'],
  truncated: ['Only the latest {n} events are listed. panal timeline shows earlier ones.', 'Solo se listan los últimos {n} eventos. panal timeline muestra los anteriores.'],
});

const maxEvents = 500;

export function describeHistoryEvent({ Type, ExitCode = 0, Count }: HistoryEvent): string {
  const event = Object.hasOwn(types, Type) ? describeType(Type as keyof typeof types, { code: String(ExitCode) }) : Type;
  return Count > 1 ? msg('times', { event, n: Count }) : event;
}

export const useEvents = (scope: Scope) => useHistory<Events>('events', { ...scope, limit: String(maxEvents) }, periodSeconds.value, { pollMs: 15_000 });

function rowOf(event: HistoryEvent, index: number): Row {
  const { Owner, Service, Node, Detail, Time } = event;
  const subject = [Owner, Service].filter(Boolean).join(' / ');
  const title = describeHistoryEvent(event);
  const isBad = isFailure(event);
  return {
    key: String(index),
    text: [title, Detail, subject, Node].join(' '),
    cells: [
      <><span class={`state ${isBad ? 'is-failing' : ''}`}><Icon of={isBad ? 'fail' : 'dot'} />{title}</span>{Detail && <div class="muted small why">{Detail}</div>}</>,
      subject, Node, <time class="whole" dateTime={Time} title={Time}>{formatTime(secondsOf(Time))}</time>,
    ],
  };
}

export function Timeline({ scope }: { scope: Scope }) {
  const [onlyFailures, setOnlyFailures] = useState(false);
  const events = useEvents(scope);
  const { Events: all = [], Truncated } = events.value ?? {};
  return (
    <Table
      title={msg('title')} headings={[msg('event'), msg('subject'), msg('node'), msg('time')]} rows={all.filter((event) => !onlyFailures || isFailure(event)).map(rowOf)} isCompact
      tools={<><Checkbox value={onlyFailures} change={setOnlyFailures}>{msg('failures')}</Checkbox><PeriodChoice /></>}
      empty={events.value ? msg(all.length ? 'noFailures' : 'none') : ''}
    >
      <LoadState of={events} />
      <MissingHistory of={events.value} />
      {Truncated && <p class="muted small">{msg('truncated', { n: all.length })}</p>}
    </Table>
  );
}
